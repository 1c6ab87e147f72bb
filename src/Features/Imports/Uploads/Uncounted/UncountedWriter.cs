using Pipeline.Features.Imports.Accounting;
using Pipeline.Features.People.Names;
using Pipeline.Hosting.Privacy;

namespace Pipeline.Features.Imports.Uploads.Uncounted;

/// <summary>Stores the uncounted work of an upload, and closes what the upload has fixed.</summary>
sealed class UncountedWriter(NpgsqlDataSource database, PrivacyOptions privacy)
{
    /// <summary>
    /// Inserts or updates the items. A dismissed item stays closed unless all its uploads were undone. Rows are
    /// inserted in sorted order to avoid deadlocks.
    /// </summary>
    static readonly string Insert = $"""
        INSERT INTO control.uncounted_work AS w (tenant, import_id, received_at, found_in, uncounted_id, from_at,
            until_at, day, hours, objects, user_id, project_id, location, reason, detail)
        SELECT $1, $2, $3, ARRAY[$2], uncounted_id, from_at, until_at, day, hours, objects, user_id, project_id,
            location, reason, detail
        FROM json_populate_recordset(NULL::control.uncounted_work, $4::text::json) ORDER BY uncounted_id
        ON CONFLICT (uncounted_id) DO UPDATE SET import_id = $2, found_in = $2 || w.found_in,
            location = excluded.location, closed_at = CASE WHEN cardinality(w.resolved_in) > 0 OR w.found_in && $5
                OR EXISTS (SELECT FROM unnest(w.found_in) AS id WHERE {UploadSql.Remains("id")}) THEN w.closed_at END
        """;

    /// <summary>
    /// Closes the items that the upload's rows fix. A row fixes an item if it is newer and matches the item's person,
    /// day and project, as far as those are known. If the person or the day is unknown, the row must also have the same
    /// row number in a later version of the same file. Only a later version may have different hours. One row fixes one
    /// item. No row fixes a possible correction, because the earlier version still counts.
    /// </summary>
    static readonly string CloseFixed = $"""
        UPDATE control.uncounted_work SET closed_at = coalesce(closed_at, now()), resolved_in = resolved_in || $2
        WHERE uncounted_id IN (SELECT uncounted_id FROM (
            SELECT w.uncounted_id, count(*) AS fixes,
                row_number() OVER (PARTITION BY min(r.row_id::text) ORDER BY w.closed_at, w.location) AS number
            FROM control.uncounted_work w JOIN control.imports i ON i.import_id = w.import_id AND i.source = $3
            JOIN control.upload_rows r ON r.import_id = $2 AND {"{0}"}
                AND (r.user_id = w.user_id AND r.day = w.day AND r.project_id = w.project_id) IS NOT FALSE
            WHERE w.tenant = $1 AND $2 <> ALL (w.found_in) AND (w.closed_at IS NULL OR cardinality(w.resolved_in) > 0)
                AND {UploadSql.Remains("w.import_id")} AND NOT EXISTS (SELECT FROM control.upload_rows o
                    WHERE o.row_id = r.row_id AND o.tenant = $1
                        AND (o.import_id = ANY (w.found_in) OR o.received_at <= w.received_at))
                AND NOT r.is_unlisted AND NOT w.is_held AND w.reason <> '{Held.HeldRows.Conflict.Code}'
            GROUP BY w.uncounted_id
        ) matched WHERE number <= fixes)
        """;

    /// <summary>
    /// An SQL condition: the upload is a later version of the item's upload, because it contains most of its rows.
    /// </summary>
    public const string IsLaterVersion = """
        w.import_id IN (SELECT o.import_id FROM control.upload_rows n JOIN control.upload_rows o USING (row_id, tenant)
            WHERE n.import_id = $2 GROUP BY 1
            HAVING count(*) * 2 > (SELECT count(*) FROM control.upload_rows WHERE import_id = o.import_id))
        """;

    /// <summary>Closes the item of a row whose correction was undone, if the upload imports that row again.</summary>
    const string CloseRestored = $"""
        UPDATE control.uncounted_work SET closed_at = coalesce(closed_at, now()), resolved_in = resolved_in || $1
        WHERE uncounted_id IN (SELECT {UncountedStore.IdOfRow} FROM control.upload_rows WHERE import_id = $1
            AND row_id IN (SELECT original FROM control.imports))
        """;

    /// <summary>Closes the items that the replaced entries resolved, because the file's rows take their place.</summary>
    const string CloseReplaced = """
        UPDATE control.uncounted_work SET closed_at = coalesce(closed_at, now()), resolved_in = resolved_in || $2
        WHERE tenant = $1 AND $2 <> ALL (found_in) AND resolved_in && ARRAY(
            SELECT import_id FROM control.imports WHERE import_id = ANY ($3) AND reason IS NOT NULL)
        """;

    /// <summary>
    /// The alternative join conditions for <see cref="CloseFixed"/>. Each runs as a separate query, because with OR,
    /// PostgreSQL would compare every item with every row.
    /// </summary>
    static readonly string[] Matches =
    [
        $"""
            r.user_id = w.user_id AND r.day = w.day AND (w.hours IS NULL OR {IsLaterVersion}
                OR abs(extract(epoch FROM r.ends_at - r.begins_at) / 3600 - w.hours) < 0.01)
            """,
        $"""
            r.location = w.location AND (w.user_id IS NULL OR w.day IS NULL)
                AND r.ends_at >= w.from_at - interval '7 days' AND r.begins_at <= w.until_at + interval '7 days'
                AND {IsLaterVersion}
            """,
    ];

