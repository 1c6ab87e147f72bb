namespace Pipeline.Analysis.Native;

/// <summary>Parameters that several algorithms share.</summary>
static class NativeParameters
{
    public static readonly string[] QuantileMethods = ["R-1", "R-2", "R-3", "R-4", "R-5", "R-6", "R-7", "R-8", "R-9"];

    public static readonly Parameter Nan = new(
        "nan",
        ParameterType.Text,
        "How to handle missing values (null or NaN): raise rejects the input, omit skips them, and propagate makes the result null.",
        "raise"
    )
    {
        Choices = ["raise", "omit", "propagate"],
    };

    /// <summary>Doesn't offer <c>omit</c>, because the elements of a matrix can't be skipped.</summary>
    public static readonly Parameter MatrixNan = Nan with
    {
        Choices = ["raise", "propagate"],
        Summary =
            "How to handle missing values (null or NaN): raise rejects the input, and propagate makes the affected elements null.",
    };

    public static readonly Parameter Ddof = new(
        "ddof",
        ParameterType.Integer,
        "Delta degrees of freedom: the sum of squares is divided by n - ddof. Use 1 for a sample and 0 for a population.",
        1
    )
    {
        Minimum = 0,
    };

    public static readonly Parameter Bias = new(
        "bias",
        ParameterType.Boolean,
        "Set to false to correct for sample bias (G1, G2).",
        true
    );

    public static readonly Parameter Method = new(
        "method",
        ParameterType.Text,
        "The quantile definition, numbered as in R (Hyndman and Fan 1996).",
        "R-7"
    )
    {
        Choices = QuantileMethods,
    };

    public static readonly string[] SeriesInputKinds = ["values", "columns"];
}
