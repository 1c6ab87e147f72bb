using Pipeline.Analysis.NamedEvents;
using Pipeline.Analysis.Schedules.Running;
using Pipeline.Sinks.NamedEvents;
using Pipeline.Sinks.Schedules;

namespace Pipeline.Analysis.Schedules.Judging;

/// <summary>Judges a schedule with <c>silent_for</c> by the time of each group's newest event.</summary>
sealed class SilenceJudge(NamedEventReader reader, RunJudge runs)
{
    public const int GroupsMax = 1000;

    /// <param name="now">Events up to this time count. It isn't before <paramref name="due"/>.</param>
    /// <param name="known">The groups of the previous run.</param>
    /// <param name="knownAt">
    /// The time up to which <paramref name="known"/> is complete, or null to read the whole window.
    /// </param>
    public async Task<Verdict> JudgeAsync(
        Schedule schedule,
        DateTime due,
        DateTime now,
        IReadOnlyList<GroupState> known,
        DateTime? knownAt,
        CancellationToken cancellationToken
    )
    {
        var (input, limit) = (schedule.Input, schedule.Input.SilentFor!.Value);
        var forgetBefore = due - input.Window;
        var query = NamedEventRequest.CreateQuery(schedule.Tenant, input.Event!) with { GroupBy = input.EachKeys };
        // Read the last limit again, because events can arrive late.
        var from = knownAt - limit > forgetBefore ? knownAt!.Value - limit : forgetBefore;
        query = query with { Scope = query.Scope with { Edges = [from, now] } };
        var read = await reader.ReadLastTimesAsync(query, GroupsMax + 2, cancellationToken);

        // Without groups, nothing is forgotten, also if a change or an erasure has removed what was known.
        if (read is [] && knownAt is null && input.Each == ScheduleFanOut.None)
            read = await reader.ReadLastTimesAsync(
                query with
                {
                    Scope = query.Scope with { Edges = [from.AddDays(-90), from] },
                },
                1,
                cancellationToken
            );

        var charts = known.ToDictionary(group => group.Subject, group => group.Chart);
        var groups = known
            .Where(group =>
                group.LastEventAt is not null
                && (group.LastEventAt >= forgetBefore || input.Each == ScheduleFanOut.None)
            )
            .Select(group => (group.Subject, Time: group.LastEventAt!.Value))
            .Concat(
                read.Where(row => row.Keys is [] or [not null, ..])
                    .Select(row =>
                        (NamedEventSubjects.CreateRun(schedule, due, query, row.Keys).Subject, Time: row.OccurredAt)
                    )
            )
            .GroupBy(row => row.Subject, (subject, rows) => Judge(subject, rows.Max(row => row.Time)))
            .ToList();
        return groups.Count switch
        {
            // This finds out whether a field is the cause.
            0 => await runs.JudgeAsync(schedule, due, null, AsyncEnumerable.Empty<JobOutcome>(), cancellationToken),
            <= GroupsMax => new Verdict(groups),
            _ => Verdict.Failure(
                $"There are more than {GroupsMax} groups. Select fewer with filter or project_id, or shorten window."
            ),
        };

        GroupState Judge(Subject subject, DateTime last)
        {
            var summary = string.Create(
                CultureInfo.InvariantCulture,
                $"No {input.Event!.Name}{subject.Describe()} has arrived since {last:yyyy-MM-dd HH:mm} UTC"
            );
            var state =
                due - last > limit
                    ? new GroupState(subject, ScheduleState.Firing, $"{summary}.") { Alert = summary }
                    : new GroupState(subject, ScheduleState.Ok, "Events are arriving.");
            var chart = charts.GetValueOrDefault(subject);
            var points = (chart?.Times.Zip(chart.Values) ?? [])
                .Where(point => point.First < due)
                .Append((First: due, Second: Math.Max(0, Math.Round((due - last).TotalMinutes, 1))))
                .TakeLast(ScheduleChart.PointsMax)
                .ToList();
            return state with
            {
                LastEventAt = last,
                Chart = new(
                    points.ConvertAll(point => point.First),
                    points.ConvertAll(point => point.Second),
                    [.. points.Where(point => point.Second > limit.TotalMinutes).Select(point => point.First)],
                    Low: null,
                    limit.TotalMinutes
                ),
            };
        }
    }
}
