using System.Diagnostics;
using System.Runtime.InteropServices;
using Pipeline.Helpers.Algorithms;
using Pipeline.Numerics;

namespace Pipeline.Analysis.Tests.Numerics;

/// <summary>
/// Compares the kernels with numpy and scipy (tests/Fixtures/kernels.py) on 2,500 random series. Order statistics,
/// extremes and histograms must agree exactly, or within the rounding of one interpolation. Statistics that are based
/// on sums must agree within 4 ulp times the condition number, which is Σ|x| / |Σx| for sums, and √(Σx² / Σd²) (Chan
/// and Lewis 1979) for anything computed from the deviations d from the mean.
/// </summary>
public sealed class NumpyTests(ITestOutputHelper output)
{
    const int StatisticCount = 32;

    const double Ulp = 1.0 / (1L << 52);

    static readonly int DefaultSeed = int.TryParse(
        Environment.GetEnvironmentVariable("PIPELINE_SEED") ?? Environment.GetEnvironmentVariable("PIPELINE_TEST_SEED"),
        out var given
    )
        ? given
        : Random.Shared.Next();

    int Seed { get; set; }

    readonly SortedDictionary<string, double> _worst = [];

    readonly List<string> _mismatches = [];

    [Fact]
    [Release]
    public Task Statistics_of_random_series_agree_with_numpy_and_scipy() =>
        CompareAsync(DefaultSeed, [.. Enumerable.Range(0, 2_500)]);

    /// <summary>
    /// Covers kurtosis with an outlier, autocorrelation at lag 0, and the median absolute deviation with infinities.
    /// </summary>
    [Theory]
    [InlineData(1429422336, new[] { 196, 7719, 8521, 8760 })]
    [InlineData(1942630337, new[] { 6321 })]
    [InlineData(995944993, new[] { 3212 })]
    [Slow]
    public Task Series_that_differed_in_the_past_agree_with_numpy_and_scipy(int seed, int[] indexes) =>
        CompareAsync(seed, indexes);

    async Task CompareAsync(int seed, int[] indexes)
    {
        Seed = seed;
        output.WriteLine($"PIPELINE_SEED={Seed}");
        if (!await RunsAsync("-c", "import numpy, scipy"))
            Assert.Skip("/usr/bin/python3 has no numpy and scipy: apt-get install python3-numpy python3-scipy");
        var reference = await ReferenceAsync(indexes);
        Assert.Equal(indexes.Length * StatisticCount, reference.Length);
        foreach (var (i, index) in indexes.Index())
            Check(index, reference.AsSpan(i * StatisticCount, StatisticCount));
        foreach (var (statistic, worst) in _worst)
            output.WriteLine($"{statistic}: at most {worst:F2} ulp × condition");
        Assert.True(
            _mismatches.Count == 0,
            $"PIPELINE_SEED={Seed}, {_mismatches.Count} mismatches:\n{string.Join('\n', _mismatches.Take(20))}"
        );
    }

    /// <summary>One series in a hundred may be long enough to use several blocks, segments and cores.</summary>
    double[] GenerateSeries(int index) => Series.Of(Seed + index, index % 100 == 0 ? 150_000 : 5000);

    (double P, int Bins, int Lag) GenerateParameters(int index, int length)
    {
        var random = new Random(Seed + index + 1);
        return (
            random.Next(5) switch
            {
                0 => 0,
                1 => 1,
                2 => random.Next(101) / 100.0,
                _ => random.NextDouble(),
            },
            1 + random.Next(50),
            random.Next(Math.Min(length, 5))
        );
    }

