using Pipeline.Numerics;
using static Pipeline.Analysis.Native.NativeParameters;

namespace Pipeline.Analysis.Native;

/// <summary>The algorithms for order statistics, histograms and outliers.</summary>
static class OrderAlgorithms
{
    const int PercentilesMax = 10_000,
        BinsMax = 100_000;

    public const string SelectionComplexity = "O(n) expected, at most O(n log n)";

    const string QuantileCitation = "Hyndman and Fan 1996 (R-1 to R-9), by Floyd and Rivest 1975";

    static readonly AlgorithmCost SelectionCost = new(0.01, 0.005);

    static readonly Parameter Scale = new(
        "scale",
        ParameterType.Number,
        $"The result is multiplied by this. Use {Numerics.Median.NormalScale} to estimate the standard deviation of a normal distribution.",
        1.0
    )
    {
        ExclusiveMinimum = 0,
    };

    public static IEnumerable<NativeAlgorithm> All =>
        [
            new(
                "median",
                "1.0",
                "The middle value, or the mean of the two middle values.",
                "Floyd and Rivest 1975; below 8,192 values Hoare 1961",
                SelectionComplexity,
                new ParameterSet(Nan),
                SelectionCost,
                SeriesInputKinds,
                c => RunScalar(c, x => Numerics.Median.Of(x, c.Nan))
            ),
            new(
                "mad",
                "1.0",
                "Median absolute deviation from the median.",
                "Hampel 1974, by Floyd and Rivest 1975",
                SelectionComplexity,
                new ParameterSet(Nan, Scale),
                SelectionCost,
                SeriesInputKinds,
                c => RunScalar(c, x => Numerics.Median.AbsoluteDeviation(x, c.Arguments.GetNumber("scale"), c.Nan))
            ),
            new(
                "iqr",
                "1.0",
                "Interquartile range: the third quartile minus the first.",
                QuantileCitation,
                SelectionComplexity,
                new ParameterSet(Nan, Method),
                SelectionCost,
                SeriesInputKinds,
                c => RunScalar(c, x => Quantiles.Iqr(x, c.Method, c.Nan))
            ),
            new(
                "percentile",
                "1.0",
                "One percentile of a series.",
                QuantileCitation,
                SelectionComplexity,
                new ParameterSet(
                    Nan,
                    Method,
                    new Parameter("q", ParameterType.Number, "The percentile, from 0 to 100.", 50.0)
                    {
                        Minimum = 0,
                        Maximum = 100,
                    }
                ),
                SelectionCost,
                SeriesInputKinds,
                c => RunScalar(c, x => Quantiles.Of(x, c.Arguments.GetNumber("q") / 100, c.Method, c.Nan))
            ),
            new(
                "percentiles",
                "1.0",
                "Several percentiles of a series, computed together.",
                QuantileCitation,
                "O(n + (n + p) log p) expected for p percentiles, at most O((n + p) log (n + p))",
                new ParameterSet(
                    Nan,
                    Method,
                    new Parameter(
                        "q",
                        ParameterType.Numbers,
                        $"Up to {PercentilesMax} percentiles, each from 0 to 100.",
                        (double[])[5, 25, 50, 75, 95]
                    )
                    {
                        Minimum = 0,
                        Maximum = 100,
                    }
                ),
                SelectionCost,
                SeriesInputKinds,
                RunPercentiles
            ),
            new(
                "histogram",
                "1.0",
                "Counts in bins of equal width. Each bin includes its lower edge, and the last also includes its upper edge.",
                "numpy.histogram (Harris et al. 2020)",
                "O(n + b), b bins",
                new ParameterSet(
                    Nan,
                    new Parameter("bins", ParameterType.Integer, "Number of bins.", 10)
                    {
                        Minimum = 1,
                        Maximum = BinsMax,
                    },
                    new Parameter(
                        "range",
                        ParameterType.Numbers,
                        "The lower and upper edge of the histogram. Default: the smallest and largest value."
                    )
                ),
                new(0.01, 0.005),
                SeriesInputKinds,
                RunHistogram
            ),
            new(
                "anomalies",
                "1.0",
                "Finds outliers: values more than threshold standard deviations from the mean (zscore), scaled median absolute deviations from the median (mad), or interquartile ranges beyond the quartiles (iqr).",
                "Iglewicz and Hoaglin 1993 (zscore, mad); Tukey 1977 (iqr)",
                "O(n) by zscore; O(n) expected by mad and iqr, at most O(n log n)",
                new ParameterSet(
                    Nan,
                    Method with
                    {
                        Name = "quantile_method",
                    },
                    Ddof,
                    new Parameter("method", ParameterType.Text, "The rule that defines an outlier.", "mad")
                    {
                        Choices = ["zscore", "mad", "iqr"],
                    },
                    new Parameter(
                        "threshold",
                        ParameterType.Number,
                        "A lower number finds more outliers. Default: 3 for zscore, 3.5 for mad, 1.5 for iqr."
                    )
                    {
                        ExclusiveMinimum = 0,
                    }
                ),
                new(0.02, 0.01),
                SeriesInputKinds,
                RunAnomalies
            ),
            new(
                "threshold",
                "1.0",
                "Finds values below min or above max. Set min, max or both.",
                "NIST e-Handbook (specification limits)",
                "O(n)",
                new ParameterSet(
                    Nan with
                    {
                        Default = "omit",
                        Choices = ["raise", "omit"],
                        Summary =
                            "How to handle missing values (null or NaN): raise rejects the input, and omit skips them.",
                    },
                    new Parameter("min", ParameterType.Number, "The lowest value that isn't an anomaly."),
                    new Parameter("max", ParameterType.Number, "The highest value that isn't an anomaly.")
                ),
                new(0.02, 0.01),
                SeriesInputKinds,
                RunThreshold
            ),
        ];

