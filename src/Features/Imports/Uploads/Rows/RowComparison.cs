using Pipeline.Features.Imports.Accounting;
using Pipeline.Features.Imports.Uploads.Entries;
using Pipeline.Features.Imports.Uploads.Uncounted;

namespace Pipeline.Features.Imports.Uploads.Rows;

/// <summary>Finds a file's new, changed and missing rows, and the uploads that it should replace.</summary>
sealed class RowComparison(Upload upload, NpgsqlDataSource database)
{
    /// <summary>In a larger file, only rows with the same id are compared.</summary>
    public const int RowsMax = 200_000;

    /// <summary>The maximum number of rows that the report lists for each kind of change.</summary>
    const int ShownMax = 1000;

    /// <summary>
    /// Selects the uploads that cover the same time or have the same totals, and the manual entries for rows that the
    /// file no longer has.
    /// </summary>
    static readonly string SelectNeighbors = $"""
        SELECT import_id,
            coalesce(file = @file AND first_at <= @last AND last_at >= @first, false) AS has_same_name, r.*,
            (SELECT o.row_id FROM control.uncounted_work w JOIN control.upload_rows o ON {MissingTimeSql.IsRowOfItem}
                WHERE w.uncounted_id = i.original LIMIT 1) AS supplied_row
        FROM control.imports i CROSS JOIN LATERAL (
            SELECT count(*)::int AS rows, max(day) AS last_day FROM control.upload_rows WHERE import_id = i.import_id) r
        WHERE tenant = @tenant AND (source = @source OR original IS NOT NULL AND original <> ALL (@rowIds))
            AND (first_at <= @last + interval '1 day' AND last_at >= @first - interval '1 day'
                OR import_id = ANY (@matched)
                OR @areDistinctive AND abs((totals->>'hours')::float8 - @hours) < 0.001
                    AND (totals->>'objects')::bigint = @objects)
            AND import_id IS DISTINCT FROM @importId AND {UploadSql.Remains("i.import_id")}
        """;

    /// <summary>
    /// Selects the rows that the given uploads have and the file lacks, each with all uploads that contain it.
    /// </summary>
    static readonly string SelectLacking = $"""
        SELECT r.* FROM (
            SELECT row_id FROM control.upload_rows WHERE import_id = ANY ($2) EXCEPT SELECT unnest($3::uuid[])
        ) lacking CROSS JOIN LATERAL (
            SELECT {UploadRow.Columns}, r.location, array_agg(r.import_id) OVER () AS uploads
            FROM control.upload_rows r WHERE r.row_id = lacking.row_id AND r.tenant = $1 AND {UploadSql.Counts("r")}
            ORDER BY r.received_at LIMIT 1
        ) r
        ORDER BY r.day, r.user_id, r.location = '{EntryWriter.Location}', r.begins_at
        """;

    readonly HashSet<Guid> _rowIds = [],
        _withChangedIds = [],
        _withPairs = [],
        _outdated = [],
        _corrected = [];
    readonly HashSet<string> _people = [];

    /// <summary>For each upload, the number of its rows that the file has, changed or not.</summary>
    readonly Dictionary<Guid, int> _matched = [];
    readonly Dictionary<(string UserId, DateOnly Day), List<UploadRow>> _added = [];

    /// <summary>
    /// The rows that have hours now but had none before, by their earlier ids. A manual entry may have supplied the
    /// same hours in the meantime.
    /// </summary>
    readonly Dictionary<Guid, UploadRow> _filledIn = [];
    readonly List<RowChange> _changes = [];
    (DateTime First, DateTime Last) _span = (DateTime.MaxValue, DateTime.MinValue);
    (int First, int Last) _days = (int.MaxValue, 0);
    int _new,
        _unchanged,
        _changed;

    public ChangeWarnings Warnings { get; } = new(upload.Request);

    /// <summary>Lists possible corrections for a lead. Null if the sender may see the warnings.</summary>
    public PossibleCorrections? Corrections { get; } = upload.Request.IsReportWithheld ? new(database) : null;

