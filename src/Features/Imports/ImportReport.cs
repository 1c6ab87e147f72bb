using System.Text.Json.Serialization;
using Pipeline.Features.Imports.Labels;
using Pipeline.Features.Imports.Suggestions;

namespace Pipeline.Features.Imports;

/// <summary>The result of importing a webhook or a file.</summary>
/// <param name="Status"><c>success</c>, <c>partial</c> if any items were rejected or held, or <c>dry_run</c>.</param>
/// <param name="Source">The name of the tool or of its installation.</param>
/// <param name="Accepted">The number of events that were accepted, or would be in a dry run.</param>
/// <param name="AlreadyKnown">The number of events that were imported earlier. Null if that wasn't checked.</param>
/// <param name="Refused">The number of rejected items. <paramref name="Refusals"/> lists the first ones.</param>
/// <param name="Ignored">The number of items that don't describe any work, by kind.</param>
/// <param name="Names">The number of user and project names that were found.</param>
/// <param name="Columns">How the columns of a table were interpreted.</param>
/// <param name="Format">What the file was recognized as.</param>
/// <param name="Warnings">What may make the imported numbers wrong, such as an unused column of durations.</param>
/// <param name="Totals">The work of each person in the file.</param>
/// <param name="Header">The names of all columns, in order. Null if the file wasn't read as a table.</param>
/// <param name="Sample">The cells of a table's first rows, in the order of the header.</param>
/// <param name="Encoding">The encoding in which the file was read. Null for a workbook.</param>
/// <param name="Reconciliation">How much of the file counts, and why the rest doesn't.</param>
sealed record ImportReport(
    string Status,
    string Message,
    string Source,
    int Accepted,
    int? AlreadyKnown,
    int Refused,
    IReadOnlyList<ImportRejection> Refusals,
    IReadOnlyDictionary<string, int> Ignored,
    int Names,
    IReadOnlyList<ColumnReport>? Columns,
    string? Format,
    IReadOnlyList<ImportWarning> Warnings,
    IReadOnlyList<PersonTotal> Totals,
    IReadOnlyList<string>? Header,
    IReadOnlyList<IReadOnlyList<string>>? Sample,
    string? Encoding,
    Features.Imports.Accounting.Reconciliation Reconciliation
)
{
    /// <summary>The id for an undo. Null for a dry run, a webhook or a stream.</summary>
    public Guid? ImportId { get; init; }

    /// <summary>In a dry run, what must be settled before the file can be imported.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public ImportQuestion? Question { get; init; }

    /// <summary>Null for a webhook, a stream or a producer's key, or if PostgreSQL is unavailable.</summary>
    public Features.Imports.Uploads.Rows.ImportChanges? Changes { get; init; }

    /// <summary>Omitted if labels are off for the source. The other numbers don't include labels.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public LabelCounts? Labels { get; init; }

    /// <summary>
    /// Parameters that would read the table better, as a warning in this report explains. They weren't used for this
    /// report.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? SuggestedMapping { get; init; }

    /// <summary>The totals that the file would have with <see cref="SuggestedMapping"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public SuggestedTotals? SuggestedTotals { get; init; }

    /// <summary>What to check before <see cref="SuggestedMapping"/> is used.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<MappingDoubt>? Doubts { get; init; }

    /// <summary>
    /// In a lead's dry run, the parameters of the last import of this file or header. This report doesn't use them.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyDictionary<string, string>? RememberedSettings { get; init; }

    internal static ImportReport Of(ImportSession session, bool isDryRun) =>
        new(
            isDryRun ? "dry_run"
                : session.Rejected + session.Held > 0 || session.Labels?.Counts.Rejected > 0 ? "partial"
                : "success",
            $"{session.Accepted} events {(isDryRun ? "would be accepted" : "accepted")}"
                + Clause(session.AlreadyKnown, "already imported")
                + Clause(session.Rejected, "rejected")
                + Clause(session.Held, "held for a lead to count or dismiss")
                + Clause(session.Ignored.Values.Sum(), "ignored")
                + Describe(session.Labels?.Counts, isDryRun),
            session.Source,
            session.Accepted,
            session.AlreadyKnown,
            session.Rejected,
            session.Rejections,
            session.Ignored,
            session.Names.Count(),
            session.Columns,
            session.Format ?? (session.Columns is null ? null : "Table"),
            [.. session.Warnings.Union(session.Account.Warnings())],
            session.Totals.ToList(session.NameOfUser, isChecked: session.AlreadyKnown is not null),
            session.Header,
            session.Sample,
            session.Encoding,
            session.Account.Reconcile()
        )
        {
            Question = session.Question,
            Labels = session.Labels?.Counts,
            SuggestedMapping = session.Suggestion?.Parameters,
            SuggestedTotals = session.Suggestion?.Totals,
            Doubts = session.Suggestion?.Doubts,
        };

    static string Describe(LabelCounts? labels, bool isDryRun) =>
        labels is null || labels.Counted + labels.Rejected + labels.Erased == 0
            ? ""
            : $"; {labels.Accepted} labels {(isDryRun ? "would be accepted" : "accepted")}"
                + Clause(labels.AlreadyKnown, "already imported")
                + Clause(labels.Rejected, "rejected")
                + Clause(labels.Erased, "of erased people left out");

    static string Clause(int? count, string outcome) => count > 0 ? $", {count} {outcome}" : "";
}

/// <param name="Where">The line, row or item, numbered as the user sees it in the file.</param>
/// <param name="Reason">A stable error code.</param>
/// <param name="Detail">What was sent and what is expected.</param>
sealed record ImportRejection(string Where, string Reason, string Detail);

/// <param name="Reason">A stable code.</param>
/// <param name="Detail">What was found, and how to fix it.</param>
sealed record ImportWarning(string Reason, string Detail);

/// <param name="Column">The name of the column. Null for a value that doesn't come from a column.</param>
/// <param name="ReadAs">The field that the column provides. Null if the column isn't used.</param>
/// <param name="Example">The first cell of the column that isn't empty.</param>
/// <param name="How">How the example was interpreted, or the value that applies to all rows.</param>
sealed record ColumnReport(string? Column, string? ReadAs, string? Example, string How);
