using Pipeline.Numerics;
using static Pipeline.Analysis.Native.NativeParameters;

namespace Pipeline.Analysis.Native;

/// <summary>The time series algorithms, whose results depend on the order of the values.</summary>
static class SeriesAlgorithms
{
    public static IEnumerable<NativeAlgorithm> All =>
        [
            new(
                "autocorrelation",
                "1.1",
                "Correlation of a series with itself, shifted by each lag. Null for constant input.",
                "Box and Jenkins 1970",
                "O(n · lags)",
                new ParameterSet(
                    Nan,
                    new Parameter(
                        "lags",
                        ParameterType.Integer,
                        "The largest lag. Default: 40, or n - 1 if that is smaller."
                    )
                    {
                        Minimum = 1,
                        Maximum = 10_000,
                    }
                ),
                new(0.02, 0.05),
                SeriesInputKinds,
                RunAutocorrelation
            ),
            new(
                "ewma",
                "1.0",
                "Exponentially weighted moving average. Set exactly one of alpha, span, com and halflife.",
                "Roberts 1959; adjust and missing values as in pandas' ewm(ignore_na=True)",
                "O(n)",
                new ParameterSet(
                    Nan,
                    new Parameter("alpha", ParameterType.Number, "Weight of the newest value.")
                    {
                        ExclusiveMinimum = 0,
                        Maximum = 1,
                    },
                    new Parameter("span", ParameterType.Number, "alpha = 2 / (span + 1).") { Minimum = 1 },
                    new Parameter("com", ParameterType.Number, "alpha = 1 / (1 + com).") { Minimum = 0 },
                    new Parameter(
                        "halflife",
                        ParameterType.Number,
                        "The number of values after which a weight has halved."
                    )
                    {
                        ExclusiveMinimum = 0,
                    },
                    new Parameter(
                        "adjust",
                        ParameterType.Boolean,
                        "Divide by the sum of the weights so far, which corrects the start of the series.",
                        true
                    )
                ),
                new(0.02, 0.05),
                SeriesInputKinds,
                RunEwma
            ),
            new(
                "rolling",
                "1.1",
                "A statistic over a sliding window, with one result for each full window.",
                "van Herk 1992; Gil and Werman 1993; median: binary insertion (Knuth, TAOCP 3, 5.2.1)",
                "O(n); median O(n · w), w values in a window",
                new ParameterSet(
                    Nan,
                    Ddof,
                    new Parameter("window", ParameterType.Integer, "The number of values in a window.")
                    {
                        IsRequired = true,
                        Minimum = 1,
                    },
                    new Parameter("statistic", ParameterType.Text, "The statistic to compute.", "mean")
                    {
                        Choices = ["mean", "std", "min", "max", "median"],
                    }
                ),
                new(0.02, 0.08),
                SeriesInputKinds,
                RunRolling
            ),
        ];

    static void RunAutocorrelation(NativeCall call)
    {
        var x = call.GetSeries();
        var n = call.CountUsed(x);
        var lags = call.Arguments.GetNumberOrNull("lags") is { } requested ? (int)requested : Math.Min(40, n - 1);
        if (lags < 1 || lags >= n)
            call.Check(KernelError.TooFew(Math.Max(1, lags) + 1, n));
        var results = new double[lags];
        call.Check(Autocorrelation.Of(x, 1, call.Nan, results, call.CancellationToken));
        call.Write("values", results);
        call.Write("lags", lags);
        call.Write("n", call.CountUsed(x));
    }

    static void RunEwma(NativeCall call)
    {
        var x = call.GetSeries();
        var results = new double[x.Length];
        call.Check(Ewma.Of(x, ResolveAlpha(call.Arguments), call.Arguments.GetBoolean("adjust"), call.Nan, results));
        call.Write("values", results);
        call.Write("n", call.CountUsed(x));
    }

    static double ResolveAlpha(Arguments arguments)
    {
        double?[] alternatives =
        [
            arguments.GetNumberOrNull("alpha"),
            arguments.GetNumberOrNull("span"),
            arguments.GetNumberOrNull("com"),
            arguments.GetNumberOrNull("halflife"),
        ];
        if (alternatives.Count(g => g is not null) != 1)
            throw NativeCall.Fault(
                AnalysisFaultCode.InvalidParameters,
                "Set exactly one of alpha, span, com and halflife.",
                "/parameters"
            );
        return alternatives switch
        {
            [{ } alpha, ..] => alpha,
            [_, { } span, ..] => Ewma.AlphaOfSpan(span),
            [_, _, { } center, _] => Ewma.AlphaOfCenterOfMass(center),
            _ => Ewma.AlphaOfHalfLife(alternatives[3]!.Value),
        };
    }

    static void RunRolling(NativeCall call)
    {
        var x = call.GetSeries();
        var window = call.Arguments.GetInteger("window");
        var results = new double[x.Length];
        var count = call.Check(
            call.Arguments.GetText("statistic") switch
            {
                "std" => Rolling.Deviation(x, window, call.Arguments.GetInteger("ddof"), call.Nan, results),
                "min" => Rolling.Min(x, window, call.Nan, results),
                "max" => Rolling.Max(x, window, call.Nan, results),
                "median" => Rolling.Median(x, window, call.Nan, results, call.CancellationToken),
                _ => Rolling.Mean(x, window, call.Nan, results),
            }
        );
        call.Write("values", results.AsSpan(0, count));
        call.Write("window", window);
        call.Write("n", call.CountUsed(x));
    }
}
