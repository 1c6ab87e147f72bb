using Pipeline.Numerics;
using static Pipeline.Analysis.Native.NativeParameters;

namespace Pipeline.Analysis.Native;

/// <summary>The algorithms that compute the sum, moments or extremes of one series in O(n).</summary>
static class MomentAlgorithms
{
    const string MomentsCitation = "Chan, Golub and LeVeque 1983; Pébay 2008",
        SummationCitation = "Ogita, Rump and Oishi 2005";

    static readonly AlgorithmCost SinglePassCost = new(0.01, 0.001);

    public static IEnumerable<NativeAlgorithm> All =>
        [
            Define("sum", "Sum, with compensation for rounding errors.", SummationCitation, [], (x, c) =>
                Sum.Of(x, c.Nan)
            ),
            Define("mean", "Arithmetic mean.", SummationCitation, [], (x, c) => Mean.Of(x, c.Nan)),
            Define("variance", "Variance, divided by n - ddof.", MomentsCitation, [Ddof], (x, c) =>
                Variance.Of(x, c.Arguments.GetInteger("ddof"), c.Nan)
            ),
            Define("std", "Standard deviation, the square root of the variance.", MomentsCitation, [Ddof], (x, c) =>
                Variance.Deviation(x, c.Arguments.GetInteger("ddof"), c.Nan)
            ),
            Define("min", "The smallest value. -0 counts as less than 0.", "IEEE 754-2019, minimum", [], (x, c) =>
                Extremes.Min(x, c.Nan)
            ),
            Define("max", "The largest value. 0 counts as greater than -0.", "IEEE 754-2019, maximum", [], (x, c) =>
                Extremes.Max(x, c.Nan)
            ),
            Define(
                "skewness",
                "Skewness. Null for constant input.",
                $"Joanes and Gill 1998 (g1; without bias G1); {MomentsCitation}",
                [Bias],
                (x, c) => Shape.Skewness(x, c.Arguments.GetBoolean("bias"), c.Nan)
            ),
            Define(
                "kurtosis",
                "Excess kurtosis, 0 for a normal distribution. Null for constant input.",
                $"Joanes and Gill 1998 (g2; without bias G2); {MomentsCitation}",
                [Bias],
                (x, c) => Shape.Kurtosis(x, c.Arguments.GetBoolean("bias"), c.Nan)
            ),
            new(
                "summary",
                "1.0",
                "Count, extremes, mean, standard deviation, skewness, kurtosis and quartiles of one series.",
                $"{MomentsCitation}; quartiles Hyndman and Fan 1996 by Floyd and Rivest 1975",
                OrderAlgorithms.SelectionComplexity,
                new ParameterSet(Nan, Ddof, Bias, Method),
                new(0.02, 0.01),
                SeriesInputKinds,
                RunSummary
            ),
        ];

    static NativeAlgorithm Define(
        string name,
        string summary,
        string source,
        Parameter[] parameters,
        Func<ReadOnlySpan<double>, NativeCall, Outcome<double>> kernel
    ) =>
        new(
            name,
            "1.0",
            summary,
            source,
            "O(n)",
            new ParameterSet([Nan, .. parameters]),
            SinglePassCost,
            SeriesInputKinds,
            call =>
            {
                var x = call.GetSeries();
                call.Write("value", call.Check(kernel(x, call)));
                call.Write("n", call.CountUsed(x));
            }
        );

    static void RunSummary(NativeCall call)
    {
        var x = call.GetSeries();
        var statistics = call.Check(
            Summary.Of(x, call.Arguments.GetInteger("ddof"), call.Arguments.GetBoolean("bias"), call.Nan)
        );
        Span<double> quartiles = stackalloc double[3];
        call.Check(Quantiles.Of(x, [0.25, 0.5, 0.75], call.Method, call.Nan, quartiles));
        call.Write("count", statistics.Count);
        call.Write("min", statistics.Min);
        call.Write("q1", quartiles[0]);
        call.Write("median", quartiles[1]);
        call.Write("q3", quartiles[2]);
        call.Write("max", statistics.Max);
        call.Write("mean", statistics.Mean);
        call.Write("std", statistics.Deviation);
        call.Write("skewness", statistics.Skewness);
        call.Write("kurtosis", statistics.Kurtosis);
    }
}
