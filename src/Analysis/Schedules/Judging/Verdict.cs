using Pipeline.Sinks.Schedules;

namespace Pipeline.Analysis.Schedules.Judging;

/// <summary>The states of a run's groups, and the schedule's state that follows from them.</summary>
/// <param name="Groups">At least one, each with its own subject.</param>
/// <param name="ShouldRetry">Whether the run failed for a temporary reason.</param>
sealed record Verdict(IReadOnlyList<GroupState> Groups, bool ShouldRetry = false)
{
    const string LeftWindow = "The group no longer has enough data in the window.";

    /// <summary>The limits on the groups that stay listed after they have left the window.</summary>
    const int LeftGroupsMax = 1000,
        LeftDaysMax = 30;

    /// <summary>Longer than Alertmanager's group_interval, so that the next run can't end an alert unnoticed.</summary>
    static readonly TimeSpan LateAlertMin = TimeSpan.FromMinutes(6);

    /// <summary>The numbers of groups that have no state of their own.</summary>
    public (int Firing, int Ok) Unlisted { get; init; }

    /// <summary>The dismissals that still apply. Null unless the run read all senders.</summary>
    public string[]? Dismissed { get; init; }

    /// <summary>Whether a job timed out, which cancels the others.</summary>
    public bool HasTimeout { get; init; }

    public ScheduleState State => Groups.Max(group => group.State);

    /// <summary>The finding that <see cref="Reason"/> begins with, if the schedule fires.</summary>
    public AlertFinding? Finding => State == ScheduleState.Firing ? Worst.Finding : null;

    public string Reason
    {
        get
        {
            var counts = Groups.Where(group => group.Subject != Subject.Whole).ToLookup(group => group.State);
            var (state, total) = (State, counts.Sum(same => same.Count()) + Unlisted.Firing + Unlisted.Ok);
            var count = counts[state].Count() + (state == ScheduleState.Firing ? Unlisted.Firing : Unlisted.Ok);
            var withoutData = state == ScheduleState.NoData ? 0 : counts[ScheduleState.NoData].Count();
            return Worst.Reason
                + (
                    count == 0 || total == 1 ? ""
                    : state == ScheduleState.Firing ? $" Groups that are firing: {count} of {total}."
                    : $" This applies to {count} of {total} groups."
                )
                + (withoutData > 0 ? $" Groups without data: {withoutData}." : "")
                + (ShouldRetry ? " The run will be tried again." : "");
        }
    }

    GroupState Worst => Groups.MaxBy(group => group.State)!;

    public static Verdict Failure(string reason, bool shouldRetry = false) =>
        new([new(Subject.Whole, ScheduleState.Failing, reason)], shouldRetry);

    /// <summary>
    /// Continues the groups of the previous run. A failure says nothing about the data, so it forgets nothing, and
    /// doesn't resolve an alert at once. 65 hours reach from Friday evening to Monday morning.
    /// </summary>
    public Verdict After(IReadOnlyList<GroupState> previous, Schedule schedule, DateTime now)
    {
        var keepUntil = now.AddHours(schedule.BucketName is "minute" or "hour" ? 4 : 65);
        var earlier = previous.ToDictionary(group => group.Subject);
        var failure = Groups.FirstOrDefault(group => group.State == ScheduleState.Failing);
        // One group's fault doesn't explain why another has no result.
        var isCutShort = ShouldRetry || HasTimeout || Groups.All(group => group.State == ScheduleState.Failing);
        var missing = previous
            .ExceptBy(Groups.Select(group => group.Subject), group => group.Subject)
            .ToLookup(old => isCutShort && failure is not null && old.Reason != LeftWindow);
        var failed =
            from old in missing[true]
            where HasAlert(old) || old.LastEventAt is not null || old.Judged is { Values.Count: > 0 }
            select new GroupState(old.Subject, ScheduleState.Failing, failure!.Reason);
        var start = schedule.GetWindow(now).From;
        var left =
            from old in missing[false]
            where old.Subject != Subject.Whole && old.Judged?.DueAt > now.AddDays(-LeftDaysMax)
            orderby old.Judged!.DueAt descending
            select new GroupState(old.Subject, ScheduleState.NoData, LeftWindow)
            {
                Judged = old.Judged! with { Values = old.Judged.Values.Where(row => row.Key >= start).ToDictionary() },
            };
        return this with { Groups = [.. Groups.Concat(failed).Select(Continue), .. left.Take(LeftGroupsMax)] };

        bool HasAlert(GroupState? old) => old?.Alert is not null && !(old.AlertUntil <= now);

        GroupState Continue(GroupState group)
        {
            var old = earlier.GetValueOrDefault(group.Subject);
            if (group.Alert is not null)
                return group with { AlertSince = HasAlert(old) ? old!.AlertSince : now };
            if (old is null)
                return group;
            if (group.State != ScheduleState.Failing)
                return old is { Finding.IsLate: true } && old.AlertSince + LateAlertMin > now
                    ? group with
                    {
                        Alert = old.Alert,
                        Finding = old.Finding,
                        AlertSince = old.AlertSince,
                        AlertUntil = old.AlertSince + LateAlertMin,
                    }
                    : group;
            return HasAlert(old)
                ? old with
                {
                    State = group.State,
                    Reason = group.Reason,
                    AlertUntil = old.AlertUntil ?? keepUntil,
                }
                : group with
                {
                    Judged = old.Judged,
                    LastEventAt = old.LastEventAt,
                };
        }
    }
}
