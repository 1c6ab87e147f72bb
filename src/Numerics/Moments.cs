namespace Pipeline.Numerics;

/// <summary>
/// The count and sum of a series, and the sums of its deviations from the mean raised to the powers 2, 3 and 4. All
/// sums use values scaled by 2^<see cref="Exponent"/>.
/// </summary>
/// <remarks>
/// The moments of adjacent ranges can be merged (Chan, Golub and LeVeque 1983; Pébay 2008). Double-double precision
/// distinguishes means that differ by far less than 1 ulp, and keeps thousands of merges from losing accuracy.
/// </remarks>
readonly record struct Moments(
    long Count,
    Twofold Sum,
    Twofold SquaresSum,
    Twofold CubesSum,
    Twofold FourthsSum,
    double Min,
    double Max,
    int Exponent = 0
)
{
    /// <summary>
    /// A relative difference between means below 2⁻⁹⁰ is rounding noise. A real difference is larger: changing the last
    /// bit (2⁻⁵³) of one of 2³⁰ values moves their mean by 2⁻⁸³.
    /// </summary>
    const double MeanNoiseThreshold = 1.0 / (1L << 60) / (1L << 30);

    /// <summary>
    /// A sum of squared deviations below 2⁻¹²⁰ times the squared mean is rounding noise. Even one value that differs in
    /// its last bit contributes 2⁻¹⁰⁷.
    /// </summary>
    public const double NothingSquared = 1.0 / (1L << 60) / (1L << 60);

    public static Moments Merge(in Moments a, in Moments b)
    {
        double na = a.Count,
            nb = b.Count,
            n = na + nb;
        var mean = a.Sum / na;
        var d = ((b.Sum / nb) - mean).Value;
        if (Math.Abs(d) <= MeanNoiseThreshold * Math.Abs(mean.High))
            d = 0;
        var d2 = d * d;
        var weight = na * (nb / n);
        return new(
            a.Count + b.Count,
            a.Sum + b.Sum,
            a.SquaresSum + b.SquaresSum + (d2 * weight),
            a.CubesSum
                + b.CubesSum
                + ((d2 * d * weight * ((na - nb) / n)) + (3 * d * ((na * b.Squares) - (nb * a.Squares)) / n)),
            a.FourthsSum
                + b.FourthsSum
                + (
                    (d2 * d2 * weight * (((na * na) - (na * nb) + (nb * nb)) / (n * n)))
                    + (6 * d2 * ((na * na * b.Squares) + (nb * nb * a.Squares)) / (n * n))
                    + (4 * d * ((na * b.Cubes) - (nb * a.Cubes)) / n)
                ),
            Math.Min(a.Min, b.Min),
            Math.Max(a.Max, b.Max)
        );
    }

    public double Squares => SquaresSum.Value;

    public double Cubes => CubesSum.Value;

    public double Fourths => FourthsSum.Value;

    public double Average => Math.ScaleB((Sum / Count).Value, -Exponent);

    public double Variance(int ddof) => Math.ScaleB(Squares / (Count - ddof), -2 * Exponent);

    public double Deviation(int ddof) => Math.ScaleB(Math.Sqrt(Squares / (Count - ddof)), -Exponent);

    /// <summary>
    /// Returns m₃ / m₂^1.5, or NaN for a constant series. If <paramref name="bias"/> is false, returns the adjusted
    /// Fisher–Pearson coefficient G₁, which is NaN for fewer than three values.
    /// </summary>
    public double Skewness(bool bias)
    {
        double n = Count,
            m2 = Squares / n;
        var biased = Cubes / n / (m2 * Math.Sqrt(m2));
        return bias ? biased
            : n > 2 ? biased * Math.Sqrt(n * (n - 1)) / (n - 2)
            : double.NaN;
    }

    /// <summary>
    /// Returns the excess kurtosis m₄ / m₂² − 3, or NaN for a constant series. If <paramref name="bias"/> is false,
    /// returns the bias-corrected G₂, which is NaN for fewer than four values.
    /// </summary>
    public double Kurtosis(bool bias)
    {
        double n = Count,
            m2 = Squares / n;
        var biased = Fourths / n / (m2 * m2);
        return bias ? biased - 3
            : n > 3 ? (((((n * n) - 1) * biased) - (3 * (n - 1) * (n - 1))) / ((n - 2) * (n - 3)))
            : double.NaN;
    }
}
