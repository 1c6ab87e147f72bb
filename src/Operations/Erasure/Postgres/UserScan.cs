using System.Data;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Events.Subjects;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Operations.Erasure.Postgres;

/// <summary>
/// A user's events in one revision. This is the slow part of an erasure, so it is read in one snapshot before anything
/// is locked. <see cref="AddSinceAsync"/> then reads, under the lock, what each partition stored after the snapshot.
/// </summary>
sealed class UserScan(ErasureRequest request)
{
    readonly long _from = request.OccurredFrom.ToUnixUs(),
        _to = request.OccurredTo.ToUnixUs(),
        _until = request.ReceivedUntil.ToUnixUs();
    readonly HashSet<(bool IsTask, SubjectKey Key)> _subjects = [];

    /// <summary>The events to delete, without their bytes.</summary>
    public List<StoredEvent> Erased { get; } = [];

    /// <summary>The user's events in the range that stay, because they were received after the tombstone.</summary>
    public List<StoredEvent> Kept { get; } = [];

    /// <summary>
    /// The user's events outside the range that are close enough for their slots to overlap it, or the slots of erased
    /// events.
    /// </summary>
    public List<StoredEvent> Adjacent { get; } = [];

    /// <summary>The projects in which events of the user remain.</summary>
    public HashSet<string> KeptProjects { get; } = [];

    /// <summary>
    /// All remaining events, of any user, about the objects and tasks that the erased events were about.
    /// </summary>
    public List<StoredEvent> Related { get; } = [];

    public IReadOnlyCollection<(bool IsTask, SubjectKey Key)> Subjects => _subjects;

    Dictionary<int, long> NextOffsets { get; } = [];

    public static async Task<UserScan> ReadAsync(
        NpgsqlConnection session,
        ErasureRequest request,
        CancellationToken cancellationToken
    )
    {
        var scan = new UserScan(request);
        await using var snapshot = await session.BeginTransactionAsync(
            IsolationLevel.RepeatableRead,
            cancellationToken
        );
        await foreach (
            var (logId, next) in session
                .Command("SELECT log_id, next_offset FROM offsets")
                .StreamAsync<(int, long)>(cancellationToken)
        )
            scan.NextOffsets.Add(logId, next);
        await foreach (
            var stored in StoredEvents.ReadAsync(StoredEvents.SelectByUser(session, request), cancellationToken)
        )
            scan.AddOwn(stored);
        if (request is { From: null, To: null })
            await scan.AddNamedSubjectsAsync(session, cancellationToken);
        if (scan.Projects.Length > 0)
            await foreach (
                var stored in StoredEvents.ReadAsync(
                    StoredEvents.SelectByProjects(session, request.Tenant, scan.Projects),
                    cancellationToken
                )
            )
                scan.AddRelated(stored);
        await snapshot.CommitAsync(cancellationToken);
        return scan;
    }

    /// <summary>Reads what the partitions stored since the snapshot. The caller has locked all of them.</summary>
    /// <returns>
    /// False if the scan must be repeated, because a new erased event is about an object or task that it didn't cover.
    /// </returns>
    public async Task<bool> AddSinceAsync(
        NpgsqlConnection session,
        IEnumerable<int> logIds,
        CancellationToken cancellationToken
    )
    {
        foreach (var logId in logIds)
            NextOffsets.TryAdd(logId, 0);
        var subjects = _subjects.Count;
        await foreach (
            var stored in StoredEvents.ReadAsync(
                StoredEvents.SelectFromOffsets(session, request, NextOffsets, Projects),
                cancellationToken
            )
        )
        {
            if (stored.Row.UserId == request.UserId)
                AddOwn(stored);
            AddRelated(stored);
        }
        return _subjects.Count == subjects;
    }

    /// <summary>
    /// Adds the objects and tasks that name the user, because retention may have dropped the rows behind that.
    /// </summary>
    async Task AddNamedSubjectsAsync(NpgsqlConnection session, CancellationToken cancellationToken)
    {
        const string Select = """
            SELECT false, project_id, object_id FROM objects WHERE tenant = $1
                AND $2 IN ((created).user_id, (completed).user_id, (deleted).user_id, (saved).user_id)
            UNION ALL SELECT true, project_id, task_id FROM tasks WHERE tenant = $1 AND $2 IN (submitted_by, item_by)
            """;
        var rows = session
            .Command(Select, request.Tenant, request.UserId)
            .StreamAsync<(bool, string, string)>(cancellationToken);
        await foreach (var (isTask, projectId, id) in rows)
            _subjects.Add((isTask, new SubjectKey(request.Tenant, projectId, id)));
    }

    /// <summary>
    /// Whether the event that an object or task refers to is erased, as far as that is known without its row. An event
    /// that was received after the tombstone still has its row.
    /// </summary>
    public bool IsErased(FirstEvent first) =>
        first.UserId == request.UserId && first.OccurredAtUs >= _from && first.OccurredAtUs < _to;

    string[] Projects => [.. _subjects.Select(s => s.Key.ProjectId).Distinct()];

    void AddOwn(StoredEvent stored)
    {
        if (IsErased(stored))
        {
            Erased.Add(stored);
            if (stored.Subject is { } subject)
                _subjects.Add(subject);
            return;
        }
        if (!stored.Row.Type.IsAggregated())
            return;
        KeptProjects.Add(stored.Row.ProjectId);
        if (stored.Row.OccurredAtUs >= _from && stored.Row.OccurredAtUs < _to)
            Kept.Add(stored);
        else if (
            stored.Row.OccurredAtUs >= _from - CountingRules.MaxLookbackUs
            && stored.Row.OccurredAtUs < _to + CountingRules.MaxLookbackUs
        )
            Adjacent.Add(stored);
    }

    void AddRelated(StoredEvent stored)
    {
        if (!IsErased(stored) && stored.Subject is { } subject && _subjects.Contains(subject))
            Related.Add(stored);
    }

    bool IsErased(StoredEvent stored) =>
        stored.Row.UserId == request.UserId
        && stored.Row.ReceivedAtUs <= _until
        && stored.Row.OccurredAtUs >= _from
        && stored.Row.OccurredAtUs < _to;
}
