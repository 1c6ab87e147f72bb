using Pipeline.Features.Imports.Accounting;
using Pipeline.Features.Imports.Uploads.Entries;

namespace Pipeline.Features.Imports.Uploads.Rows;

/// <summary>Finds a file's new, changed and missing rows, and the uploads that it should replace.</summary>
sealed class RowComparison(Upload upload, NpgsqlDataSource database)
{
    /// <summary>The maximum number of new rows, and of conflicts, that can be compared.</summary>
    public const int RowsMax = 200_000;

    /// <summary>The maximum number of rows that the report lists for each kind of change.</summary>
    const int ShownMax = 1000;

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
        _withoutHours = [],
        _withPairs = [],
        _withChangedIds = [],
        _outdated = [],
        _corrected = [];

    /// <summary>The uploads that start and end earlier than the file, as an older export of 30 days does.</summary>
    readonly HashSet<Guid> _rolling = [];

    readonly HashSet<string> _people = [];

    /// <summary>For each upload, the number of its rows that the file has: changed or not, and unchanged.</summary>
    readonly Dictionary<Guid, int> _matched = [],
        _shared = [];

    readonly List<RowChange> _changes = [];
    (int First, int Last) _days = (int.MaxValue, 0);
    Tally _sum;
    int _new,
        _unchanged,
        _changed;

    public Conflicts Conflicts { get; } = new(upload.Request);

    public RowPool Pool { get; } = new(upload);

    /// <summary>The result. Null until the comparison is complete.</summary>
    public ImportChanges? Changes { get; private set; }

    /// <summary>Whether conflicts may have been missed, because the file has too many new rows.</summary>
    public bool IsPartial { get; set; }

    Guid[] Replaces => upload.Request.Replaces;

    /// <summary>Records a row that needs no comparison, because it was settled or is waiting already.</summary>
    /// <param name="earlier">The row's versions in other uploads, if an entry has corrected them.</param>
    public void AddKnown(UploadRow row, UploadRow[] earlier)
    {
        _rowIds.Add(row.RowId);
        _people.Add(row.UserId);
        if (!row.IsStray)
            _days = (Math.Min(_days.First, row.Day.DayNumber), Math.Max(_days.Last, row.Day.DayNumber));
        Count(_matched, [.. earlier.SelectMany(version => version.Uploads)]);
    }

    /// <param name="earlier">The row's versions in other uploads, oldest first.</param>
    public void Add(UploadRow row, UploadRow[] earlier)
    {
        if (_rowIds.Contains(row.RowId))
            return;
        AddKnown(row, []);
        if (row.Hours == 0)
            _withoutHours.Add(row.RowId);
        _sum += new Tally(1, (row.EndsAt - row.BeginsAt).TotalMilliseconds, row.Objects);
        Guid[] uploads = [.. earlier.SelectMany(version => version.Uploads)];
        // Count a match only if the dates are close. Ids may restart in each week's or month's file, which doesn't make
        // it a version of the previous file.
        foreach (var version in earlier.Where(v => Math.Abs(v.Day.DayNumber - row.Day.DayNumber) < 7))
            Count(_matched, version.Uploads);
        if (row.IsChanged)
        {
            _corrected.UnionWith(earlier.Select(version => version.RowId));
            AddChange(ConflictCause.ChangedRows, row, earlier.FirstOrDefault(v => v.Digest != row.Digest), uploads);
            Pool.Add(row, isPaired: true);
        }
        else if (row.IsUnlisted || earlier.Length > 0)
        {
            _unchanged++;
            Count(_shared, uploads);
        }
        else
        {
            _new++;
            Pool.Add(row, isPaired: false);
        }
    }

    static void Count(Dictionary<Guid, int> counts, Guid[] uploads)
    {
        foreach (var id in uploads)
            counts[id] = counts.GetValueOrDefault(id) + 1;
    }

    void AddChange(ConflictCause cause, UploadRow row, UploadRow? before, Guid[] uploads)
    {
        if (_changed++ < ShownMax)
            _changes.Add(RowChange.Of("changed", row, before));
        // Undoing an upload doesn't take back unlisted work.
        var isUnlisted = row.IsUnlisted || before?.IsUnlisted == true;
        if (!isUnlisted)
            (cause == ConflictCause.ChangedRows ? _withChangedIds : _withPairs).UnionWith(uploads);
        Conflicts.Add(isUnlisted ? ConflictCause.UnlistedWork : cause, row, isUnlisted ? [] : uploads);
        Conflicts.CheckHolders(row with { Uploads = uploads, IsUnlisted = isUnlisted });
    }

