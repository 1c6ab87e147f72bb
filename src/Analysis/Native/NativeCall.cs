using Pipeline.Numerics;

namespace Pipeline.Analysis.Native;

/// <summary>An algorithm that is written in C# and runs in this process.</summary>
/// <param name="Run">Writes the result's fields, or throws <see cref="AnalysisException"/> for a bad request.</param>
sealed record NativeAlgorithm(
    string Name,
    string Version,
    string Summary,
    string Source,
    string Complexity,
    ParameterSet Parameters,
    AlgorithmCost Cost,
    string[] Reads,
    Action<NativeCall> Run
)
{
    public AlgorithmDescription Description { get; } =
        new(Name, Version, Parameters.Schema, Cost, Reads, Summary, Source, Complexity);
}

/// <summary>One call of a native algorithm.</summary>
sealed class NativeCall(
    Arguments arguments,
    AnalysisInput? input,
    Utf8JsonWriter json,
    CancellationToken cancellationToken
)
{
    public Arguments Arguments => arguments;

    public AnalysisInput? Input => input;

    public CancellationToken CancellationToken => cancellationToken;

    public NanPolicy Nan =>
        arguments.GetText("nan") switch
        {
            "propagate" => NanPolicy.Propagate,
            "omit" => NanPolicy.Omit,
            _ => NanPolicy.Raise,
        };

    public QuantileMethod Method =>
        (QuantileMethod)(
            Array.IndexOf(NativeParameters.QuantileMethods, arguments.GetText("method")) + (int)QuantileMethod.R1
        );

    /// <summary>Returns the input as one series: its values, or its only column.</summary>
    public ReadOnlySpan<double> GetSeries() =>
        input switch
        {
            ValuesInput series => series.Values.Span,
            ColumnsInput { Columns: [var only] } => only.Span,
            ColumnsInput table => throw Fault(
                AnalysisFaultCode.InvalidInput,
                $"This algorithm needs one series, but the input has {table.Columns.Count} columns."
            ),
            _ => throw Fault(
                AnalysisFaultCode.InvalidInput,
                "This algorithm needs one series: values, f64le, or a single column."
            ),
        };

    /// <summary>Returns the input's columns. Plain values count as one column.</summary>
    public (IReadOnlyList<string> Names, IReadOnlyList<ReadOnlyMemory<double>> Columns) Columns() =>
        input switch
        {
            ColumnsInput table => (table.Names, table.Columns),
            ValuesInput series => (["values"], [series.Values]),
            _ => throw Fault(AnalysisFaultCode.InvalidInput, "This algorithm needs columns or values."),
        };

    /// <summary>Counts the values that the result is based on, without omitted NaNs.</summary>
    public int CountUsed(ReadOnlySpan<double> x) =>
        Nan == NanPolicy.Omit ? x.Length - NotFinite.Count(x).Nan : x.Length;

    /// <summary>Counts the rows that the result is based on. Omitting a NaN omits its whole row.</summary>
    public int CountUsed(IReadOnlyList<ReadOnlyMemory<double>> columns) =>
        Nan != NanPolicy.Omit
            ? columns[0].Length
            : Enumerable.Range(0, columns[0].Length).Count(row => !columns.Any(c => double.IsNaN(c.Span[row])));

    public void Check(KernelError error)
    {
        if (error.Fault == KernelFault.None)
            return;
        throw error.Fault switch
        {
            KernelFault.Empty or KernelFault.TooFewValues => Fault(
                AnalysisFaultCode.TooFewValues,
                ToSentence(error.Message)
            ),
            KernelFault.BadParameter => new AnalysisException(
                new AnalysisFault(
                    AnalysisFaultCode.InvalidParameters,
                    ToSentence(error.Message),
                    $"/parameters/{error.Parameter}"
                )
            ),
            _ => Fault(AnalysisFaultCode.InvalidInput, ToSentence(error.Message)),
        };
    }

    public T Check<T>(Outcome<T> outcome)
    {
        Check(outcome.Error);
        return outcome.Value;
    }

    public void Write(string name, double value)
    {
        json.WritePropertyName(name);
        WriteValue(value);
    }

    public void Write(string name, long value) => json.WriteNumber(name, value);

    public void Write(string name, ReadOnlySpan<double> values)
    {
        json.WriteStartArray(name);
        foreach (var value in values)
            WriteValue(value);
        json.WriteEndArray();
    }

    public void Write(string name, ReadOnlySpan<long> values)
    {
        json.WriteStartArray(name);
        foreach (var value in values)
            json.WriteNumberValue(value);
        json.WriteEndArray();
    }

    /// <summary>Writes a matrix as an array of rows.</summary>
    public void WriteMatrix(string name, ReadOnlySpan<double> values, int columns)
    {
        json.WriteStartArray(name);
        for (; values.Length > 0; values = values[columns..])
        {
            json.WriteStartArray();
            foreach (var value in values[..columns])
                WriteValue(value);
            json.WriteEndArray();
        }
        json.WriteEndArray();
    }

    /// <summary>The underlying writer, for results with a custom structure.</summary>
    public Utf8JsonWriter Json => json;

    /// <summary>Writes a number, or null for NaN and infinity, which JSON can't represent.</summary>
    public void WriteValue(double value)
    {
        if (double.IsFinite(value))
            json.WriteNumberValue(value);
        else
            json.WriteNullValue();
    }

    public static AnalysisException Fault(AnalysisFaultCode code, string message, string path = "/input") =>
        new(new AnalysisFault(code, message, path));

    static string ToSentence(string message) => $"{char.ToUpperInvariant(message[0])}{message.AsSpan(1)}.";
}
