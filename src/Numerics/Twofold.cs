using System.Runtime.CompilerServices;

namespace Pipeline.Numerics;

/// <summary>
/// A double-double number, which is the unevaluated sum of two doubles and has about 106 bits of precision (Dekker
/// 1971). If <see cref="High"/> isn't finite, <see cref="Low"/> is ignored.
/// </summary>
readonly record struct Twofold(double High, double Low)
{
    public double Value => double.IsFinite(High) ? High + Low : High;

    /// <summary>Returns the exact sum a + b (TwoSum; Knuth, TAOCP 2, 4.2.2).</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Twofold Sum(double a, double b)
    {
        var sum = a + b;
        var bVirtual = sum - a;
        return new(sum, (a - (sum - bVirtual)) + (b - bVirtual));
    }

    /// <summary>Returns the exact product a · b, unless it overflows or underflows.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Twofold Product(double a, double b)
    {
        var product = a * b;
        return new(product, Math.FusedMultiplyAdd(a, b, -product));
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Twofold operator +(Twofold a, double b)
    {
        var sum = Sum(a.High, b);
        return Renormalize(sum.High, sum.Low + a.Low);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static Twofold operator +(Twofold a, Twofold b)
    {
        var high = Sum(a.High, b.High);
        var low = Sum(a.Low, b.Low);
        var sum = Renormalize(high.High, high.Low + low.High);
        return Renormalize(sum.High, sum.Low + low.Low);
    }

    public static Twofold operator -(Twofold a) => new(-a.High, -a.Low);

    public static Twofold operator -(Twofold a, Twofold b) => a + -b;

    public static Twofold operator *(Twofold a, double b)
    {
        var product = Product(a.High, b);
        return Renormalize(product.High, Math.FusedMultiplyAdd(a.Low, b, product.Low));
    }

    public static Twofold operator /(Twofold a, double b)
    {
        var quotient = a.High / b;
        var remainder = a - Product(quotient, b);
        return double.IsFinite(quotient)
            ? Renormalize(quotient, (remainder.High + remainder.Low) / b)
            : new(quotient, 0);
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    static Twofold Renormalize(double high, double low)
    {
        var sum = high + low;
        return double.IsFinite(sum) ? new(sum, low - (sum - high)) : new(double.IsNaN(sum) ? high : sum, 0);
    }
}
