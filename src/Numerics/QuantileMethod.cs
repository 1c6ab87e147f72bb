namespace Pipeline.Numerics;

/// <summary>The sample quantile definitions (Hyndman and Fan 1996), with R's numbers and NumPy's names.</summary>
enum QuantileMethod
{
    /// <summary>inverted_cdf</summary>
    R1 = 1,

    /// <summary>averaged_inverted_cdf</summary>
    R2,

    /// <summary>closest_observation. A tie selects the even rank.</summary>
    R3,

    /// <summary>interpolated_inverted_cdf</summary>
    R4,

    /// <summary>hazen</summary>
    R5,

    /// <summary>weibull</summary>
    R6,

    /// <summary>linear. This is the default in NumPy, R and spreadsheets.</summary>
    R7,

    /// <summary>median_unbiased</summary>
    R8,

    /// <summary>normal_unbiased</summary>
    R9,
}

/// <summary>A quantile's position, as two zero-based ranks and the interpolation weight of the upper rank.</summary>
readonly record struct QuantilePlace(int Lower, int Upper, double Weight)
{
    /// <summary>Computes the position exactly as NumPy does, so that rounding selects the same ranks.</summary>
    public static QuantilePlace Of(double p, int count, QuantileMethod method)
    {
        double n = count;
        var position = method switch
        {
            QuantileMethod.R1 or QuantileMethod.R2 => (n * p) - 1,
            QuantileMethod.R3 => (n * p) - 1 - 0.5,
            QuantileMethod.R4 => PlottingPosition(p, n, 0, 1),
            QuantileMethod.R5 => PlottingPosition(p, n, 0.5, 0.5),
            QuantileMethod.R6 => PlottingPosition(p, n, 0, 0),
            QuantileMethod.R8 => PlottingPosition(p, n, 1.0 / 3, 1.0 / 3),
            QuantileMethod.R9 => PlottingPosition(p, n, 3.0 / 8, 3.0 / 8),
            _ => (n - 1) * p,
        };
        var floor = Math.Floor(position);
        var fraction = position - floor;
        var weight = method switch
        {
            QuantileMethod.R1 => fraction == 0 ? 0 : 1,
            QuantileMethod.R2 => fraction == 0 ? 0.5 : 1,
            // An even one-based rank is an odd zero-based rank.
            QuantileMethod.R3 => fraction == 0 && ((long)floor & 1) != 0 ? 0 : 1,
            _ => fraction,
        };
        var lower = (int)Math.Clamp(floor, 0, n - 1);
        var upper = (int)Math.Clamp(floor + 1, 0, n - 1);
        return lower == upper || weight == 0 ? new(lower, lower, 0)
            : weight == 1 ? new(upper, upper, 0)
            : new(lower, upper, weight);
    }

    /// <summary>Interpolates between two values. It starts from the nearer value to match NumPy's rounding.</summary>
    public double Between(double lower, double upper)
    {
        if (Weight == 0 || lower == upper)
            return lower;
        var difference = upper - lower;
        if (double.IsInfinity(difference) && double.IsFinite(lower) && double.IsFinite(upper))
            return (lower * (1 - Weight)) + (upper * Weight);
        return Weight < 0.5 ? lower + (difference * Weight) : upper - (difference * (1 - Weight));
    }

    static double PlottingPosition(double p, double n, double alpha, double beta) =>
        (n * p) + (alpha + (p * (1 - alpha - beta))) - 1;
}
