using Pipeline.Sinks.Postgres.Days;

namespace Pipeline.Sinks.Postgres.AnnotationTasks.Times;

/// <summary>Computes the time that people spent on each annotation task, from their marks and active slots.</summary>
static class TaskTimeCalculator
{
    /// <summary>Limits the days per call, because their marks and task histories are held in memory.</summary>
    public const int MaxDays = 32;

    const long SlotUs = ActiveTime.SlotSeconds * 1_000_000L;

    const string Ranges = """
        unnest($1::text[], $2::text[], $3::text[], $4::timestamptz[], $5::timestamptz[])
            WITH ORDINALITY AS r (tenant, user_id, project_id, range_from, range_to, n)
        """;

    const string InRange =
        "tenant = r.tenant AND user_id = r.user_id AND project_id = r.project_id AND bucket >= range_from";

    const string MarksSql = $"""
        SELECT n::int - 1, m.* FROM {Ranges} CROSS JOIN LATERAL (
            SELECT bucket, task_id, begun FROM task_marks WHERE {InRange} AND bucket < range_to OFFSET 0) AS m
        """;

    /// <summary>
    /// Reads an extra hour, because a row also holds slots from before its bucket, and a pause can span midnight.
    /// </summary>
    const string SlotsSql = $"""
        SELECT n::int - 1, a.* FROM {Ranges} CROSS JOIN LATERAL (
            SELECT bucket, substring(bit_send(bit_or(slots)) FROM 5) FROM activity
            WHERE {InRange} AND bucket < range_to + interval '1 hour' AND event_type <= 4 GROUP BY bucket) AS a
        """;

    /// <summary>Consecutive days of one person.</summary>
    sealed class DayRange(PersonKey person, DateTime from)
    {
        public PersonKey Person => person;
        public DateTime From => from;
        public DateTime To { get; set; }
        public List<TaskMark> Marks { get; } = [];
        public SlotUnion Slots { get; } = new();

        public AnnotationTaskKey GetTaskKey(string taskId) => new(person.Tenant, person.ProjectId, taskId);
    }

    /// <param name="days">At most <see cref="MaxDays"/> distinct days.</param>
    public static async Task<List<TaskTime>> CalculateAsync(
        NpgsqlConnection session,
        IEnumerable<PersonDay> days,
        CancellationToken cancellationToken
    )
    {
        var ranges = GroupIntoRanges(days);
        var tasks = new HashSet<AnnotationTaskKey>();
        await ReadAsync(MarksSql, (range, row) =>
        {
            var (bucketUs, taskId) = (row.GetDateTime(1).ToUnixUs(), row.GetString(2));
            tasks.Add(range.GetTaskKey(taskId));
            foreach (var us in row.GetFieldValue<int[]>(3))
                range.Marks.Add(new TaskMark(bucketUs + us, taskId));
        });
        if (tasks.Count == 0)
            return [];
        await ReadAsync(SlotsSql, (range, row) => range.Slots.Add(row.GetDateTime(1), row.GetFieldValue<byte[]>(2)));
        var histories = await TaskStepRows.ReadAsync(session, tasks, cancellationToken);
        return [.. ranges.SelectMany(range => Sum(range, histories).Values)];

        async Task ReadAsync(string sql, Action<DayRange, NpgsqlDataReader> add)
        {
            await using var command = session.Command(
                sql,
                ranges.Select(r => r.Person.Tenant).ToArray(),
                ranges.Select(r => r.Person.UserId).ToArray(),
                ranges.Select(r => r.Person.ProjectId).ToArray(),
                ranges.Select(r => r.From - TaskTimeline.Lookback).ToArray(),
                ranges.Select(r => r.To).ToArray()
            );
            await using var reader = await command.ExecuteReaderAsync(cancellationToken);
            while (await reader.ReadAsync(cancellationToken))
                add(ranges[reader.GetInt32(0)], reader);
        }
    }

    static List<DayRange> GroupIntoRanges(IEnumerable<PersonDay> days)
    {
        var ranges = new List<DayRange>();
        foreach (
            var (person, day) in days.GroupBy(d => d.Person).SelectMany(personDays => personDays.OrderBy(d => d.Day))
        )
        {
            if (ranges.Count == 0 || ranges[^1].Person != person || ranges[^1].To != day)
                ranges.Add(new DayRange(person, day));
            ranges[^1].To = day.AddDays(1);
        }
        return ranges;
    }

    static Dictionary<(string, int, long), TaskTime> Sum(
        DayRange range,
        Dictionary<AnnotationTaskKey, TaskGenerations> histories
    )
    {
        var times = new Dictionary<(string, int, long), TaskTime>();
        var (firstSlot, lastSlot) = (SlotUnion.SlotOf(range.From), SlotUnion.SlotOf(range.To) - 1);
        var runs = range.Slots.GetRuns(TimeLimits.GapSecondsDefault);
        foreach (var (first, last, taskId) in TaskTimeline.Of(runs, range.Marks))
        {
            if (taskId is null)
                continue;
            var generations = histories.GetValueOrDefault(range.GetTaskKey(taskId));
            TaskTime? time = null;
            for (var slot = Math.Max(first, firstSlot); slot <= Math.Min(last, lastSlot); slot++)
            {
                var (generation, history) = generations?.GetGenerationAt(slot * SlotUs) ?? default;
                if (time?.Generation != generation || slot % TaskTime.SlotsPerDay == 0)
                    time = GetOrAdd(taskId, generation, slot / TaskTime.SlotsPerDay);
                time.Add(slot, history?.IsReview(range.Person.UserId, (slot + 1) * SlotUs) == true);
            }
        }
        return times;

        TaskTime GetOrAdd(string taskId, int generation, long day)
        {
            var key = (taskId, generation, day);
            if (!times.TryGetValue(key, out var time))
                times[key] = time = new(new(range.Person, DateTime.UnixEpoch.AddDays(day)), taskId, generation);
            return time;
        }
    }
}
