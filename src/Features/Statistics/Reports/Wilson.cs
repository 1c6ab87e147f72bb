namespace Pipeline.Features.Statistics.Reports;

/// <summary>The Wilson score interval of a share.</summary>
static class Wilson
{
    public const double Z95 = 1.959964;

    /// <param name="z">Negative for the lower bound.</param>
    public static double Bound(double successes, int trials, double z)
    {
        var margin = z * Math.Sqrt((successes * (1 - (successes / trials))) + (z * z / 4));
        return Math.Clamp((successes + (z * z / 2) + margin) / (trials + (z * z)), 0, 1);
    }
}