    /// <summary>Completes the comparison of a table. Call it after the last row, and before any is imported.</summary>
    public async Task CompareTableAsync(ImportSession session, CancellationToken cancellationToken)
    {
        var days = _days.Last > 0 ? (Midnight(_days.First), Midnight(_days.Last + 1)) : ((DateTime, DateTime)?)null;
        var totals = UploadRow.AreDistinctive(Pool.New) ? _sum.ToAmount() : null;
        var neighbors = await NeighborUpload.FindAsync(database, upload, days, totals, _matched, cancellationToken);
        // An entry is no conflict while the file has the row that it corrects or completes.
        foreach (var (id, entry) in neighbors)
            if (_rowIds.Contains(entry.Original ?? id) || _withoutHours.Contains(entry.SuppliedRow ?? id))
                neighbors.Remove(id);
        await MatchAsync(neighbors, cancellationToken);
        var accepted = FindAccepted(neighbors.Values);
        Propose([.. neighbors.Values.Where(n => !accepted.Contains(n.ImportId))]);
        Conflicts.Settle(accepted);
        IsPartial |= Conflicts.IsPartial;
        await CompleteAsync(session, cancellationToken);

        static DateTime Midnight(int day) => DateOnly.FromDayNumber(day).ToDateTime(default, DateTimeKind.Utc);
    }

    /// <summary>Compares a file without rows of work, such as a tool's export. Call it after the last event.</summary>
    public async Task CompareEventsAsync(ImportSession session, CancellationToken cancellationToken)
    {
        var account = session.Account.Reconcile();
        _new = account.Counted.Rows;
        _unchanged = account.LeftOut.Where(w => w.Reason == LeftOutReason.AlreadyImported.Code).Sum(w => w.Rows);
        // The same file name isn't enough. The exports of different projects may have the same name, but they share no
        // events.
        var neighbors = await NeighborUpload.FindAsync(database, upload, upload.Span, null, [], cancellationToken);
        _outdated.UnionWith(neighbors.Keys.Where(id => neighbors[id].HasSameName && session.AlreadyKnown > 0));
        if (_unchanged > 0 && Replaces.Length + _outdated.Count > 0)
            session.Warn(
                "shared_work_kept",
                "Work that an earlier import also has keeps its person, project and time, even if this file "
                    + "replaces that import. To change them, undo the import first, and then send the file."
            );
        await CompleteAsync(session, cancellationToken);
    }

    /// <returns>What the sender must settle, or null.</returns>
    public ImportQuestion? Ask() => Conflicts.Ask(_outdated);