    /// <summary>
    /// Links the upload to existing items for work that it repeats. Stored events aren't checked again, so an upload
    /// that repeats an overlap doesn't report it itself.
    /// </summary>
    static readonly string AddRepeated = $"""
        UPDATE control.uncounted_work w SET found_in = found_in || $2 FROM control.imports own, control.imports i
        WHERE own.import_id = $2 AND i.import_id = w.import_id AND i.source = own.source AND w.tenant = $1
            AND w.reason = ANY ($3) AND $2 <> ALL (w.found_in) AND w.user_id = ANY (own.user_ids)
            AND w.from_at BETWEEN own.first_at AND own.last_at AND {UploadSql.Remains("w.import_id")}
        """;

    static readonly string[] ReasonsOfStoredWork = [LeftOutReason.Overlap.Code];

    /// <summary>
    /// Whether details are stored. A detail may quote any cell, so it could bypass the privacy rules.
    /// </summary>
    public static bool KeepsDetails(PrivacyOptions rules) =>
        !rules.HasPseudonyms && rules is { RemoveFields: [], RemovePatterns: [] };

    public async Task SaveAsync(ImportSession session, CancellationToken cancellationToken)
    {
        var upload = session.Upload!;
        if (session.Uncounted is { Count: > 0 } items)
            await InsertAsync(session, items, cancellationToken);
        await database.Command(CloseRestored, upload.Id).RunAsync(cancellationToken);
        await upload.Held.CloseAsync(cancellationToken);
        if (upload.KeptBeside is not null && upload.Request.Replaces is not [])
            await database
                .Command(CloseReplaced, session.Tenant, upload.Id, upload.Request.Replaces)
                .RunAsync(cancellationToken);
        if (upload.Rows.Zone is not null)
            foreach (var match in Matches)
                await database
                    .Command(
                        CloseFixed.Replace("{0}", match, StringComparison.Ordinal),
                        session.Tenant,
                        upload.Id,
                        session.Source
                    )
                    .RunAsync(cancellationToken);
        else if (session.AlreadyKnown > 0)
            await database
                .Command(AddRepeated, session.Tenant, upload.Id, ReasonsOfStoredWork)
                .RunAsync(cancellationToken);
    }

    async Task InsertAsync(
        ImportSession session,
        IReadOnlyList<UncountedWork> items,
        CancellationToken cancellationToken
    )
    {
        var upload = session.Upload!;
        // Treat an impossible date as unknown, because it doesn't show which timesheet lacks the work.
        items =
        [
            .. items.Select(w =>
                w.At > session.ReceivedAt.AddDays(1) || w.At < Metrics.TimeLimits.Beginning ? w with { At = null } : w
            ),
        ];
        var (first, last) = upload.Span
            ?? (
                Upload.Clamp(items.Min(w => w.At) ?? session.ReceivedAt),
                Upload.Clamp(items.Max(w => w.At) ?? session.ReceivedAt)
            );
        // Identify the file by its first day, which stays the same when rows are appended.
        var fileKey = upload.Span is null ? upload.Request.File : $"{first:yyyy-MM-dd}";
        List<(string UserId, DateTimeOffset At)> people =
        [
            .. items.Where(w => w.UserId is not null).Select(w => (w.UserId!, w.At ?? first)),
        ];
        await upload.AddPeopleAsync(people, cancellationToken);
        var erasures = await upload.FindErasuresAsync(people.Select(p => p.UserId), cancellationToken);
        var rows =
            from same in items.GroupBy(KeyOf)
            from numbered in same.Index()
            let w = numbered.Item
            let isNamed = w.UserId is not null && !erasures[w.UserId].Any(e => e.Covers(w.At ?? first))
            select new
            {
                UncountedId = EventIdentity.OfSource(session.Source, $"{same.Key}\n{numbered.Index}"),
                FromAt = Upload.Clamp(w.At ?? first),
                UntilAt = Upload.Clamp(w.At ?? last),
                Day = DayOf(w),
                w.Hours,
                w.Objects,
                UserId = isNamed ? upload.StoredId(w.UserId!) : null,
                ProjectId = w.ProjectId is null ? null : IdText.Normal(w.ProjectId),
                Location = DisplayName.Clean(w.Where),
                w.Reason,
                // Store no detail for a row without a person, because an erasure couldn't find it.
                Detail = isNamed && KeepsDetails(privacy) ? w.Detail.Replace('\0', ' ') : null,
            };
        await database
            .Command(
                Insert,
                session.Tenant,
                upload.Id,
                session.ReceivedAt.UtcDateTime,
                JsonSerializer.Serialize(rows, ApiJson.Options),
                upload.Request.Replaces
            )
            .RunAsync(cancellationToken);

        DateOnly? DayOf(UncountedWork w) =>
            w.At is { } at
                ? DateOnly.FromDateTime(TimeZoneInfo.ConvertTime(at, upload.Rows.ZoneAt(w.Where)).DateTime)
                : null;

        string KeyOf(UncountedWork w) =>
            string.Join(
                '\n',
                session.Tenant,
                w.Reason,
                upload.StoredId(w.UserId ?? ""),
                w.ProjectId,
                DayOf(w)?.DayNumber,
                w.Hours,
                w.Objects,
                w.Digest,
                w.At is null ? $"{fileKey}\n{w.Detail}" : ""
            );
    }
}
