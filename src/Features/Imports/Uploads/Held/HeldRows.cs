using System.Text.Json;
using Pipeline.Features.Imports.Accounting;
using Pipeline.Features.Imports.Spreadsheets.Rows;
using Pipeline.Features.Imports.Uploads.Rows;
using Pipeline.Features.Imports.Uploads.Uncounted;
using Pipeline.Features.Pay.Statements;
using Pipeline.Hosting.Privacy;

namespace Pipeline.Features.Imports.Uploads.Held;

/// <summary>The uncounted work of a row that was held before.</summary>
/// <param name="IsEntered">Whether a lead has entered the right work instead.</param>
sealed record HeldItem(Guid Id, string Reason, bool IsOpen, bool IsDismissed, bool IsEntered)
{
    public bool IsConflict => Reason == HeldRows.Conflict.Code;

    /// <summary>Whether a doubtful row stays out. A dismissed one counts once the cell that marked it has changed.</summary>
    public bool Settles(ReadRow row) =>
        IsEntered || (IsDismissed && (row.Doubts is not [] || !RowDoubt.IsFromCell(Reason)));
}

/// <summary>Stores the rows of an upload that wait for a lead's decision, as uncounted work.</summary>
sealed class HeldRows(Upload upload, NpgsqlDataSource database, PrivacyOptions privacy)
{
    public static readonly LeftOutReason Conflict = new(
        "possible_correction",
        "A producer's key sent a file that conflicts with an earlier import here. If it is a correction, send the "
            + "file with a lead's key and replace both imports. Otherwise, count or dismiss the row."
    );

    /// <summary>A decision lasts while an upload with the row remains, or is being replaced.</summary>
    static readonly string Select = $"""
        SELECT uncounted_id AS id, reason, is_live AND closed_at IS NULL AS is_open,
            is_live AND closed_at IS NOT NULL AND cardinality(resolved_in) = 0 AS is_dismissed,
            {UploadSql.IsCorrected("uncounted_id", "$3")} AS is_entered
        FROM control.uncounted_work, LATERAL (SELECT found_in && $3
            OR EXISTS (SELECT FROM unnest(found_in) AS id WHERE {UploadSql.Remains("id")}) AS is_live) uploads
        WHERE uncounted_id = ANY ($2) AND tenant = $1
        """;

    /// <summary>Returns whether each item is open. One without hours stays dismissed.</summary>
    const string Insert = """
        INSERT INTO control.uncounted_work AS w (tenant, import_id, received_at, found_in, is_held, uncounted_id,
            from_at, until_at, day, hours, objects, user_id, project_id, location, reason, detail, held)
        SELECT DISTINCT ON (uncounted_id) $1, $2, $3, ARRAY[$2], true, uncounted_id, from_at, until_at, day, hours,
            objects, user_id, project_id, location, reason, detail, held
        FROM json_populate_recordset(NULL::control.uncounted_work, $4::text::json) ORDER BY uncounted_id
        ON CONFLICT (uncounted_id) DO UPDATE SET import_id = $2, found_in = $2 || w.found_in,
            closed_at = CASE WHEN excluded.hours IS NULL THEN w.closed_at END,
            resolved_in = DEFAULT, received_at = $3, (from_at, until_at, location, reason, detail, held)
                = (excluded.from_at, excluded.until_at, excluded.location, excluded.reason, excluded.detail,
                    excluded.held)
        RETURNING closed_at IS NULL
        """;

    const string AddSettled = """
        UPDATE control.uncounted_work SET import_id = $2, found_in = $2 || found_in
        WHERE uncounted_id = ANY ($3) AND tenant = $1
        """;

    /// <summary>
    /// Closes the items whose rows now count, and those that a later version of their file no longer has. An item
    /// outside the upload's days stays open, because it may only have dropped out of a rolling export.
    /// </summary>
    static readonly string Close = $"""
        UPDATE control.uncounted_work w SET closed_at = coalesce(closed_at, now()), resolved_in = resolved_in || $2
        FROM control.imports own, control.imports i, (SELECT daterange(min(day), max(day), '[]') AS days FROM (
            SELECT day FROM control.upload_rows WHERE import_id = $2 UNION ALL SELECT day FROM control.uncounted_work
            WHERE tenant = $1 AND import_id = $2 AND is_held AND reason <> '{RowDoubt.StrayDate}') d) covered
        WHERE own.import_id = $2 AND i.import_id = w.import_id AND w.tenant = $1 AND w.is_held
            AND (w.uncounted_id = ANY ($3) OR $4 AND w.closed_at IS NULL AND $2 <> ALL (w.found_in)
                AND w.reason <> '{Conflict.Code}' AND i.source = own.source AND w.import_id <> ALL ($5)
                AND NOT lower_inf(days) AND (w.day <@ days OR w.reason = '{RowDoubt.StrayDate}'
                    AND (w.from_at::date <@ days OR w.until_at::date <@ days))
                AND {UncountedWriter.IsLaterVersion})
        """;

    /// <summary>The items whose rows this upload counts.</summary>
    public List<Guid> Released { get; } = [];

    /// <summary>It is the same whether or not the row has its own key.</summary>
    public static Guid IdOf(ReadRow row, ImportSession session) =>
        EventIdentity.OfSource(session.Source, $"held\n{session.Tenant}\n{row.OwnKey}");

