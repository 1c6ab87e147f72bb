using System.Numerics.Tensors;

namespace Pipeline.Numerics;

/// <summary>
/// Subtracts the mean from a series. Very large or small values are first scaled by a power of two, so that their
/// squares fit in a double. The mean has double-double precision, so a large mean costs no accuracy.
/// </summary>
static class Centered
{
    /// <summary>
    /// A sum of squares below this fraction of the squared mean is rounding noise. Even one value that differs in its
    /// last bit gives a larger sum.
    /// </summary>
    const double NoiseThreshold = 1.0 / (1L << 60) / (1L << 60);

    /// <summary>Writes each value's deviation from the mean.</summary>
    /// <param name="deviations">Receives one deviation per value. It may be the same span as the input.</param>
    /// <returns>The sum of squared deviations: 0 for a constant series, and NaN if a value isn't finite.</returns>
    public static double Write(ReadOnlySpan<double> x, Span<double> deviations)
    {
        if (x.IsEmpty)
            return 0;
        var maxMagnitude = Math.Abs(TensorPrimitives.MaxMagnitude(x));
        if (!double.IsFinite(maxMagnitude))
        {
            deviations.Fill(double.NaN);
            return double.NaN;
        }
        if (maxMagnitude is 0 or (> 1e-130 and < 1e130))
            return SubtractMean(x, deviations);
        var exponent = -Math.ILogB(maxMagnitude);
        for (var i = 0; i < x.Length; i++)
            deviations[i] = Math.ScaleB(x[i], exponent);
        return SubtractMean(deviations, deviations);
    }

    static double SubtractMean(ReadOnlySpan<double> x, Span<double> deviations)
    {
        var mean = Sum.ComputeUnchecked(x) / x.Length;
        TensorPrimitives.Subtract(x, mean.High, deviations);
        TensorPrimitives.Subtract(deviations, mean.Low, deviations);
        var sumOfSquares = Dot.Of(deviations, deviations);
        return sumOfSquares <= NoiseThreshold * mean.High * mean.High ? 0 : sumOfSquares;
    }
}
