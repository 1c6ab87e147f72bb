using System.Numerics.Tensors;
using Pipeline.Numerics;
using static Pipeline.Analysis.Native.NativeParameters;

namespace Pipeline.Analysis.Native;

/// <summary>The algorithms for several columns or matrices: correlation, regression and multiplication.</summary>
static class ColumnAlgorithms
{
    /// <summary>Limits the correlation matrix to a million elements.</summary>
    const int MaxCorrelationColumns = 1000;

    static readonly Parameter Confidence = new(
        "confidence",
        ParameterType.Number,
        "The level of the confidence interval.",
        0.95
    )
    {
        ExclusiveMinimum = 0,
        ExclusiveMaximum = 1,
    };

    public static IEnumerable<NativeAlgorithm> All =>
        [
            new(
                "correlation",
                "1.1",
                "Pearson's r of two columns, with its standard error, p-value and confidence interval. For more columns, the correlation matrix. For one series, its autocorrelation at lag. Null for constant input.",
                "Pearson 1895; interval: Fisher 1921; one series: Box and Jenkins 1970",
                "O(n · c²), c columns",
                new ParameterSet(
                    Nan,
                    new Parameter("lag", ParameterType.Integer, "The lag, if the input is one series.", 1)
                    {
                        Minimum = 0,
                    },
                    Confidence
                ),
                new(0.02, 0.01),
                SeriesInputKinds,
                RunCorrelation
            ),
            new(
                "linear_regression",
                "1.1",
                "Ordinary least squares, with standard errors, p-values, confidence intervals and R². A single series is regressed on its index 0, 1, 2, ….",
                "Householder 1958; Björck 1967",
                "O(n · c²), c columns",
                new ParameterSet(
                    Nan,
                    new Parameter(
                        "target",
                        ParameterType.Text,
                        "The dependent column. Default: y if it exists, otherwise the last column."
                    ),
                    new Parameter("intercept", ParameterType.Boolean, "Whether the model has an intercept.", true),
                    Confidence
                ),
                new(0.05, 0.05),
                SeriesInputKinds,
                RunLinearRegression
            ),
            new(
                "matrix_multiply",
                "1.0",
                "The product of two matrices, given as rows.",
                "Goto and van de Geijn 2008",
                "O(n · m · p) for n × m by m × p",
                new ParameterSet(
                    MatrixNan,
                    new Parameter("matrix_a", ParameterType.Matrix, "The left matrix, as an array of rows.")
                    {
                        IsRequired = true,
                    },
                    new Parameter(
                        "matrix_b",
                        ParameterType.Matrix,
                        "The right matrix. It must have as many rows as matrix_a has columns."
                    )
                    {
                        IsRequired = true,
                    }
                ),
                new(0.05, 0.1),
                [],
                RunMatrixMultiply
            ),
        ];

    static void RunCorrelation(NativeCall call)
    {
        var (names, columns) = call.Columns();
        if (columns.Count == 1)
        {
            call.Write(
                "value",
                call.Check(Autocorrelation.Of(columns[0].Span, call.Arguments.GetInteger("lag"), call.Nan))
            );
            call.Write("lag", call.Arguments.GetInteger("lag"));
        }
        else if (columns.Count == 2)
        {
            CheckLengths(names, columns);
            var r = call.Check(Correlation.Of(columns[0].Span, columns[1].Span, call.Nan));
            call.Write("value", r);
            Write(call, Inference.ForCorrelation(r, call.CountUsed(columns), call.Arguments.GetNumber("confidence")));
        }
        else
        {
            CheckLengths(names, columns);
            if (columns.Count > MaxCorrelationColumns)
                throw NativeCall.Fault(
                    AnalysisFaultCode.TooLarge,
                    $"A correlation matrix is limited to {MaxCorrelationColumns} columns, but the input has {columns.Count}.",
                    "/input/columns"
                );
            var matrix = new double[columns.Count * columns.Count];
            call.Check(Correlation.Matrix([.. columns], call.Nan, matrix, call.CancellationToken));
            WriteNames(call, names);
            call.WriteMatrix("matrix", matrix, columns.Count);
        }
        call.Write("n", call.CountUsed(columns));
    }

    static void Write(NativeCall call, Inference inference)
    {
        call.Write("standard_error", inference.StandardError);
        call.Write("t", inference.T);
        call.Write("p", inference.P);
        call.Write("low", inference.Low);
        call.Write("high", inference.High);
    }

