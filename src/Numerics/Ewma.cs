namespace Pipeline.Numerics;

/// <summary>
/// Computes an exponentially weighted moving average with the same order of operations as pandas' <c>ewm(alpha, adjust,
/// ignore_na=True).mean()</c>.
/// </summary>
/// <remarks>
/// With <c>adjust</c>, the weights from newest to oldest are 1, 1−α, (1−α)² and so on. Otherwise, y₀ = x₀ and yₜ =
/// (1−α) yₜ₋₁ + α xₜ. A propagated NaN makes all later results NaN. An omitted NaN repeats the previous average (NaN at
/// the start) and doesn't decay the weights.
/// </remarks>
static class Ewma
{
    public static double AlphaOfSpan(double span) => 2 / (span + 1);

    public static double AlphaOfCenterOfMass(double centerOfMass) => 1 / (1 + centerOfMass);

    public static double AlphaOfHalfLife(double halfLife) => -double.ExpM1(-Math.Log(2) / halfLife);

    /// <param name="alpha">The smoothing factor, greater than 0 and at most 1.</param>
    /// <param name="averages">Receives one average per value. It may be the same span as the input.</param>
    public static KernelError Of(
        ReadOnlySpan<double> x,
        double alpha,
        bool adjust,
        NanPolicy nan,
        Span<double> averages
    )
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(averages.Length, x.Length);
        if (!(alpha is > 0 and <= 1))
            return KernelError.Bad("alpha");
        if (x.IsEmpty)
            return KernelError.Empty;
        if (nan == NanPolicy.Raise && !NotFinite.AllFinite(x))
            return Kept.Of(x, nan).Error;
        double average = double.NaN,
            oldWeight = 1,
            newWeight = adjust ? 1 : alpha;
        var hasStarted = nan == NanPolicy.Propagate;
        if (hasStarted)
            average = x[0];
        averages[0] = x[0];
        for (var i = hasStarted ? 1 : 0; i < x.Length; i++)
        {
            var value = x[i];
            if (!hasStarted)
            {
                hasStarted = !double.IsNaN(value);
                average = value;
            }
            else if (!double.IsNaN(value) || nan == NanPolicy.Propagate)
            {
                oldWeight *= 1 - alpha;
                if (average != value)
                    average = ((oldWeight * average) + (newWeight * value)) / (oldWeight + newWeight);
                oldWeight = adjust ? oldWeight + newWeight : 1;
            }
            averages[i] = average;
        }
        return hasStarted ? KernelError.None : KernelError.Empty;
    }
}
