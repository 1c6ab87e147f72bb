namespace Pipeline.Features.Imports.Uploads.Uncounted;

/// <summary>
/// SQL that links a <c>missing_time</c> item <c>w</c> to its row <c>o</c>, and to a version <c>r</c> that has hours.
/// </summary>
static class MissingTimeSql
{
    /// <summary>
    /// An SQL condition: <c>o</c> is the row of the item <c>w</c>. The item's location is the one in the latest upload
    /// that reported it.
    /// </summary>
    public const string IsRowOfItem = """
        w.reason = 'missing_time' AND (o.tenant, o.user_id, o.day, o.import_id, o.location)
            = (w.tenant, w.user_id, w.day, w.found_in[1], w.location)
        """;

    /// <summary>
    /// A FROM and a WHERE clause that find the row's versions with hours. A version may be on the previous day, if the
    /// start that was filled in made it a night shift.
    /// </summary>
    public static readonly string FromVersionsWithHours = $"""
        FROM control.upload_rows o JOIN control.upload_rows r USING (tenant, user_id, row_id)
        WHERE {IsRowOfItem} AND o.day - r.day IN (0, r.has_times::int)
            AND r.ends_at > r.begins_at AND {UploadSql.Counts("r")}
        """;
}