    public static async Task<Dictionary<Guid, HeldItem>> FindAsync(
        NpgsqlDataSource database,
        ImportSession session,
        ReadRow[] rows,
        CancellationToken cancellationToken
    )
    {
        var ids = Array.ConvertAll(rows, row => IdOf(row, session));
        var select = database.Command(Select, session.Tenant, ids, session.Upload!.Request.Replaces);
        return (await select.ToListAsync<HeldItem>(cancellationToken)).ToDictionary(item => item.Id);
    }

    /// <summary>Stores the held rows of a chunk.</summary>
    public async Task SaveAsync(ImportSession session, ReadRow[] rows, CancellationToken cancellationToken)
    {
        Released.AddRange(rows.Where(row => row.Counts && row.Has(RowFacts.HasItem)).Select(row => IdOf(row, session)));
        Guid[] settled = [.. rows.Where(row => row.Has(RowFacts.Settled)).Select(row => IdOf(row, session))];
        if (settled.Length > 0)
            await database.Command(AddSettled, session.Tenant, upload.Id, settled).RunAsync(cancellationToken);
        if (rows.Where(row => row.HeldFor is not null).ToList() is not [_, ..] held)
            return;
        await upload.AddPeopleAsync(held.ConvertAll(row => (row.Work!.UserId, Meant(row))), cancellationToken);
        var erasures = await upload.FindErasuresAsync(held.Select(row => row.Work!.UserId), cancellationToken);
        var items =
            from row in held
            where !erasures[row.Work!.UserId].Any(e => e.Covers(row.Time.End))
            let stated = UploadRow.Of(row, session)
            let times = TimesOf(row)
            select new
            {
                UncountedId = IdOf(row, session),
                FromAt = Upload.Clamp(times.Min()),
                UntilAt = Upload.Clamp(times.Max()),
                stated.Day,
                stated.Hours,
                stated.Objects,
                stated.UserId,
                stated.ProjectId,
                stated.Location,
                Reason = row.HeldFor!.Code,
                Detail = UncountedWriter.KeepsDetails(privacy) ? row.HeldFor.Detail.Replace('\0', ' ') : null,
                // The rules that remove fields apply to events, so they would miss these values here.
                Held = privacy.RemoveFields is [] || row.Work is { Id: null, TaskId: null, AnnotationType: null }
                    ? HeldRow.Write(row, session)
                    : null,
            };
        await InsertAsync(session, items, cancellationToken);
    }

    /// <summary>The timesheet that lacks a stray row is probably that of its neighbors.</summary>
    static DateTimeOffset Meant(ReadRow row) => row.Doubts.Max(d => d.Doubt.MeantAt) ?? row.Time.Begin;

    /// <summary>The times whose timesheets lack the row. In every zone, 10:00 or 12:00 UTC is on a row's date.</summary>
    static DateTimeOffset[] TimesOf(ReadRow row)
    {
        DateTimeOffset At(int hour) =>
            new WallTime(row.Work!.End.Date, TimeSpan.FromHours(hour), TimeSpan.Zero).In(row.Zone);
        var (begin, end) = row.Time;
        DateTimeOffset[] own = row.Work!.HasOnlyDate
            ? [At(10), At(12)]
            : [begin, end > begin ? end.AddTicks(-10) : end];
        return Meant(row) == begin ? own : [.. own, Meant(row)];
    }

    /// <summary>Lists the stored rows that a producer's file lacks or marks. They count, so they have no hours.</summary>
    /// <returns>Whether there is any that a lead hasn't dismissed.</returns>
    public async Task<bool> AddStayingAsync(
        ImportSession session,
        IEnumerable<UploadRow> staying,
        CancellationToken cancellationToken
    )
    {
        var isAnyOpen = false;
        foreach (var rows in staying.Chunk(EventLimits.BatchEventsMax))
        {
            var items = rows.Select(row => new
            {
                UncountedId = EventIdentity.OfSource(session.Source, $"missing\n{session.Tenant}\n{row.RowId}"),
                FromAt = row.BeginsAt,
                UntilAt = row.BeginsAt,
                row.Day,
                row.UserId,
                row.ProjectId,
                row.Location,
                Reason = Conflict.Code,
                Detail = "A producer's key sent a later version of the file that lacks or changes this row, which still counts. "
                    + "Send the file with a lead's key and replace both imports, or dismiss this item.",
            });
            isAnyOpen |= (await InsertAsync(session, items, cancellationToken)).Contains(true);
        }
        return isAnyOpen;
    }

    Task<List<bool>> InsertAsync(
        ImportSession session,
        IEnumerable<object> items,
        CancellationToken cancellationToken
    ) =>
        database
            .Command(
                Insert,
                session.Tenant,
                upload.Id,
                session.ReceivedAt.UtcDateTime,
                JsonSerializer.Serialize(items, ApiJson.Options)
            )
            .ToListAsync<bool>(cancellationToken);

    /// <summary>Call it when all events are published.</summary>
    public Task CloseAsync(CancellationToken cancellationToken) =>
        database
            .Command(
                Close,
                upload.Request.Tenant,
                upload.Id,
                Released.ToArray(),
                upload.KeptBeside is not null,
                upload.KeptBeside ?? []
            )
            .RunAsync(cancellationToken);
}