    static void CheckLengths(IReadOnlyList<string> names, IReadOnlyList<ReadOnlyMemory<double>> columns)
    {
        if (columns.Any(c => c.Length != columns[0].Length))
            throw NativeCall.Fault(
                AnalysisFaultCode.InvalidInput,
                $"All columns must have the same length ({string.Join(", ", names.Zip(columns, (n, c) => $"{n}: {c.Length}").Take(10))}).",
                "/input/columns"
            );
    }

    static void WriteNames(NativeCall call, IReadOnlyList<string> names)
    {
        call.Json.WriteStartArray("columns");
        foreach (var name in names)
            call.Json.WriteStringValue(name);
        call.Json.WriteEndArray();
    }

    static void RunLinearRegression(NativeCall call)
    {
        var (names, columns) = call.Columns();
        CheckLengths(names, columns);
        var target = FindTargetColumn(call, names);
        var (y, x) =
            columns.Count == 1
                ? (
                    columns[0],
                    new List<(string Name, ReadOnlyMemory<double> Column)>
                    {
                        ("index", Enumerable.Range(0, columns[0].Length).Select(i => (double)i).ToArray()),
                    }
                )
                : (
                    columns[target],
                    [.. names.Zip(columns, (name, column) => (Name: name, Column: column)).Where((_, i) => i != target)]
                );
        var intercept = call.Arguments.GetBoolean("intercept");
        var (coefficients, errors) = (
            new double[x.Count + (intercept ? 1 : 0)],
            new double[x.Count + (intercept ? 1 : 0)]
        );
        var fit = call.Check(
            LinearRegression.Of(
                [.. x.Select(c => c.Column)],
                y.Span,
                intercept,
                call.Nan,
                coefficients,
                errors,
                call.CancellationToken
            )
        );
        string[] termNames = intercept ? ["intercept", .. x.Select(c => c.Name)] : [.. x.Select(c => c.Name)];
        var degreesOfFreedom = fit.Rows - fit.Parameters;
        var criticalT = Inference.CriticalT(call.Arguments.GetNumber("confidence"), degreesOfFreedom);
        // The refined solution leaves residuals far below the precision of the data when the fit is exact.
        var isExact = fit.ResidualDeviation <= 1e-24 * Math.Abs(TensorPrimitives.MaxMagnitudeNumber(y.Span));
        call.Json.WriteStartArray("coefficients");
        for (var i = 0; i < termNames.Length; i++)
        {
            call.Json.WriteStartObject();
            call.Json.WriteString("name", termNames[i]);
            call.Write("estimate", coefficients[i]);
            var inference = Inference.ForCoefficient(coefficients[i], errors[i], degreesOfFreedom, criticalT);
            // After an exact fit, t would be a ratio of rounding errors.
            Write(call, isExact ? inference with { T = double.NaN, P = double.NaN } : inference);
            call.Json.WriteEndObject();
        }
        call.Json.WriteEndArray();
        call.Write("r_squared", fit.RSquared);
        call.Write(
            "adjusted_r_squared",
            1 - ((1 - fit.RSquared) * (fit.Rows - (intercept ? 1 : 0)) / degreesOfFreedom)
        );
        call.Write("residual_deviation", fit.ResidualDeviation);
        call.Write("degrees_of_freedom", degreesOfFreedom);
        call.Write("n", fit.Rows);
    }

    static int FindTargetColumn(NativeCall call, IReadOnlyList<string> names)
    {
        var target = call.Arguments.GetTextOrNull("target") ?? (names.Contains("y") ? "y" : names[^1]);
        for (var i = 0; i < names.Count; i++)
            if (names[i] == target)
                return i;
        throw NativeCall.Fault(
            AnalysisFaultCode.InvalidParameters,
            $"There is no column {target}. Available columns: {string.Join(", ", names.Take(20))}.",
            "/parameters/target"
        );
    }

    static void RunMatrixMultiply(NativeCall call)
    {
        var (a, b) = (call.Arguments.GetMatrix("matrix_a"), call.Arguments.GetMatrix("matrix_b"));
        if ((long)a.Rows * b.Columns > AnalysisLimits.ValuesMax)
            throw NativeCall.Fault(
                AnalysisFaultCode.TooLarge,
                $"The product would have {(long)a.Rows * b.Columns} numbers, but the limit is {AnalysisLimits.ValuesMax}.",
                "/parameters"
            );
        var product = new double[a.Rows * b.Columns];
        call.Check(
            MatrixProduct.Of(
                a.Values,
                b.Values,
                a.Rows,
                a.Columns,
                b.Rows,
                b.Columns,
                call.Nan,
                product,
                call.CancellationToken
            )
        );
        call.WriteMatrix("matrix", product, b.Columns);
        call.Write("rows", a.Rows);
        call.Write("columns", b.Columns);
    }
}