    static void RunScalar(NativeCall call, Func<ReadOnlySpan<double>, Outcome<double>> kernel)
    {
        var x = call.GetSeries();
        call.Write("value", call.Check(kernel(x)));
        call.Write("n", call.CountUsed(x));
    }

    static void RunPercentiles(NativeCall call)
    {
        var x = call.GetSeries();
        var q = call.Arguments.GetNumbers("q");
        if (q.Length > PercentilesMax)
            throw NativeCall.Fault(
                AnalysisFaultCode.TooLarge,
                $"q must have at most {PercentilesMax} percentiles.",
                "/parameters/q"
            );
        var results = new double[q.Length];
        call.Check(Quantiles.Of(x, Array.ConvertAll(q, p => p / 100), call.Method, call.Nan, results));
        call.Write("q", q);
        call.Write("values", results);
        call.Write("n", call.CountUsed(x));
    }

    static void RunHistogram(NativeCall call)
    {
        var x = call.GetSeries();
        (double, double)? range = null;
        if (call.Arguments.GetNumbersOrNull("range") is { } bounds)
            range =
                bounds is [var low, var high] && low < high
                    ? (low, high)
                    : throw NativeCall.Fault(
                        AnalysisFaultCode.InvalidParameters,
                        "range must be two numbers, with the lower one first.",
                        "/parameters/range"
                    );
        var counts = new long[call.Arguments.GetInteger("bins")];
        var edges = new double[counts.Length + 1];
        call.Check(Histogram.Of(x, range, call.Nan, counts, edges));
        call.Write("counts", counts);
        call.Write("edges", edges);
        // Values outside an explicit range aren't in any bin, so n excludes them.
        call.Write("n", counts.Sum());
    }

    static void RunAnomalies(NativeCall call)
    {
        var x = call.GetSeries();
        var threshold = call.Arguments.GetNumberOrNull("threshold");
        var fences = call.Check(
            call.Arguments.GetText("method") switch
            {
                "zscore" => Anomalies.ByScore(x, threshold ?? 3, call.Arguments.GetInteger("ddof"), call.Nan),
                "iqr" => Anomalies.ByQuartiles(
                    x,
                    threshold ?? 1.5,
                    (QuantileMethod)(
                        Array.IndexOf(QuantileMethods, call.Arguments.GetText("quantile_method"))
                        + (int)QuantileMethod.R1
                    ),
                    call.Nan
                ),
                _ => Anomalies.ByMedian(x, threshold ?? 3.5, call.Nan),
            }
        );
        var indexes = new int[Anomalies.Beyond(x, fences, [])];
        Anomalies.Beyond(x, fences, indexes);
        var values = new double[indexes.Length];
        for (var i = 0; i < indexes.Length; i++)
            values[i] = x[indexes[i]];
        call.Write("indexes", Array.ConvertAll(indexes, i => (long)i));
        call.Write("values", values);
        call.Write("scores", Array.ConvertAll(values, fences.Score));
        call.Write("low", fences.Low);
        call.Write("high", fences.High);
        call.Write("n", call.CountUsed(x));
    }

    /// <summary>Accepts input without values, so that a schedule doesn't fail on days without work.</summary>
    static void RunThreshold(NativeCall call)
    {
        var (min, max) = (call.Arguments.GetNumberOrNull("min"), call.Arguments.GetNumberOrNull("max"));
        if (min is null && max is null)
            throw NativeCall.Fault(AnalysisFaultCode.InvalidParameters, "Set min, max or both.", "/parameters");
        if (min > max)
            throw NativeCall.Fault(AnalysisFaultCode.InvalidParameters, "min must not exceed max.", "/parameters/min");

        var x = call.GetSeries();
        var requiresFinite = call.Nan == NanPolicy.Raise;
        call.Json.WriteStartArray("anomalies");
        for (var i = 0; i < x.Length; i++)
        {
            if (requiresFinite && !double.IsFinite(x[i]))
                call.Check(KernelError.NotFinite(i));
            if (x[i] < min || x[i] > max)
                call.Json.WriteNumberValue(i);
        }
        call.Json.WriteEndArray();
        call.Write("low", min ?? double.NaN);
        call.Write("high", max ?? double.NaN);
        call.Write("n", call.CountUsed(x));
    }
}
