using Google.Protobuf;
using Pipeline.Processors.Analysis.Grpc.Messages;

namespace Pipeline.Analysis.Grpc;

/// <summary>Reads the input of a gRPC request, with the same limits as for JSON.</summary>
static class AnalyticsInputs
{
    /// <param name="data">The values that <see cref="DataFieldReader"/> has removed from the request.</param>
    /// <exception cref="AnalysisException">The input is invalid, too large or of more than one kind.</exception>
    public static AnalysisInput? Read(
        AnalyzeRequest request,
        AlgorithmDescription? algorithm,
        ReadOnlyMemory<double> data = default
    )
    {
        if (request.Data.Count > 0)
            data = (double[])[.. data.Span, .. UnsafeCollectionOperations.AsSpan(request.Data)];
        ReadOnlySpan<int> sizes = [data.Length, request.Columns.Count, request.Texts.Count, request.LabelsJson.Length];
        if (sizes.Length - sizes.Count(0) > 1)
            throw Invalid("Set only one of data, columns, texts and labels_json.", "");
        if (request.LabelsJson.Length > 0)
            return ReadLabels(request.LabelsJson);
        if (request.Columns.Count > 0)
            return ReadColumns(request.Columns);
        if (request.Texts.Count > 0)
            return request.Texts.Count <= AnalysisLimits.TextsMax
                ? new TextsInput([.. request.Texts])
                : throw TooLarge($"A request is limited to {AnalysisLimits.TextsMax} texts.", "/texts");
        if (data.Length > AnalysisLimits.ValuesMax)
            throw TooLarge($"A request is limited to {AnalysisLimits.ValuesMax} numbers.", "/data");
        // Protobuf can't tell an empty list from a missing one, so an algorithm that takes values gets an empty series.
        return data.Length > 0 || algorithm?.Reads.Contains("values") == true ? new ValuesInput(data) : null;
    }

    /// <summary>Parses the labels. Error messages include the path, because a gRPC error has no field for it.</summary>
    static AnalysisInput? ReadLabels(string json) =>
        AnalysisRequestReader.ReadLabels(Encoding.UTF8.GetBytes(json), out var labels) is { } fault
            ? throw new AnalysisException(
                fault with
                {
                    Message =
                        $"labels_json{fault.Path.Replace(LabelsInput.Path, "", StringComparison.Ordinal)}: {fault.Message}",
                }
            )
            : labels;

    static ColumnsInput ReadColumns(IReadOnlyList<Column> columns)
    {
        if (columns.Count > AnalysisLimits.ColumnsMax)
            throw TooLarge($"A request is limited to {AnalysisLimits.ColumnsMax} columns.", "/columns");
        if (columns.Sum(c => (long)c.Values.Count) > AnalysisLimits.ValuesMax)
            throw TooLarge($"A request is limited to {AnalysisLimits.ValuesMax} numbers.", "/columns");
        if (columns.CountBy(c => c.Name).FirstOrDefault(n => n.Value > 1) is { Key: { } name })
            throw Invalid($"Two columns are named {name}. Column names must be unique.", "/columns");
        return new ColumnsInput(
            [.. columns.Select(c => c.Name)],
            [.. columns.Select(c => (ReadOnlyMemory<double>)c.Values.ToArray())]
        );
    }

    static AnalysisException TooLarge(string message, string path) =>
        new(new AnalysisFault(AnalysisFaultCode.TooLarge, message, path));

    static AnalysisException Invalid(string message, string path) =>
        new(new AnalysisFault(AnalysisFaultCode.InvalidRequest, message, path));
}