    void Check(int index, Span<double> expected)
    {
        var x = GenerateSeries(index);
        var (p, bins, lag) = GenerateParameters(index, x.Length);
        var propagate = NanPolicy.Propagate;
        double sumAbsolute = expected[2],
            condition = double.IsNaN(expected[3]) ? double.PositiveInfinity : expected[3];
        Near(index, "sum", Sum.Of(x, propagate).Value, expected[0], sumAbsolute);
        Near(index, "mean", Mean.Of(x, propagate).Value, expected[1], sumAbsolute / x.Length);
        // For constant input, numpy reports a small variance because its mean is rounded. The kernels report zero.
        if (expected[8] == expected[9] && double.IsFinite(expected[8]))
            (expected[5], expected[6], expected[7]) = (x.Length > 1 ? 0 : double.NaN, x.Length > 1 ? 0 : double.NaN, 0);
        Near(
            index,
            "variance",
            x.Length > 1 ? Variance.Of(x, 1, propagate).Value : double.NaN,
            expected[5],
            expected[5] * 2 * condition
        );
        Near(
            index,
            "std",
            x.Length > 1 ? Variance.Deviation(x, 1, propagate).Value : double.NaN,
            expected[6],
            expected[6] * condition
        );
        Near(
            index,
            "std of a population",
            Variance.Deviation(x, 0, propagate).Value,
            expected[7],
            expected[7] * condition
        );
        Near(index, "min", Extremes.Min(x, propagate).Value, expected[8], 0);
        Near(index, "max", Extremes.Max(x, propagate).Value, expected[9], 0);
        Near(index, "median", Median.Of(x, propagate).Value, expected[10], 0);
        Near(index, "mad", Median.AbsoluteDeviation(x, 1, propagate).Value, expected[11], expected[10]);
        if (!x.Any(double.IsInfinity))
            Near(
                index,
                "iqr",
                Quantiles.Iqr(x, QuantileMethod.R7, propagate).Value,
                expected[12],
                Math.Max(Math.Abs(expected[8]), Math.Abs(expected[9])) / 4
            );
        var summary = Summary.Of(x, 1, true, propagate).Value;
        Near(index, "mean in the summary", summary.Mean, expected[1], sumAbsolute / x.Length);
        Near(index, "std in the summary", summary.Deviation, expected[6], expected[6] * condition);
        // With a larger condition number, the variation is only rounding noise, both in scipy and in the kernels.
        if (condition < 1e12)
        {
            double cubes = expected[17] * 2 * condition,
                fourths = (expected[14] + 3) * 2 * condition,
                n = x.Length;
            Near(index, "skewness", summary.Skewness, expected[13], cubes);
            Near(index, "kurtosis", summary.Kurtosis, expected[14], fourths);
            Near(
                index,
                "skewness without bias",
                n > 2 ? Shape.Skewness(x, false, propagate).Value : double.NaN,
                expected[15],
                n > 2 ? cubes * Math.Sqrt(n * (n - 1)) / (n - 2) : 0
            );
            Near(
                index,
                "kurtosis without bias",
                n > 3 ? Shape.Kurtosis(x, false, propagate).Value : double.NaN,
                expected[16],
                n > 3 ? ((fourths * (n + 1)) + (3 * (n - 1))) * (n - 1) / ((n - 2) * (n - 3)) : 0
            );
            Near(index, "autocorrelation", Autocorrelation.Of(x, lag, propagate).Value, expected[18], condition);
        }
        CheckQuantiles(index, x, p, expected[20..29]);
        CheckHistogram(index, x, bins, expected[29..31]);
    }

    void CheckQuantiles(int index, double[] x, double p, ReadOnlySpan<double> expected)
    {
        for (var method = QuantileMethod.R1; method <= QuantileMethod.R9; method++)
        {
            // Before version 2.0, numpy's closest_observation is off by one rank, so QuantileTests checks R-3 against
            // its definition. Between infinities, numpy interpolates to NaN.
            if (method == QuantileMethod.R3 || (x.Any(double.IsInfinity) && double.IsNaN(expected[(int)method - 1])))
                continue;
            Near(
                index,
                method.ToString(),
                Quantiles.Of(x, p, method, NanPolicy.Propagate).Value,
                expected[(int)method - 1],
                0
            );
        }
    }

    void CheckHistogram(int index, double[] x, int bins, ReadOnlySpan<double> expected)
    {
        var counts = new long[bins];
        var error = Histogram.Of(x, null, NanPolicy.Propagate, counts, new double[bins + 1]);
        Assert.Equal(x.Any(v => !double.IsFinite(v)), error.Fault == KernelFault.NotFinite);
        Assert.Equal(error.Fault == KernelFault.None ? x.Length : 0, counts.Sum());
        if (double.IsNaN(expected[0]))
            return;
        Near(index, "histogram", counts.Index().Sum(c => (c.Index + 1.0) * c.Item), expected[0], 0);
        Near(index, "histogram", counts.Sum(c => (double)c * c), expected[1], 0);
    }

    /// <param name="scale">The magnitude of the statistic times its condition number.</param>
    void Near(int index, string statistic, double ours, double numpy, double scale)
    {
        if (ours.Equals(numpy) || ours == numpy || (double.IsNaN(numpy) && double.IsNaN(ours)))
            return;
        // Subnormal numbers have fewer bits, so half of the last bit is always lost.
        var off =
            Math.Max(0, Math.Abs(ours - numpy) - double.Epsilon)
            / Ulp
            / Math.Max(Math.Abs(numpy), double.IsFinite(scale) ? Math.Abs(scale) : double.MaxValue);
        _worst[statistic] = Math.Max(_worst.GetValueOrDefault(statistic), off);
        if (!(off <= 4))
            _mismatches.Add(
                $"series {index}: {statistic} is {ours:R}, numpy's {numpy:R}, {off:F1} ulp × condition apart (scale {scale:R})"
            );
    }

    async Task<double[]> ReferenceAsync(int[] indexes)
    {
        var (input, result) = (Path.GetTempFileName(), Path.GetTempFileName());
        await using (var stream = File.Create(input))
            foreach (var i in indexes)
            {
                var x = GenerateSeries(i);
                var (p, bins, lag) = GenerateParameters(i, x.Length);
                await stream.WriteAsync(MemoryMarshal.AsBytes<double>([x.Length, p, bins, lag, .. x]).ToArray());
            }
        Assert.True(await RunsAsync(Repository.Fixture("kernels.py"), input, result));
        var statistics = MemoryMarshal.Cast<byte, double>(await File.ReadAllBytesAsync(result)).ToArray();
        File.Delete(input);
        File.Delete(result);
        return statistics;
    }

    static async Task<bool> RunsAsync(params string[] arguments)
    {
        if (!File.Exists("/usr/bin/python3"))
            return false;
        using var python = Process.Start(
            new ProcessStartInfo("/usr/bin/python3", arguments) { Environment = { ["OPENBLAS_NUM_THREADS"] = "1" } }
        )!;
        await python.WaitForExitAsync();
        return python.ExitCode == 0;
    }
}