    Guid[] Replaces => upload.Request.Replaces;

    bool IsPartial => _rowIds.Count > RowsMax;

    /// <summary>Records a row of the file that is left out because a manual entry has corrected it.</summary>
    public void AddCorrected(Guid rowId) => _rowIds.Add(rowId);

    /// <param name="earlier">The row's versions in other uploads, oldest first.</param>
    /// <returns>False if the row already occurred in this file.</returns>
    public bool Add(UploadRow row, UploadRow[] earlier)
    {
        if (IsPartial ? _rowIds.Contains(row.RowId) : !_rowIds.Add(row.RowId))
            return false;
        _span = (
            row.BeginsAt < _span.First ? row.BeginsAt : _span.First,
            row.EndsAt > _span.Last ? row.EndsAt : _span.Last
        );
        _days = (Math.Min(_days.First, row.Day.DayNumber), Math.Max(_days.Last, row.Day.DayNumber));
        _people.Add(row.UserId);
        Guid[] uploads = [.. earlier.SelectMany(version => version.Uploads)];
        // Count a match only if the dates are close. Ids may restart in each week's or month's file, which doesn't make
        // it a version of the previous file.
        foreach (var version in earlier.Where(v => Math.Abs(v.Day.DayNumber - row.Day.DayNumber) < 7))
            CountMatch(version.Uploads);
        if (row.IsChanged)
            AddChange(row, earlier.FirstOrDefault(v => v.Digest != row.Digest), uploads, isAdded: false);
        else if (row.IsUnlisted || earlier.Length > 0)
            _unchanged++;
        else
        {
            _new++;
            if (!IsPartial && !_added.TryAdd((row.UserId, row.Day), [row]))
                _added[(row.UserId, row.Day)].Add(row);
        }
        return true;
    }

    /// <summary>Records a changed row with a new key, which is left out in favor of its earlier versions.</summary>
    public void AddLeftOut(UploadRow row, UploadRow[] earlier)
    {
        Add(row with { IsChanged = true, IsLeftOut = true }, earlier);
        _corrected.UnionWith(earlier.Select(old => old.RowId));
    }

    void CountMatch(Guid[] uploads)
    {
        foreach (var id in uploads)
            _matched[id] = _matched.GetValueOrDefault(id) + 1;
    }

    void AddChange(UploadRow row, UploadRow? before, Guid[] uploads, bool isAdded)
    {
        if (_changed++ < ShownMax)
            _changes.Add(RowChange.Of("changed", row, before, isAdded));
        if (before is { Hours: 0 } && row.Hours > 0 && !IsPartial)
            _filledIn[before.RowId] = row;
        // Undoing an upload doesn't take back what an earlier release stored.
        var isUnlisted = row.IsUnlisted || before?.IsUnlisted == true;
        if (!isUnlisted)
            (isAdded ? _withPairs : _withChangedIds).UnionWith(uploads);
        if (isUnlisted || uploads.Except(Replaces).Any())
            Warnings.Add(row, before, isAdded, isUnlisted);
        Warnings.CheckHolders(row with { Uploads = uploads, IsUnlisted = isUnlisted });
    }

