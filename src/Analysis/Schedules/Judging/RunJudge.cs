using Pipeline.Analysis.Schedules.Running;
using Pipeline.Sinks.Schedules;

namespace Pipeline.Analysis.Schedules.Judging;

/// <summary>Judges a whole run, by its jobs and by the fields of its events.</summary>
sealed class RunJudge(FieldCheck fields, ScheduledRuns runs)
{
    /// <param name="previousDue">The due time of the last earlier run that judged its data.</param>
    /// <param name="previous">The groups of the previous run.</param>
    public async Task<Verdict> JudgeAsync(
        Schedule schedule,
        DateTime due,
        DateTime? previousDue,
        IReadOnlyList<GroupState> previous,
        IAsyncEnumerable<JobOutcome> jobs,
        CancellationToken cancellationToken
    )
    {
        var findings = schedule.Input.Event is null
            ? new(await HasWorkAsync(schedule, due, cancellationToken), [])
            : await fields.CheckAsync(schedule, due, previousDue, cancellationToken);
        var judge = new ResultJudge(schedule, due, previousDue, findings.HasEvents)
        {
            HasRunBefore = previous.Count > 0 || previousDue is not null,
        };
        var getBaseline = LateAnomalies.GetBaselines(schedule, previous);
        var (groups, shouldRetry, hasTimeout) = (new Dictionary<Subject, GroupState>(), false, false);
        await foreach (var job in jobs)
        {
            shouldRetry |= job.IsTemporary;
            hasTimeout |= job.ErrorCode == JobOutcome.Timeout;
            foreach (var group in judge.Judge(job, getBaseline(job.Subject)))
                groups[group.Subject] =
                    group.State != ScheduleState.Failing && findings.FindFault(group.Subject) is { } fault
                        ? group with
                        {
                            State = ScheduleState.Failing,
                            Reason = fault,
                        }
                        : group;
        }
        // If the events without the grouping field are unusual, that matters more than why they lack it.
        if (findings.LostGroupKey is var (subject, reason) && groups.GetValueOrDefault(subject)?.Alert is null)
            groups[subject] = new(subject, ScheduleState.Failing, reason);
        if (groups.Count == 0)
            return findings.FindFault(Subject.Whole) is { } fault
                ? Verdict.Failure(fault)
                : new([
                    new(Subject.Whole, ScheduleState.NoData, DescribeNoData(schedule, findings))
                    {
                        Judged = new(due, [], []),
                    },
                ]);
        // A retry follows within seconds, so it must find a late anomaly again for anyone to be notified.
        return new(
            [
                .. from state in groups.Values
                select shouldRetry || state.State == ScheduleState.Failing
                    ? state with
                    {
                        Judged = getBaseline(state.Subject),
                    }
                    : state,
            ],
            shouldRetry
        )
        {
            HasTimeout = hasTimeout,
        };
    }

    static string DescribeNoData(Schedule schedule, FieldFindings findings) =>
        schedule.Input.Event?.Name is { } name && !findings.HasEvents
            ? $"No event in the window is named {NearNames.Shown(name)}. If that is unexpected, check its spelling."
            : "No project, user or group has enough data in the window.";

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
