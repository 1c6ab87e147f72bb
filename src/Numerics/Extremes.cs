using System.Numerics.Tensors;

namespace Pipeline.Numerics;

/// <summary>Computes the minimum and maximum, treating −0 as less than +0.</summary>
static class Extremes
{
    public static Outcome<double> Min(ReadOnlySpan<double> x, NanPolicy nan) => FindExtreme<Least>(x, nan);

    public static Outcome<double> Max(ReadOnlySpan<double> x, NanPolicy nan) => FindExtreme<Greatest>(x, nan);

    static Outcome<double> FindExtreme<TSide>(ReadOnlySpan<double> x, NanPolicy nan)
        where TSide : struct, IExtreme
    {
        if (x.IsEmpty)
            return KernelError.Empty;
        var extreme = Simd.Width switch
        {
            512 => Segments.Fold<ExtremeFold<Lanes512, TSide>, Extreme>(x, default),
            256 => Segments.Fold<ExtremeFold<Lanes256, TSide>, Extreme>(x, default),
            _ => Segments.Fold<ExtremeFold<LanesScalar, TSide>, Extreme>(x, default),
        };
        if (double.IsNaN(extreme.Signs))
        {
            using var filtered = Kept.Of(x, nan);
            return filtered.Error.Fault != KernelFault.None ? filtered.Error : TSide.WithNan(filtered.Values);
        }
        // The comparisons don't distinguish −0 from +0, so take a zero's sign from Signs.
        return extreme.Value != 0 ? extreme.Value
            : double.IsNegative(extreme.Signs) ? -TSide.OuterZero
            : TSide.OuterZero;
    }
}

/// <summary>Specializes a kernel for the minimum or the maximum.</summary>
interface IExtreme
{
    /// <summary>−0 for the minimum, and +0 for the maximum.</summary>
    static abstract double OuterZero { get; }

    /// <summary>Returns the lane-wise minimum or maximum.</summary>
    static abstract T Outer<T>(T value, T found)
        where T : struct, ILanes<T>;

    static abstract double Outer(double value, double found);

    /// <summary>Returns the minimum or maximum, or NaN if any value is NaN.</summary>
    static abstract double WithNan(ReadOnlySpan<double> x);
}

readonly struct Least : IExtreme
{
    public static double OuterZero => -0.0;

    public static T Outer<T>(T value, T found)
        where T : struct, ILanes<T> => T.Min(value, found);

    public static double Outer(double value, double found) => Math.Min(value, found);

    public static double WithNan(ReadOnlySpan<double> x) => TensorPrimitives.Min(x);
}

readonly struct Greatest : IExtreme
{
    public static double OuterZero => 0.0;

    public static T Outer<T>(T value, T found)
        where T : struct, ILanes<T> => T.Max(value, found);

    public static double Outer(double value, double found) => Math.Max(value, found);

    public static double WithNan(ReadOnlySpan<double> x) => TensorPrimitives.Max(x);
}

/// <param name="Value">The minimum or maximum. It is valid only if all values are finite.</param>
/// <param name="Signs">
/// NaN if any value isn't finite. For finite input, it is +0 if at least one value has the same sign as
/// <see cref="IExtreme.OuterZero"/>, and −0 if none does.
/// </param>
readonly record struct Extreme(double Value, double Signs);