    /// <summary>Call it after the last row. It adds its warnings to the session.</summary>
    /// <returns>Null for a manual entry.</returns>
    public async Task<ImportChanges?> CompleteAsync(ImportSession session, CancellationToken cancellationToken)
    {
        if (upload.Request.Reason is not null)
            return null;
        var account = session.Account.Reconcile();
        var neighbors = await FindNeighborsAsync(account.Counted, cancellationToken);
        var lacking = 0;
        if (upload.Rows.Zone is not null)
            lacking = await MatchAsync(session, neighbors, cancellationToken);
        else
        {
            _new = account.Counted.Rows;
            _unchanged = account.LeftOut.Where(w => w.Reason == LeftOutReason.AlreadyImported.Code).Sum(w => w.Rows);
            // The same file name isn't enough. The exports of different projects may have the same name, but they share
            // no events.
            _outdated.UnionWith(neighbors.Keys.Where(id => neighbors[id].HasSameName && session.AlreadyKnown > 0));
            if (_unchanged > 0 && Replaces.Length + _outdated.Count > 0)
                session.Warn(
                    "shared_work_kept",
                    "Work that an earlier import also has keeps its person, project and time, even if this file "
                        + "replaces that import. To change them, undo the import first, and then send the file."
                );
        }
        var (replaced, missing) = await FindMissingAsync(cancellationToken);
        if (_changes.Count > 0)
            _changes.AddRange(
                _added
                    .Values.SelectMany(rows => rows)
                    .Take(ShownMax)
                    .Select(row => RowChange.Of("new", row, null, isAdded: true))
            );
        Warnings.Report(
            session,
            Math.Max(missing, lacking),
            isPartial: (IsPartial && neighbors.Count + Replaces.Length > 0) || upload.Request.Freed.IsPartial
        );
        return new(
            _new,
            _unchanged,
            _changed,
            missing,
            Replaces is [] ? null : upload.LostEvents.Count,
            await new UploadStore(database).FindAsync(session.Tenant, replaced, cancellationToken),
            _changes
        );
    }

    /// <summary>
    /// Finds the uploads to replace and counts their missing rows. A row is removed only if all uploads that contain it
    /// are undone, so a proposed set of uploads is extended until it includes them all.
    /// </summary>
    async Task<(Guid[] Replaced, int Missing)> FindMissingAsync(CancellationToken cancellationToken)
    {
        for (var shown = _changes.Count; ; _changes.RemoveRange(shown, _changes.Count - shown))
        {
            var replaced = Replaces is [] ? [.. _outdated] : Replaces;
            var missing = 0;
            await foreach (var row in LackingAsync(replaced, cancellationToken))
            {
                Warnings.CheckHolders(row);
                _outdated.UnionWith(row.Uploads);
                if (!_corrected.Contains(row.RowId) && row.Uploads.Any(replaced.Contains) && missing++ < ShownMax)
                    _changes.Add(RowChange.Of("missing", null, row, isAdded: false));
            }
            if (Replaces is not [] || _outdated.Count == replaced.Length)
                return (replaced, missing);
        }
    }

    async Task<Dictionary<Guid, NeighborUpload>> FindNeighborsAsync(
        WorkAmount counted,
        CancellationToken cancellationToken
    )
    {
        if ((_people.Count > 0 ? _span : upload.Span) is not var (first, last))
            return [];
        var request = upload.Request;
        var select = database.NamedCommand(
            SelectNeighbors,
            new
            {
                request.Tenant,
                request.Source,
                first,
                last,
                importId = upload.Id,
                request.File,
                rowIds = _rowIds.ToArray(),
                matched = _matched.Keys.ToArray(),
                areDistinctive = UploadRow.AreDistinctive(_added.Values.SelectMany(rows => rows)),
                counted.Hours,
                counted.Objects,
            }
        );
        return (await select.ToListAsync<NeighborUpload>(cancellationToken)).ToDictionary(n => n.ImportId);
    }

