namespace Pipeline.Features.Imports.Accounting;

/// <summary>Collects what is left out: a sum for each reason, and the rows that need attention.</summary>
sealed class LeftOutList
{
    public const int UncountedMax = 10_000;

    readonly OrderedDictionary<string, Entry> _entries = [];
    readonly List<UncountedWork> _uncounted = [];

    /// <summary>The rows beyond <see cref="UncountedMax"/>, summed by reason.</summary>
    readonly OrderedDictionary<string, Entry> _unlisted = [];

    /// <summary>One entry per reason. Entries that need attention come first.</summary>
    public IEnumerable<LeftOutWork> Entries => _entries.Values.Select(e => e.ToWork()).OrderBy(e => !e.NeedsAttention);

    public IReadOnlyList<UncountedWork> Uncounted =>
        [
            .. _uncounted,
            .. from entry in _unlisted.Values
            let sum = entry.ToWork()
            select new UncountedWork(
                sum.Where,
                sum.Reason,
                $"The sum of {sum.Rows + sum.PartialRows} further rows.",
                null,
                null,
                null,
                sum.Hours,
                int.CreateSaturating(sum.Objects)
            ),
        ];

    /// <param name="part">
    /// The work that is left out. Its row count is 1 if the whole row is left out, and otherwise 0.
    /// </param>
    public void Add(FileRow row, LeftOutReason reason, Tally part)
    {
        AddTo(_entries);
        // Outliers are found in the stored events instead.
        if (!reason.NeedsAttention || reason.IsHeld || reason.Code == LeftOutReason.OutlierCode)
            return;
        if (_uncounted.Count == UncountedMax)
            AddTo(_unlisted);
        else
            _uncounted.Add(
                new(
                    row.Where,
                    reason.Code,
                    reason.Detail,
                    ValidId(row.UserId),
                    ValidId(row.ProjectId),
                    row.At?.ToUniversalTime(),
                    row.Milliseconds is null ? null : part.Hours,
                    row.Objects is null ? null : (int)part.Objects,
                    row.UserId is null || reason == row.Omission ? row.Digest : null
                )
            );

        void AddTo(OrderedDictionary<string, Entry> entries)
        {
            if (!entries.TryGetValue(reason.Code, out var entry))
                entries[reason.Code] = entry = new Entry(reason);
            entry.Add(row.Where, part);
        }
    }

    static string? ValidId(string? id) => id is not null && IdRules.IsValid(id) ? id : null;

    sealed class Entry(LeftOutReason reason)
    {
        readonly RowRanges _where = new();
        Tally _sum;
        int _partialRows;

        public void Add(string location, Tally part)
        {
            _where.Add(location);
            _sum += part;
            _partialRows += 1 - part.Rows;
        }

        public LeftOutWork ToWork() =>
            new(
                reason.Code,
                reason.Detail,
                _sum.Rows,
                _partialRows,
                _sum.Hours,
                _sum.Objects,
                _where.ToString(),
                reason.NeedsAttention
            );
    }
}
