using Pipeline.Contracts.Labels;
using Pipeline.Features.Imports.Accounting;
using Pipeline.Features.Imports.Spreadsheets;
using Pipeline.Features.Imports.Spreadsheets.Cells;
using Pipeline.Features.Imports.Spreadsheets.Rows;

namespace Pipeline.Features.Imports.Labels.Spreadsheets;

/// <summary>
/// Adds the labels of a table that differ from the stored ones. All answers of a person to one question of a task are
/// versions of one submission. Only hashes stay in memory.
/// </summary>
sealed class LabelRowWriter(ImportSession session, LabelImport labels, AnswerKind kind, string separator)
{
    /// <summary>Enough for one label and one gold answer in each row of the largest possible spreadsheet.</summary>
    const int LabelsMax = 2 * 1_048_576;

    const int CachedAnswersMax = 1000;

    const string SubmissionPrefix = "row:";

    static readonly LeftOutReason Replaced = new(
        "replaced",
        "A later row has another answer of the same person to the same task and question, and only that one counts."
    );

    static readonly LeftOutReason Repeated = new(
        "repeated",
        "Another row has the same label, and it counts once.",
        false
    );

    /// <summary>The position, time and cell hash of each submission's last version in the file.</summary>
    readonly Dictionary<ulong, (int Position, int Cell, long Ticks)> _last = [];
    readonly Dictionary<ulong, StoredVersion> _stored = [];
    readonly Dictionary<(string Question, string Cell, LabelRole Role), (LabelAnswer[], ulong)> _answers = [];
    readonly HashSet<string> _projects = [];
    readonly SpellingCheck _spellings = new();

    /// <summary>The rows that answer a question differently than another row. Null if there are none.</summary>
    public RowRanges? Contradictions { get; private set; }

    /// <summary>The first pass, which finds the rows that count. It stores nothing.</summary>
    /// <exception cref="InvalidDataException">The table has too many labels.</exception>
    public async Task ScanAsync(IAsyncEnumerable<RowLabel> rows, CancellationToken cancellationToken)
    {
        string? contradicting = null;
        await foreach (var (position, row) in rows.Index().WithCancellation(cancellationToken))
        {
            var (submission, ticks) = (SubmissionOf(row), row.At?.UtcTicks ?? long.MaxValue);
            var cell = row.Cell.GetHashCode(StringComparison.Ordinal);
            if (_last.TryGetValue(submission, out var last) && last.Cell != cell && contradicting != row.Location)
                (Contradictions ??= new()).Add(contradicting = row.Location);
            if (ticks >= last.Ticks)
                _last[submission] = (position, cell, ticks);
            _projects.Add(row.ProjectId);
            if (_last.Count > LabelsMax)
                throw new InvalidDataException(
                    $"The table has more than {LabelsMax} labels. Split it into smaller files."
                );
        }
    }

    /// <summary>The second pass over the same rows.</summary>
    public async Task WriteAsync(IAsyncEnumerable<RowLabel> rows, CancellationToken cancellationToken)
    {
        await labels.CompareAsync(history => ReadStoredAsync(history, cancellationToken), cancellationToken);
        await labels.AddUnorderedAsync(() => AddAllAsync(rows, cancellationToken));
    }

    async Task AddAllAsync(IAsyncEnumerable<RowLabel> rows, CancellationToken cancellationToken)
    {
        // Sort the submissions into file order, so that this pass doesn't have to hash each row again.
        var (positions, submissions) = (_last.Values.Select(last => last.Position).ToArray(), _last.Keys.ToArray());
        Array.Sort(positions, submissions);
        var next = 0;
        await foreach (var (position, row) in rows.Index())
        {
            try
            {
                if (next < positions.Length && positions[next] == position)
                    Add(row, submissions[next++]);
                else
                    LeaveOut(row);
            }
            catch (FormatException e)
            {
                labels.Reject(row.Location, e.Message);
            }
            if (labels.IsFull)
                await labels.DeliverAsync(cancellationToken);
        }
        foreach (var field in (TableField[])[TableField.UserId, TableField.ProjectId, TableField.AnnotationType])
            if (_spellings.WarningFor(field) is { } similar)
                session.Warn("similar_names", $"In the labels, {similar}. If they are the same, spell them alike.");
    }

    void LeaveOut(RowLabel row)
    {
        var isSame = _last[SubmissionOf(row)].Cell == row.Cell.GetHashCode(StringComparison.Ordinal);
        var isGold = row.UserId == session.SystemUser;
        // Each row of a task repeats its gold, which is one label.
        if (isSame && isGold)
            labels.InFile--;
        else
            labels.LeaveOut(row.Location, isSame ? Repeated : Replaced);
        if (!isGold)
            session.Ignore("labels that a later row replaces");
    }

