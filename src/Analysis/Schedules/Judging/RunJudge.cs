using Pipeline.Analysis.Schedules.Running;
using Pipeline.Sinks.Schedules;

namespace Pipeline.Analysis.Schedules.Judging;

/// <summary>Judges a whole run, by its jobs and by the fields of its events.</summary>
sealed class RunJudge(FieldCheck fields, ScheduledRuns runs)
{
    /// <param name="previousDue">The due time of the last earlier run that judged its data.</param>
    public async Task<Verdict> JudgeAsync(
        Schedule schedule,
        DateTime due,
        DateTime? previousDue,
        IAsyncEnumerable<JobOutcome> jobs,
        CancellationToken cancellationToken
    )
    {
        var (hasEvents, faults) = schedule.Input.Event is null
            ? new(await HasWorkAsync(schedule, due, cancellationToken), [])
            : await fields.CheckAsync(schedule, due, cancellationToken);
        var judge = new ResultJudge(schedule, due, previousDue, hasEvents);
        var (groups, shouldRetry) = (new Dictionary<Subject, GroupState>(), false);
        await foreach (var job in jobs)
        {
            shouldRetry |= job.IsTemporary;
            foreach (var group in judge.Judge(job))
                groups[group.Subject] =
                    group.State != ScheduleState.Failing
                    && (faults.GetValueOrDefault(Subject.Whole) ?? faults.GetValueOrDefault(group.Subject)) is { } fault
                        ? group with
                        {
                            State = ScheduleState.Failing,
                            Reason = fault,
                        }
                        : group;
        }
        return groups.Count > 0 ? new([.. groups.Values], shouldRetry)
            : faults.TryGetValue(Subject.Whole, out var reason) ? Verdict.Failure(reason)
            : new([
                new(Subject.Whole, ScheduleState.NoData, "No project, user or group has enough data in the window."),
            ]);
    }

    /// <summary>With <c>each</c>, only subjects with work get a job.</summary>
    async Task<bool> HasWorkAsync(Schedule schedule, DateTime due, CancellationToken cancellationToken)
    {
        if (schedule.Input.Each != ScheduleFanOut.None)
            return true;
        var (project, user) = await runs.ResolveIdsAsync(
            schedule.Tenant,
            schedule.Input.ProjectId,
            schedule.Input.UserId,
            cancellationToken
        );
        var (from, to) = schedule.GetWindow(due);
        var subjects = await runs.FindSubjectsAsync(
            new(schedule.Tenant, project, 1, 1, EachUser: true),
            from,
            to,
            cancellationToken
        );
        return subjects.Exists(subject => user is null || subject.UserId == user);
    }
}
