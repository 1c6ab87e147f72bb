using System.Buffers;
using System.Numerics.Tensors;

namespace Pipeline.Numerics;

/// <summary>Computes the median and the median absolute deviation.</summary>
static class Median
{
    public static Outcome<double> Of(ReadOnlySpan<double> x, NanPolicy nan)
    {
        using var filtered = Kept.Of(x, nan);
        return filtered.Error.Fault != KernelFault.None ? filtered.Error
            : filtered.HasNan ? double.NaN
            : Compute(filtered.Values);
    }

    /// <summary>
    /// Returns the median absolute deviation, multiplied by <paramref name="scale"/>. If all values are finite, only
    /// that multiplication can cause <see cref="KernelFault.Overflow"/>. An individual distance can safely overflow.
    /// Uses a pooled buffer as large as the input.
    /// </summary>
    public static Outcome<double> AbsoluteDeviation(ReadOnlySpan<double> x, double scale, NanPolicy nan)
    {
        using var filtered = Kept.Of(x, nan);
        if (filtered.Error.Fault != KernelFault.None)
            return filtered.Error;
        if (filtered.HasNan)
            return double.NaN;
        var deviation = scale * MedianDistance(filtered.Values, Compute(filtered.Values));
        return double.IsInfinity(deviation) && NotFinite.AllFinite(filtered.Values)
            ? new Outcome<double>(deviation, KernelError.Overflow)
            : deviation;
    }

    /// <summary>1 / Φ⁻¹(¾), the ratio of standard deviation to median absolute deviation for normal data.</summary>
    public const double NormalScale = 1.482602218505602;

    /// <summary>Returns the median. The input must not be empty or contain NaN.</summary>
    internal static double Compute(ReadOnlySpan<double> x)
    {
        Span<double> middle = stackalloc double[2];
        if (x.Length % 2 != 0)
        {
            Selection.Of(x, [x.Length / 2], middle);
            return middle[0];
        }
        Selection.Of(x, [(x.Length / 2) - 1, x.Length / 2], middle);
        var sum = middle[0] + middle[1];
        return double.IsInfinity(sum) ? (middle[0] / 2) + (middle[1] / 2) : sum / 2;
    }

    internal static double MedianDistance(ReadOnlySpan<double> x, double center)
    {
        var rented = ArrayPool<double>.Shared.Rent(x.Length);
        var distances = rented.AsSpan(0, x.Length);
        TensorPrimitives.Subtract(x, center, distances);
        var median = MedianMagnitude(distances);
        // If the input has infinities, the larger of the two middle distances can overflow even though their mean fits
        // in a double. Retry with all values halved, which loses no accuracy for a center this large. Finite input
        // can't cause this, because half of its distances are at most half of its range.
        if (double.IsInfinity(median) && double.IsFinite(center))
        {
            TensorPrimitives.Multiply(x, 0.5, distances);
            TensorPrimitives.Subtract(distances, center / 2, distances);
            median = 2 * MedianMagnitude(distances);
        }
        ArrayPool<double>.Shared.Return(rented);
        return median;
    }

    /// <summary>Returns the mean distance from the center. The input must not be empty or contain NaN.</summary>
    internal static double MeanDistance(ReadOnlySpan<double> x, double center)
    {
        var rented = ArrayPool<double>.Shared.Rent(x.Length);
        var distances = rented.AsSpan(0, x.Length);
        TensorPrimitives.Subtract(x, center, distances);
        TensorPrimitives.Abs(distances, distances);
        var mean = Mean.Of(distances, NanPolicy.Propagate).Value;
        ArrayPool<double>.Shared.Return(rented);
        return mean;
    }

    static double MedianMagnitude(Span<double> differences)
    {
        TensorPrimitives.Abs(differences, differences);
        // A difference can be NaN because ∞ − ∞ is NaN.
        return NotFinite.AnyNan(differences) ? double.NaN : Compute(differences);
    }
}
