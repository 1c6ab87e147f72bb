using System.Globalization;
using System.Numerics;

namespace Pipeline.Unit.Tests.Numerics;

/// <summary>An exact rational number, used as the reference for the kernels.</summary>
readonly record struct Rational(BigInteger Numerator, BigInteger Denominator)
{
    public static Rational Zero => new(0, 1);

    public static implicit operator Rational(int value) => new(value, 1);

    /// <summary>Converts a double exactly.</summary>
    public static Rational Of(double value)
    {
        var bits = BitConverter.DoubleToInt64Bits(value);
        var exponent = (int)(bits >> 52 & 0x7FF);
        var digits = new BigInteger((bits & 0xFFFFFFFFFFFFF) | (exponent == 0 ? 0 : 1L << 52)) * (bits < 0 ? -1 : 1);
        var shift = Math.Max(exponent, 1) - 1075;
        return shift >= 0 ? new(digits << shift, 1) : new Rational(digits, BigInteger.One << -shift).Reduced();
    }

    /// <summary>Parses a decimal number such as -0.246781078275479E-02.</summary>
    public static Rational Parse(string text)
    {
        var parts = text.Split('E', 'e');
        var point = parts[0].IndexOf('.');
        var decimals = point < 0 ? 0 : parts[0].Length - point - 1;
        var exponent = (parts.Length > 1 ? int.Parse(parts[1], CultureInfo.InvariantCulture) : 0) - decimals;
        var digits = BigInteger.Parse(parts[0].Replace(".", ""), CultureInfo.InvariantCulture);
        return exponent >= 0
            ? new(digits * BigInteger.Pow(10, exponent), 1)
            : new Rational(digits, BigInteger.Pow(10, -exponent)).Reduced();
    }

    public static Rational operator +(Rational a, Rational b) =>
        new Rational(
            (a.Numerator * b.Denominator) + (b.Numerator * a.Denominator),
            a.Denominator * b.Denominator
        ).Reduced();

    public static Rational operator -(Rational a, Rational b) =>
        new Rational(
            (a.Numerator * b.Denominator) - (b.Numerator * a.Denominator),
            a.Denominator * b.Denominator
        ).Reduced();

    public static Rational operator *(Rational a, Rational b) =>
        new Rational(a.Numerator * b.Numerator, a.Denominator * b.Denominator).Reduced();

    public static Rational operator /(Rational a, Rational b) =>
        new Rational(
            a.Numerator * b.Denominator * b.Denominator.Sign * b.Numerator.Sign,
            a.Denominator * BigInteger.Abs(b.Numerator)
        ).Reduced();

    public static Rational Sum(IEnumerable<Rational> terms) => terms.Aggregate(Zero, (a, b) => a + b);

    /// <summary>Returns the square root, accurate to 60 digits.</summary>
    public Rational Root()
    {
        var scaled = Numerator * BigInteger.Pow(10, 200) / Denominator;
        var root = BigInteger.Pow(10, 1 + (int)(BigInteger.Log10(scaled + 1) / 2));
        while (true)
        {
            var next = (root + (scaled / BigInteger.Max(root, 1))) / 2;
            if (next >= root)
                return new Rational(root, BigInteger.Pow(10, 100)).Reduced();
            root = next;
        }
    }

    /// <summary>Rounds to the nearest double, with ties to even.</summary>
    public double Nearest()
    {
        if (Numerator.IsZero)
            return 0;
        var shift = (int)(Denominator.GetBitLength() - BigInteger.Abs(Numerator).GetBitLength()) + 54;
        var (quotient, rest) = BigInteger.DivRem(
            BigInteger.Abs(Numerator) << Math.Max(shift, 0),
            Denominator << Math.Max(-shift, 0)
        );
        var drop = (int)quotient.GetBitLength() - 53;
        var (kept, lost) = (quotient >> drop, quotient & ((BigInteger.One << drop) - 1));
        var half = BigInteger.One << (drop - 1);
        if (lost > half || (lost == half && (!rest.IsZero || !kept.IsEven)))
            kept++;
        return Math.ScaleB((double)(long)kept, drop - shift) * Numerator.Sign;
    }

    /// <summary>
    /// Returns how many leading digits agree with <paramref name="certified"/>, from 0 to 15. This is −log₁₀ of the
    /// relative error, or of the absolute error if the certified value is zero.
    /// </summary>
    public double Digits(Rational certified)
    {
        var error = this - certified;
        if (error.Numerator.IsZero)
            return 15;
        var relative = certified.Numerator.IsZero ? error : error / certified;
        return Math.Clamp(
            BigInteger.Log10(relative.Denominator) - BigInteger.Log10(BigInteger.Abs(relative.Numerator)),
            0,
            15
        );
    }

    Rational Reduced()
    {
        var common = BigInteger.GreatestCommonDivisor(Numerator, Denominator);
        return common.IsOne ? this : new(Numerator / common, Denominator / common);
    }
}