    /// <summary>
    /// Pairs new rows with the earlier rows that they may correct, and finds earlier versions of the file.
    /// </summary>
    /// <returns>The largest number of rows that one of these versions has and the file lacks.</returns>
    async Task<int> MatchAsync(
        ImportSession session,
        Dictionary<Guid, NeighborUpload> neighbors,
        CancellationToken cancellationToken
    )
    {
        var added = _added.Values.SelectMany(rows => rows).ToLookup(row => row.Location);
        await foreach (var old in LackingAsync([.. neighbors.Keys, .. Replaces], cancellationToken))
        {
            if (
                _corrected.Contains(old.RowId) || TryPair(old, neighbors.GetValueOrDefault(old.Uploads[0])?.SuppliedRow)
            )
                continue;
            var day = old.Day.DayNumber;
            foreach (var neighbor in old.Uploads.Select(neighbors.GetValueOrDefault).OfType<NeighborUpload>())
            {
                if (added[old.Location].FirstOrDefault(row => row.MayMove(old)) is { } moved)
                    neighbor.Moved.Add((moved, moved.ProjectId != old.ProjectId));
                if (
                    day < _days.First
                    && neighbor.LastDay?.DayNumber < _days.Last
                    && !added[old.Location].Any(row => row.UserId == old.UserId)
                )
                    neighbor.IsRolling = true;
                else
                {
                    neighbor.Lacking++;
                    neighbor.Edited += added[old.Location]
                        .Any(row => (row.Hours, row.Objects) == (old.Hours, old.Objects))
                        ? 1
                        : 0;
                    neighbor.Covered += _people.Contains(old.UserId) && day >= _days.First && day <= _days.Last ? 1 : 0;
                }
            }
        }
        bool HasChanges(NeighborUpload n) => _withPairs.Contains(n.ImportId) || _withChangedIds.Contains(n.ImportId);
        var versions = neighbors
            .Values.Where(n => n.IsEarlierVersion(_matched.GetValueOrDefault(n.ImportId), HasChanges(n)))
            .ToList();
        Corrections?.ListPairs(session, [.. versions.Select(n => n.ImportId)]);
        _outdated.UnionWith(
            from n in versions
            where !n.IsRolling && (n.Lacking > 0 || HasChanges(n))
            select n.ImportId
        );
        if (_outdated.Overlaps(_withChangedIds))
            _outdated.UnionWith(_withChangedIds);
        Guid[] originals = [.. neighbors.Keys.Where(id => Replaces is [] && neighbors[id].IsMoved).Except(_outdated)];
        Warnings.HasMovedRows = originals.Length > 0;
        // Propose a replacement only if there is one candidate. Of several, one may be a colleague's sheet.
        if (originals is [var original] && _outdated.Count == 0)
            _outdated.Add(original);
        return versions.Max(n => (int?)n.Lacking) ?? 0;
    }

    bool TryPair(UploadRow old, Guid? suppliedRow)
    {
        if ((suppliedRow is { } id ? TakeFilledIn(old, id) : TakeAdded(old)) is not { } row)
            return false;
        AddChange(row, old, old.Uploads, isAdded: true);
        Corrections?.AddPair(row, old);
        CountMatch(old.Uploads);
        _corrected.Add(old.RowId);
        return true;
    }

    /// <summary>Finds the file's row that now has the hours that a manual entry supplied.</summary>
    UploadRow? TakeFilledIn(UploadRow entry, Guid suppliedRow)
    {
        if (_filledIn.Remove(suppliedRow, out var row))
            return row;
        // The row is new if its earlier import was undone.
        if (_rowIds.Contains(suppliedRow))
            return TakeAdded(entry, added => added.RowId == suppliedRow && added.Hours > 0);
        // Another edit has changed the row's key since the entry was made.
        var (key, _) = _filledIn.FirstOrDefault(f =>
            (f.Value.UserId, f.Value.ProjectId, f.Value.Day) == (entry.UserId, entry.ProjectId, entry.Day)
        );
        return _filledIn.Remove(key, out row) ? row : TakeAdded(entry);
    }

    UploadRow? TakeAdded(UploadRow old, Predicate<UploadRow>? matches = null)
    {
        if (
            !_added.TryGetValue((old.UserId, old.Day), out var rows)
            || rows.Find(matches ?? (r => r.MayCorrect(old))) is not { } row
        )
            return null;
        rows.Remove(row);
        _new--;
        return row;
    }

    IAsyncEnumerable<UploadRow> LackingAsync(Guid[] uploads, CancellationToken cancellationToken) =>
        uploads is [] || IsPartial
            ? AsyncEnumerable.Empty<UploadRow>()
            : database
                .Command(SelectLacking, upload.Request.Tenant, uploads, _rowIds.ToArray())
                .StreamAsync<UploadRow>(cancellationToken);
}
