using Pipeline.Features.Imports.Publishing;
using Pipeline.Features.Imports.Spreadsheets;
using Pipeline.Features.Imports.Spreadsheets.Rows;
using Pipeline.Features.Imports.Uploads.Held;

namespace Pipeline.Features.Imports.Uploads.Rows;

/// <summary>Compares all rows of a table with what is stored, before any is imported. It writes nothing.</summary>
sealed class RowReview(Upload upload, NpgsqlDataSource database, UnlistedWork unlisted)
{
    static readonly string SelectCorrected =
        $"SELECT id FROM unnest($2::uuid[]) AS id WHERE {UploadSql.IsCorrected("id", "$3")}";

    /// <summary>Selects the versions that count. Those of a corrected row don't, and are selected too.</summary>
    static readonly string SelectVersions = $"""
        SELECT {UploadRow.Columns}, min(r.location) AS location, array_agg(r.import_id) AS uploads,
            bool_and(r.is_unmarked) AS is_unmarked, bool_or(r.doubts IS NOT NULL) AS has_doubts
        FROM control.upload_rows r
        WHERE r.row_id = ANY ($2) AND r.tenant = $1
            AND ({UploadSql.Counts("r")} OR r.row_id = ANY ($3) AND {UploadSql.Remains("r.import_id")})
        GROUP BY {UploadRow.Columns} ORDER BY min(r.received_at)
        """;

    /// <summary>One entry for each row with work. The zone is set if the row is stored in another.</summary>
    readonly List<(RowFacts Facts, TimeZoneInfo? Zone)> _outcomes = [];

    /// <summary>The first row with each id, and the id of its own key.</summary>
    readonly Dictionary<Guid, (RowFacts Facts, Guid OwnId)> _withIds = [];

    /// <summary>For a producer's file, the rows that conflict, and the changed ones whose stored events stay.</summary>
    readonly HashSet<Guid> _conflicting = [],
        _staying = [];
    bool _holdsAllNew;
    int _applied;

    /// <summary>The doubtful rows that count because they are stored. A replacement imports them again.</summary>
    public Dictionary<Guid, RowFacts> Passed { get; } = [];

    /// <summary>The first row that would be held, or null.</summary>
    public ReadRow? FirstHeld { get; private set; }

    /// <param name="rows">The next rows with work.</param>
    public async Task AddAsync(ImportSession session, ReadRow[] rows, CancellationToken cancellationToken)
    {
        Guid IdOf(ReadRow row) => UploadRow.IdOf(row, session);
        // 1. Look the rows up. A row that was once kept beside another with its id stays under its own key.
        var own = Array.ConvertAll(rows, row => row.Work!.Id is null ? null : row.With(RowFacts.OwnKey));
        Guid[] ids = [.. rows.Concat(own.OfType<ReadRow>()).Select(IdOf)];
        var corrected = await database
            .Command(SelectCorrected, session.Tenant, ids, upload.Request.Replaces)
            .ToListAsync<Guid>(cancellationToken);
        var select = database.Command(SelectVersions, session.Tenant, ids, corrected.ToArray());
        var versions = (await select.ToListAsync<UploadRow>(cancellationToken)).ToLookup(row => row.RowId);
        var items = await HeldRows.FindAsync(database, session, rows, cancellationToken);
        rows = [.. rows.Select((row, i) => own[i] is { } kept && versions.Contains(IdOf(kept)) ? kept : row)];

        // 2. Rows without a record may be stored all the same, such as those from before a restore.
        var probes = rows.Where(row => !versions.Contains(IdOf(row)))
            .Select(row => (Row: row, Ids: row.ProbeIds(session.Source)))
            .ToList();
        var events = await new StoredEventIds(database).FindAsync(
            session.Tenant,
            [.. probes.SelectMany(probe => probe.Ids)],
            cancellationToken
        );
        upload.RemoveFreed(events);
        var isChanged = await unlisted.CompareAsync(
            session,
            [.. probes.Where(probe => probe.Ids.Any(events.Contains)).Select(probe => probe.Row)],
            cancellationToken
        );

        // 3. Decide.
        foreach (var (i, row) in rows.Index())
        {
            var id = IdOf(row);
            var found = new StoredRow(
                [.. versions[id]],
                corrected.Contains(id),
                isChanged.TryGetValue(row.Key, out var differs) ? differs : null,
                items.Count == 0 ? null : items.GetValueOrDefault(HeldRows.IdOf(row, session))
            );
            var zone = FindStoredZone(session, row, found);
            var ownId = own[i] is { } kept ? IdOf(kept) : id;
            var facts = _withIds.TryGetValue(ids[i], out var first)
                ? Repeat(first.Facts, isSame: first.OwnId == ownId)
                : row.Facts | Decide(session, zone is null ? row : row.In(zone), found, ownId);
            if (own[i] is not null)
                _withIds.TryAdd(ids[i], (facts, ownId));
            if (FirstHeld is null && row.Doubts is not [] && row.With(facts).HeldFor is not null)
                FirstHeld = row;
            _outcomes.Add((facts | (found.Item is null ? 0 : RowFacts.HasItem), zone));
        }
    }

