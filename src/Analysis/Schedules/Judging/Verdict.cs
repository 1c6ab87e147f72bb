using Pipeline.Sinks.Schedules;

namespace Pipeline.Analysis.Schedules.Judging;

/// <summary>The states of a run's groups, and the schedule's state that follows from them.</summary>
/// <param name="Groups">At least one, each with its own subject.</param>
/// <param name="ShouldRetry">Whether the run failed for a temporary reason.</param>
sealed record Verdict(IReadOnlyList<GroupState> Groups, bool ShouldRetry = false)
{
    public ScheduleState State => Groups.Max(group => group.State);

    public string Reason
    {
        get
        {
            var (state, all) = (State, Groups.Where(group => group.Subject != Subject.Whole).ToList());
            var count = all.Count(group => group.State == state);
            return Groups.First(group => group.State == state).Reason
                + (
                    count == 0 || all.Count == 1 ? ""
                    : state == ScheduleState.Firing ? $" Groups that are firing: {count} of {all.Count}."
                    : $" This applies to {count} of {all.Count} groups."
                )
                + (ShouldRetry ? " The run will be tried again." : "");
        }
    }

    public static Verdict Failure(string reason, bool shouldRetry = false) =>
        new([new(Subject.Whole, ScheduleState.Failing, reason)], shouldRetry);

    /// <summary>
    /// Continues the alerts of the previous run. A failure says nothing about the data, so it doesn't resolve an alert
    /// at once. 65 hours reach from Friday evening to Monday morning.
    /// </summary>
    public Verdict After(IReadOnlyList<GroupState> previous, Schedule schedule, DateTime now)
    {
        var keepUntil = now.AddHours(schedule.BucketName is "minute" or "hour" ? 4 : 65);
        var alerts = previous
            .Where(group => group.Alert is not null && !(group.AlertUntil <= now))
            .ToDictionary(group => group.Subject);
        var failure = Groups.FirstOrDefault(group => group.State == ScheduleState.Failing);
        var missing = failure is null ? [] : alerts.Keys.Except(Groups.Select(group => group.Subject));
        return this with
        {
            Groups =
            [
                .. Groups
                    .Concat(missing.Select(subject => new GroupState(subject, ScheduleState.Failing, failure!.Reason)))
                    .Select(Continue),
            ],
        };

        GroupState Continue(GroupState group) =>
            (group, alerts.GetValueOrDefault(group.Subject)) switch
            {
                ({ Alert: not null }, var old) => group with { AlertSince = old?.AlertSince ?? now },
                ({ State: ScheduleState.Failing }, { } old) => old with
                {
                    State = group.State,
                    Reason = group.Reason,
                    AlertUntil = old.AlertUntil ?? keepUntil,
                },
                _ => group,
            };
    }
}
