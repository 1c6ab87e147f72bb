using Pipeline.Sinks.Undo;

namespace Pipeline.Features.Common;

/// <summary>SQL conditions on uploads and their rows.</summary>
static class UploadSql
{
    /// <summary>The upload is neither undone nor being undone.</summary>
    public static string Remains(string importId) =>
        $"NOT EXISTS (SELECT FROM control.undos u WHERE u.import_id = {importId} AND u.state <> 'rejected')";

    /// <summary>
    /// A condition: the row of <c>upload_rows</c> hasn't been taken back, either with its upload or on its own. Only
    /// its first event is checked, which may have two ids.
    /// </summary>
    public static string Counts(string row) =>
        $"""
            (NOT EXISTS (SELECT FROM control.undos u WHERE u.import_id = {row}.import_id AND u.state = 'done')
                AND NOT {UndoneEvents.Covers($"{row}.tenant", $"{row}.event_ids[1]", $"{row}.received_at")}
                AND NOT {UndoneEvents.Covers($"{row}.tenant", $"{row}.event_ids[2]", $"{row}.received_at")})
            """;

    /// <summary>A condition: a manual entry of the tenant <c>$1</c> has corrected the row.</summary>
    /// <param name="ignored">An array of the entries that don't count.</param>
    public static string IsCorrected(string rowId, string ignored = "'{}'") =>
        $"""
            EXISTS (SELECT FROM control.imports c WHERE {rowId} IN (c.corrects, c.original) AND c.tenant = $1
                AND c.finished_at IS NOT NULL AND c.import_id <> ALL ({ignored}) AND {Remains("c.import_id")})
            """;
}