    /// <param name="Versions">Oldest first.</param>
    /// <param name="DiffersFromUnlisted">Null unless the row's events are stored without a record.</param>
    sealed record StoredRow(UploadRow[] Versions, bool IsCorrected, bool? DiffersFromUnlisted, HeldItem? Item);

    /// <summary>
    /// A stored row stays in its zone unless the request has one, so that a new zone of the team changes nothing.
    /// </summary>
    TimeZoneInfo? FindStoredZone(ImportSession session, ReadRow row, StoredRow stored)
    {
        if (stored.DiffersFromUnlisted == false)
            return UnlistedWork.ZoneOf(row);
        return
            row.Plan!.Mapping.ZoneSource != ZoneSource.Request
            && stored.Versions.FirstOrDefault(v => v.Uploads.Except(upload.Request.Replaces).Any()) is { } first
            && first.TimeZone != row.Zone.Id
            && ZoneNames.TryFind(first.TimeZone, out var zone)
            && UploadRow.Of(row.In(zone), session).Digest == first.Digest
            ? zone
            : null;
    }

    /// <summary>A further row with the same id may have a new status, but must not add work.</summary>
    static RowFacts Repeat(RowFacts first, bool isSame) =>
        first.HasFlag(RowFacts.OwnKey) && !isSame ? RowFacts.Repeated
        : first.HasFlag(RowFacts.Stored) ? first | RowFacts.Frozen
        : first & ~RowFacts.Settled;

