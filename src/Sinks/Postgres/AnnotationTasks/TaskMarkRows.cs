using Pipeline.Sinks.Postgres.Events.Aggregates;

namespace Pipeline.Sinks.Postgres.AnnotationTasks;

/// <summary>
/// Writes table <c>task_marks</c>. A mark is a timestamp of work on a task: either the start of an event or a change to
/// an object. Adding an event twice has no effect.
/// </summary>
sealed class TaskMarkRows
{
    const int SlotUs = ActiveTime.SlotSeconds * 1_000_000;

    /// <summary>
    /// The arrays are sent as text, because the rows of a two-dimensional array must be equally long. The fixed order
    /// prevents deadlocks when a person's events are in several partitions.
    /// </summary>
    static readonly string Upsert = $"""
        INSERT INTO task_marks AS m (tenant, project_id, task_id, user_id, bucket, begun, changed)
        SELECT tenant, project_id, task_id, user_id, bucket, begun::int[], changed::int[]
        FROM unnest($1::text[], $2::text[], $3::text[], $4::text[], $5::timestamptz[], $6::text[], $7::text[])
            AS e (tenant, project_id, task_id, user_id, bucket, begun, changed)
        ORDER BY user_id COLLATE "C", bucket, task_id COLLATE "C", project_id COLLATE "C", tenant COLLATE "C"
        ON CONFLICT (tenant, user_id, project_id, bucket, task_id) DO UPDATE SET
            begun = ARRAY(SELECT max(us) FROM unnest(m.begun || excluded.begun) AS us GROUP BY us / {SlotUs} ORDER BY 1),
            changed = ARRAY(SELECT DISTINCT us FROM unnest(m.changed || excluded.changed) AS us ORDER BY 1)
        """;

    readonly record struct Key(AnnotationTaskKey Task, string UserId, long BucketUs);

    /// <summary>Times in microseconds from the start of the bucket.</summary>
    sealed record Marks(List<int> Started, List<int> Changed);

    readonly Dictionary<Key, Marks> _rows = [];

    public static Task AddAsync(
        NpgsqlConnection session,
        IEnumerable<FollowedEvent> events,
        CancellationToken cancellationToken
    )
    {
        var marks = new TaskMarkRows();
        foreach (var e in events)
            marks.Add(e);
        return marks.WriteAsync(session, cancellationToken);
    }

    public void Add(FollowedEvent e) =>
        Add(e.Task, e.UserId, e.StartUs is { } startUs ? [startUs] : [], e.ChangesObject ? [e.OccurredAtUs] : []);

    public void Add(AnnotationTaskKey task, string userId, ReadOnlySpan<long> startUs, ReadOnlySpan<long> changedUs)
    {
        foreach (var us in startUs)
            GetOrAddMarks(task, userId, us).Started.Add(GetOffsetInBucket(us));
        foreach (var us in changedUs)
            GetOrAddMarks(task, userId, us).Changed.Add(GetOffsetInBucket(us));
    }

    public async Task WriteAsync(NpgsqlConnection session, CancellationToken cancellationToken)
    {
        if (_rows.Count == 0)
            return;
        await session
            .Command(
                Upsert,
                [
                    .. TaskStepRows.KeyArrays(_rows.Keys.Select(k => k.Task)),
                    TaskStepRows.TextArray(_rows.Keys.Select(k => k.UserId)),
                    TaskStepRows.TimestampArray(_rows.Keys.Select(k => k.BucketUs)),
                    TaskStepRows.TextArray(_rows.Values.Select(m => FormatLastPerPeriod(m.Started, SlotUs))),
                    TaskStepRows.TextArray(_rows.Values.Select(m => FormatLastPerPeriod(m.Changed, 1))),
                ]
            )
            .RunAsync(cancellationToken);
    }

    Marks GetOrAddMarks(AnnotationTaskKey task, string userId, long us)
    {
        var key = new Key(task, userId, ActivityBuckets.GetBucketStart(us));
        return _rows.TryGetValue(key, out var marks) ? marks : _rows[key] = new Marks([], []);
    }

    static int GetOffsetInBucket(long us) => (int)(us - ActivityBuckets.GetBucketStart(us));

    /// <returns>An array literal with the last time in each period, in ascending order.</returns>
    static string FormatLastPerPeriod(List<int> times, int periodUs)
    {
        times.Sort();
        var last = times.Where((us, i) => i == times.Count - 1 || us / periodUs != times[i + 1] / periodUs);
        return $"{{{string.Join(',', last)}}}";
    }
}