    async Task ReadStoredAsync(LabelHistory history, CancellationToken cancellationToken)
    {
        await foreach (
            var row in history.ReadRowsAsync(session.Tenant, [.. _projects], SubmissionPrefix, cancellationToken)
        )
            if (
                ulong.TryParse(
                    row.SubmissionId.AsSpan(SubmissionPrefix.Length),
                    NumberStyles.HexNumber,
                    CultureInfo.InvariantCulture,
                    out var submission
                )
                && _last.ContainsKey(submission)
                && session.Upload?.IsFreed(row.EventId) != true
                && _stored.GetValueOrDefault(submission).IsBefore(row)
            )
                _stored[submission] = new(
                    row.EventId,
                    row.OccurredAt,
                    row.ReceivedAt,
                    ContentOf((LabelRole)row.Role, row.Answers)
                );
    }

    void Add(RowLabel row, ulong submission)
    {
        var (answers, content) = ReadAnswer(row);
        var label = new Label(row.TaskId, answers)
        {
            Role = row.Role,
            SubmissionId = $"{SubmissionPrefix}{submission:x16}",
            IsPartial = true,
        };
        CheckSpelling(row, label.Answers[0]);
        var latest = _stored.GetValueOrDefault(submission);
        var storedAt = new DateTimeOffset(latest.At, TimeSpan.Zero);
        // If the row was imported in UTC before the team's zone applied, keep the stored time. Otherwise a correction
        // could be older than the stored version, and wouldn't count.
        var ownTime = AsStored(row.AtInUtc) == storedAt ? storedAt : AsStored(row.At);
        if (latest.Content == content && (ownTime ?? storedAt) == storedAt)
        {
            labels.AddStored(latest.EventId, row.UserId, storedAt);
            return;
        }
        if (latest.Content != content && ownTime < storedAt && row.AtInUtc > storedAt)
            session.Warn(
                "older_labels",
                "Some labels are older than their stored versions, so they don't count. If those were imported in UTC, "
                    + "replace the imports that have them."
            );
        var at = ownTime ?? (storedAt > session.ReceivedAt ? storedAt : session.ReceivedAt);
        // The key includes the id of the version that this one replaces. So if an answer changes from A to B and back
        // to A, the second A gets a new id and isn't dropped as a duplicate.
        var key =
            $"{label.SubmissionId}:{content:x16}:{ownTime?.UtcTicks}:{(at < storedAt ? Guid.Empty : latest.EventId)}";
        labels.Add(new ImportedLabel(key, at, row.UserId, row.ProjectId, label, row.Location) { AnsweredAt = ownTime });
    }

    /// <summary>Most tables have few classes, so each is parsed and hashed once.</summary>
    (LabelAnswer[] Answers, ulong Content) ReadAnswer(RowLabel row)
    {
        var key = (row.Question, row.Cell, row.Role);
        if (_answers.TryGetValue(key, out var cached))
            return cached;
        LabelAnswer[] answers = [LabelCells.ToAnswer(row.Cell, row.Question, kind, separator)];
        var content = ContentOf(row.Role, Encoding.UTF8.GetString(LabelWriter.ToUtf8(answers)));
        if (_answers.Count < CachedAnswersMax && row.Cell.Length <= LabelLimits.ClassCharactersMax)
            _answers[key] = (answers, content);
        return (answers, content);
    }

    /// <summary>Truncates the time to microseconds, as PostgreSQL does.</summary>
    static DateTimeOffset? AsStored(DateTimeOffset? at) =>
        at?.AddTicks(-(at.Value.Ticks % TimeSpan.TicksPerMicrosecond));

    void CheckSpelling(RowLabel row, LabelAnswer answer)
    {
        _spellings.Add(TableField.UserId, row.UserId);
        _spellings.Add(TableField.ProjectId, row.ProjectId);
        // Check only classes with letters. The check ignores punctuation, so it would report 1 and -1 as similar.
        foreach (
            var choice in answer.Choices.Where(c => c.Length <= LabelLimits.ClassCharactersMax && c.Any(char.IsLetter))
        )
            _spellings.Add(TableField.AnnotationType, choice);
    }

    ulong SubmissionOf(RowLabel row) =>
        (ulong)RowKeys.Digest($"{session.Source}\n{row.ProjectId}\n{row.TaskId}\n{row.UserId}\n{row.Question}");

    static ulong ContentOf(LabelRole role, string answers) => (ulong)RowKeys.Digest($"{role:D}{answers}");

    readonly record struct StoredVersion(Guid EventId, DateTime At, DateTime ReceivedAt, ulong Content)
    {
        public bool IsBefore(StoredRowLabel row) => (At, ReceivedAt).CompareTo((row.OccurredAt, row.ReceivedAt)) < 0;
    }
}
