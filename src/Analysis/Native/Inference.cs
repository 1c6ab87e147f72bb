using MathNet.Numerics.Distributions;
using MathNet.Numerics.RootFinding;

namespace Pipeline.Analysis.Native;

/// <summary>An estimate's t statistic, two-sided p-value and confidence interval. Undefined values are NaN.</summary>
readonly record struct Inference(double StandardError, double T, double P, double Low, double High)
{
    /// <summary>Computes the statistics of a regression coefficient, like statsmodels' OLS.</summary>
    /// <param name="criticalT">From <see cref="CriticalT"/>.</param>
    public static Inference ForCoefficient(
        double estimate,
        double standardError,
        int degreesOfFreedom,
        double criticalT
    )
    {
        var (t, margin) = (estimate / standardError, criticalT * standardError);
        return new(standardError, t, TwoSidedP(t, degreesOfFreedom), estimate - margin, estimate + margin);
    }

    /// <summary>
    /// Computes the statistics of Pearson's r for n pairs, like scipy's <c>pearsonr</c>. The interval uses Fisher's z.
    /// </summary>
    public static Inference ForCorrelation(double r, int n, double confidence)
    {
        if (double.IsNaN(r))
            return new(double.NaN, double.NaN, double.NaN, double.NaN, double.NaN);
        // Two points always lie on a line.
        if (n == 2)
            return new(double.NaN, double.NaN, 1, -1, 1);
        var standardError = Math.Sqrt((1 - r) * (1 + r) / (n - 2));
        var t = r / standardError;
        if (n == 3)
            return new(standardError, t, TwoSidedP(t, 1), -1, 1);
        var (z, margin) = (Math.Atanh(r), -Normal.InvCDF(0, 1, (1 - confidence) / 2) / Math.Sqrt(n - 3));
        return new(standardError, t, TwoSidedP(t, n - 2), Math.Tanh(z - margin), Math.Tanh(z + margin));
    }

    /// <summary>The half-width of a confidence interval, in standard errors.</summary>
    public static double CriticalT(double confidence, int degreesOfFreedom)
    {
        if (degreesOfFreedom < 1)
            return double.NaN;
        // Find the root here, because StudentT.InvCDF throws if t is above 800. The upper bound 1 / alpha holds even
        // for one degree of freedom.
        var alpha = 1 - confidence;
        return Brent.FindRoot(
            t => (TwoSidedP(t, degreesOfFreedom) / alpha) - 1,
            0,
            1 / alpha,
            1e-14,
            maxIterations: 1000
        );
    }

    /// <summary>
    /// Returns the two-sided p-value of Student's t. Small p-values come directly from the incomplete beta function
    /// instead of 1 - CDF, so they keep their relative accuracy.
    /// </summary>
    static double TwoSidedP(double t, int degreesOfFreedom) =>
        double.IsNaN(t) || degreesOfFreedom < 1 ? double.NaN
        // For a small t, df / (df + t²) would round to 1. Here p is above 0.3, so subtracting is harmless.
        : Math.Abs(t) < 1 ? 1 - Beta.CDF(0.5, degreesOfFreedom / 2.0, t * t / (degreesOfFreedom + (t * t)))
        : Beta.CDF(degreesOfFreedom / 2.0, 0.5, degreesOfFreedom / (degreesOfFreedom + (t * t)));
}
