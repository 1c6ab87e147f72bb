using System.Numerics.Tensors;

namespace Pipeline.Numerics;

/// <summary>The counts of NaN values, positive infinities and negative infinities in a series.</summary>
readonly record struct NotFinite(int Nan, int Positive, int Negative)
{
    public bool None => Nan + Positive + Negative == 0;

    /// <summary>The IEEE 754 sum of the non-finite values, assuming that there is at least one.</summary>
    public double Total =>
        Nan > 0 || (Positive > 0 && Negative > 0) ? double.NaN
        : Positive > 0 ? double.PositiveInfinity
        : double.NegativeInfinity;

    public static NotFinite Count(ReadOnlySpan<double> x)
    {
        int nan = 0,
            positive = 0,
            negative = 0;
        foreach (var value in x)
        {
            nan += double.IsNaN(value) ? 1 : 0;
            positive += double.IsPositiveInfinity(value) ? 1 : 0;
            negative += double.IsNegativeInfinity(value) ? 1 : 0;
        }
        return new(nan, positive, negative);
    }

    public static bool AnyNan(ReadOnlySpan<double> x) => TensorPrimitives.IsNaNAny(x);

    /// <summary>Like <c>TensorPrimitives.IsFiniteAll</c>, but returns true for empty input.</summary>
    public static bool AllFinite(ReadOnlySpan<double> x) => x.IsEmpty || TensorPrimitives.IsFiniteAll(x);
}
