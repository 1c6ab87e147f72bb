namespace Pipeline.Features.Common.Downloads;

/// <summary>A sheet for people. It comes second, because programs read the first sheet.</summary>
/// <param name="Total">A last row in bold.</param>
/// <param name="Notes">Lines of text below the table.</param>
sealed record SummarySheet(
    string Name,
    IReadOnlyList<TableColumn> Columns,
    IEnumerable<IReadOnlyList<object?>> Rows,
    IReadOnlyList<object?> Total,
    IEnumerable<string> Notes
);