    RowFacts Decide(ImportSession session, ReadRow read, StoredRow stored, Guid ownId)
    {
        var (row, earlier, comparison) = (UploadRow.Of(read, session), stored.Versions, upload.Comparison);
        var isUnlisted = stored.DiffersFromUnlisted is not null || earlier.Any(v => v.IsUnlisted);
        var isReplaced = !isUnlisted && !earlier.SelectMany(v => v.Uploads).Except(upload.Request.Replaces).Any();
        var differs = stored.DiffersFromUnlisted == true || row.Changes(earlier);
        if (stored.IsCorrected && (!differs || isReplaced || read.Work!.Id is null))
            return Known(RowFacts.Corrected);
        var isKnown = isUnlisted || earlier.Length > 0;
        var passed =
            upload.Request.Passed.GetValueOrDefault(row.RowId) | upload.Request.Passed.GetValueOrDefault(ownId);
        var item = (!isKnown || differs) && passed == RowFacts.None ? stored.Item : null;
        if (item is { IsConflict: false })
            if (item.Settles(read))
                return Known(RowFacts.Settled);
            else if (item.IsOpen && read.Doubts is not [])
                return Known(RowFacts.None);
        // A producer's conflict stays as the lead left it. A lead who sends the file is asked instead.
        var waiting =
            item is not { IsConflict: true } || !upload.Request.IsReportWithheld ? RowFacts.None
            : item.IsDismissed ? RowFacts.Settled
            : item.IsOpen ? RowFacts.Conflicting
            : RowFacts.None;

        var isNewlyMarked = read.IsMarked && earlier.Length > 0 && earlier.All(v => v.IsUnmarked);
        var hasOwnKey = differs && !isReplaced && read.Work!.Id is not null;
        row = row with
        {
            RowId = hasOwnKey ? ownId : row.RowId,
            IsChanged = differs || isNewlyMarked,
            IsUnlisted = isUnlisted,
        };
        comparison.Add(row, earlier);
        if (hasOwnKey)
            return RowFacts.OwnKey | waiting | passed;
        if (row.IsChanged && upload.Request.IsReportWithheld)
            _staying.Add(row.RowId);
        var facts = isReplaced ? waiting : RowFacts.Stored;
        facts |= isUnlisted ? RowFacts.Unlisted : 0;
        facts |= !isReplaced && (isUnlisted || differs) ? RowFacts.Frozen : 0;
        if (read.Doubts is [] || (isReplaced && row.IsChanged))
            return facts;
        if (!isKnown)
            return facts | passed;
        var listsDoubts = isNewlyMarked || isUnlisted || earlier.Any(v => v.HasDoubts);
        return facts | (Passed[row.RowId] = RowFacts.Passed | (listsDoubts ? RowFacts.ListsDoubts : 0));

        RowFacts Known(RowFacts known)
        {
            comparison.AddKnown(row, known == RowFacts.Corrected ? earlier : []);
            return known;
        }
    }

    /// <summary>Call it after the last row.</summary>
    /// <returns>Null, or why nothing may be imported.</returns>
    public async Task<Problem?> CompleteAsync(
        ImportSession session,
        TablePlan plan,
        CancellationToken cancellationToken
    )
    {
        var comparison = upload.Comparison;
        await unlisted.AddConflictsAsync(session, plan, cancellationToken);
        await comparison.CompareTableAsync(session, cancellationToken);
        if (upload.Request.IsReportWithheld)
        {
            await HoldConflictsAsync(session, cancellationToken);
            return null;
        }
        if (comparison.IsPartial)
            return new(
                413,
                "too_many_rows",
                $"Over {RowComparison.RowsMax} rows differ from earlier imports of the same days, which is too many "
                    + "to compare. Replace those imports, or split the file by month."
            );
        return comparison.Ask() is { } question && session.Ask(question, 409) is { } problem
            ? problem with
            {
                Extensions = [.. problem.Extensions, ("changes", comparison.Changes!)],
            }
            : null;
    }

    /// <summary>A producer can't be asked, so every row that could add to a conflicting one waits for a lead.</summary>
    async Task HoldConflictsAsync(ImportSession session, CancellationToken cancellationToken)
    {
        var comparison = upload.Comparison;
        var open = comparison.Conflicts.Open.ToLookup(
            c => c.Cause == ConflictCause.MissingRows || _staying.Contains(c.Row.RowId),
            c => c.Row
        );
        HashSet<(string, DateOnly)> days = [.. open[false].Select(row => (row.UserId, row.Day))];
        var sameDay = comparison.Pool.New.Where(row => days.Contains((row.UserId, row.Day)));
        _conflicting.UnionWith(open[false].Concat(sameDay).Select(row => row.RowId));
        // A new row may be a missing one with another day or person.
        _holdsAllNew =
            await upload.Held.AddStayingAsync(session, open[true], cancellationToken) || comparison.IsPartial;
    }

    /// <summary>Call it for each row with work, in the order of the review.</summary>
    public ReadRow Apply(ReadRow row, ImportSession session)
    {
        var (facts, zone) = _outcomes[_applied++];
        row = (zone is null ? row : row.In(zone)).With(facts);
        var isConflicting =
            (_holdsAllNew && !row.Has(RowFacts.Stored))
            || (_conflicting.Count > 0 && _conflicting.Contains(UploadRow.IdOf(row, session)));
        return isConflicting ? row.With(RowFacts.Conflicting) : row;
    }
}