    async Task CompleteAsync(ImportSession session, CancellationToken cancellationToken)
    {
        var (replaced, missing) = await FindMissingAsync(cancellationToken);
        if (_changes.Count > 0)
            _changes.AddRange(Pool.New.Take(ShownMax).Select(row => RowChange.Of("new", row, null)));
        if (Conflicts.HeldElsewhere is var (reason, detail))
            session.Warn(reason, detail);
        var uploads = await new UploadStore(database).FindAsync(session.Tenant, replaced, cancellationToken);
        Changes = new(_new, _unchanged, _changed, missing, null, uploads, _changes, Conflicts.Causes);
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
                Conflicts.CheckHolders(row);
                _outdated.UnionWith(row.Uploads);
                if (!_corrected.Contains(row.RowId) && row.Uploads.Any(replaced.Contains) && missing++ < ShownMax)
                    _changes.Add(RowChange.Of("missing", null, row));
            }
            // Replacing an older export would lose the days that have dropped out since.
            if (_outdated.Overlaps(_rolling))
                _outdated.Clear();
            if (Replaces is not [] || _outdated.Count == replaced.Length)
                return (replaced, missing);
        }
    }

    /// <summary>Pairs new rows with the earlier rows that they may correct, and gives the rest to their uploads.</summary>
    async Task MatchAsync(Dictionary<Guid, NeighborUpload> neighbors, CancellationToken cancellationToken)
    {
        var added = Pool.New.ToLookup(row => row.Location);
        var kept = 0;
        // Once exports have rolled, one that ends on the same day as the last had a day without work.
        var sharing = neighbors.Values.Where(n => _shared.ContainsKey(n.ImportId)).ToList();
        var hasRolled = sharing.Exists(a => sharing.Exists(b => a.FirstDay < b.FirstDay && a.LastDay < b.LastDay));
        await foreach (var old in LackingAsync([.. neighbors.Keys], cancellationToken))
        {
            var holders = old.Uploads.Select(neighbors.GetValueOrDefault).OfType<NeighborUpload>().ToList();
            holders.ForEach(neighbor => neighbor.IsContained = false);
            if (_corrected.Contains(old.RowId) || TryPair(old))
                continue;
            var day = old.Day.DayNumber;
            var isCovered = _people.Contains(old.UserId) && day >= _days.First && day <= _days.Last;
            IsPartial |= Pool.IsPartial && isCovered && old.Uploads.Except(Replaces).Any();
            foreach (var neighbor in holders)
            {
                if (added[old.Location].FirstOrDefault(row => row.MayMove(old)) is { } moved)
                    neighbor.Moved.Add((moved, moved.ProjectId != old.ProjectId));
                // If most rows are the same, a new row in the place of the old one is that row with another date.
                var isEdited =
                    _matched.GetValueOrDefault(neighbor.ImportId) * 2 >= neighbor.Rows
                    && added[old.Location].Any(row => row.UserId == old.UserId);
                if (day < _days.First && neighbor.LastDay?.DayNumber < _days.Last + (hasRolled ? 1 : 0) && !isEdited)
                {
                    if (_matched.ContainsKey(neighbor.ImportId))
                        _rolling.Add(neighbor.ImportId);
                    continue;
                }
                // The first one is always kept, because it shows that there is a conflict.
                if (kept++ < RowsMax || neighbor.Lacking is [])
                    neighbor.Lacking.Add(old);
                neighbor.Edited += added[old.Location].Any(row => (row.Hours, row.Objects) == (old.Hours, old.Objects))
                    ? 1
                    : 0;
                neighbor.Covered += isCovered ? 1 : 0;
            }
        }
    }

    bool TryPair(UploadRow old)
    {
        if (Pool.Pair(old, isEntry: old.Location == EntryWriter.Location) is not { } row)
            return false;
        AddChange(ConflictCause.AddsToEarlierRows, row, old, old.Uploads);
        Count(_matched, old.Uploads);
        _corrected.Add(old.RowId);
        _new = Math.Max(0, _new - (row.IsChanged ? 0 : 1));
        return true;
    }

    /// <summary>
    /// Finds the uploads whose conflicts with the file are settled: the file replaces, repeats or only extends a lead's
    /// upload that was kept beside them. A repeated file conflicts only with an upload that has all its rows and more.
    /// </summary>
    HashSet<Guid> FindAccepted(IEnumerable<NeighborUpload> neighbors)
    {
        bool HasAllStored(NeighborUpload n) => _unchanged > 0 && _shared.GetValueOrDefault(n.ImportId) == _unchanged;
        var extended = neighbors.Where(n => n is { IsContained: true, KeptBeside: not null } && HasAllStored(n));
        HashSet<Guid> own = [.. Replaces, .. extended.Select(n => n.ImportId)];
        var isRepeated = _new + _changed == 0 && extended.Any();
        return
        [
            .. neighbors.Where(n => own.Contains(n.ImportId)).SelectMany(n => n.KeptBeside ?? []),
            .. from n in neighbors
            where !HasAllStored(n) && (isRepeated || own.Overlaps(n.KeptBeside ?? []))
            select n.ImportId,
        ];
    }

    /// <summary>Finds the earlier versions of the file, and the conflicts that concern whole uploads.</summary>
    void Propose(List<NeighborUpload> neighbors)
    {
        foreach (var n in neighbors)
        {
            var shared = _shared.GetValueOrDefault(n.ImportId);
            var hasChanges = _withPairs.Contains(n.ImportId) || _withChangedIds.Contains(n.ImportId);
            var isVersion =
                n.IsEarlierVersion(_matched.GetValueOrDefault(n.ImportId), hasChanges)
                || shared * 2 > _sum.Rows
                || (n.HasWork && n.CorrectedIn.Any(id => _matched.ContainsKey(id) || Replaces.Contains(id)));
            if (isVersion || shared > 0)
                n.Lacking.ForEach(row => Conflicts.Add(ConflictCause.MissingRows, row, row.Uploads));
            if (isVersion && !_rolling.Contains(n.ImportId) && (n.Lacking.Count > 0 || hasChanges))
                _outdated.Add(n.ImportId);
        }
        if (_outdated.Overlaps(_withChangedIds))
            _outdated.UnionWith(_withChangedIds.Intersect(neighbors.Select(n => n.ImportId)));
        var originals = neighbors.FindAll(n => n.IsMoved && !_outdated.Contains(n.ImportId));
        foreach (var original in originals)
            original.Moved.ForEach(moved => Conflicts.Add(ConflictCause.SameAmounts, moved.Row, [original.ImportId]));
        // Propose a replacement only if there is one candidate. Of several, one may be a colleague's sheet.
        if (originals is [var only] && _outdated.Count == 0 && Replaces is [])
            _outdated.Add(only.ImportId);
    }

    IAsyncEnumerable<UploadRow> LackingAsync(Guid[] uploads, CancellationToken cancellationToken) =>
        uploads is []
            ? AsyncEnumerable.Empty<UploadRow>()
            : database
                .Command(SelectLacking, upload.Request.Tenant, uploads, _rowIds.ToArray())
                .StreamAsync<UploadRow>(cancellationToken);
}
