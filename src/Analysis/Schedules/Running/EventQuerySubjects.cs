using Pipeline.Analysis.EventInputs;
using Pipeline.Metrics;
using Pipeline.Sinks.EventQueries;

namespace Pipeline.Analysis.Schedules.Running;

/// <summary>Finds the projects, users or groups that get a job from a schedule with a query of events.</summary>
sealed class EventQuerySubjects(EventQueryReader reader)
{
    public async Task<List<ScheduledRun>> FindAsync(
        Schedule schedule,
        DateTime due,
        CancellationToken cancellationToken
    )
    {
        var input = schedule.Input;
        var query = EventQueryRequest.CreateQuery(schedule.Tenant, input.Event!) with
        {
            Value = null,
            Distinct = null,
            Share = [],
            GroupBy = input.EachKeys,
            Groups = EventQuery.GroupsMax,
        };
        var whole = CreateRun(schedule, due, query, []);
        // A user who never sent the event may have been erased, so the id must not be stored.
        if (input.Each == ScheduleFanOut.None)
            return whole.UserId is null || await HasEventsAsync(query, cancellationToken) ? [whole] : [];

        var (from, to) = schedule.GetWindow(due);
        List<DateTime> days = [from];
        var day = TimeBuckets.Begin(from, BucketUnit.Day, schedule.Due.Zone);
        while ((day = TimeBuckets.Next(day, BucketUnit.Day, schedule.Due.Zone)) < to)
            days.Add(day);
        query = query with { Scope = query.Scope with { Edges = [.. days, to] } };
        var rows = await reader.ReadSeriesAsync(query, cancellationToken);
        var runs = rows.Where(row => !row.IsOther)
            .CountBy(row => CreateRun(schedule, due, query, row.Keys!))
            .Where(run => run.Value >= input.MinDays)
            .Select(run => run.Key);
        // If groups are missing, one more job requests all of them. It fails, and its error gives the reason.
        return rows.Exists(row => row.IsOther) ? [.. runs.Append(whole).Distinct()] : [.. runs];
    }

    /// <param name="keys">
    /// The values of <see cref="ScheduleInput.EachKeys"/>, or none for the job of all events.
    /// </param>
    public static ScheduledRun CreateRun(Schedule schedule, DateTime due, EventQuery query, string?[] keys)
    {
        var whole = new ScheduledRun(schedule.Name, due, query.Scope.ProjectId, query.Scope.UserId);
        return keys is [] ? whole
            : schedule.Input.GroupKey is { } key ? whole with { GroupValue = keys[0], GroupLabel = Label(key, keys[0]) }
            : whole with { ProjectId = keys[0], UserId = keys.ElementAtOrDefault(1) };
    }

    public static string Label(string key, string? value) => $"{key}={EventQuerySeries.FormatValue(value)}";

    async Task<bool> HasEventsAsync(EventQuery query, CancellationToken cancellationToken) =>
        (await reader.ReadSeriesAsync(query.WithoutKeys(), cancellationToken)).Count > 0;
}
