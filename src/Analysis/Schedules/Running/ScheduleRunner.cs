using Pipeline.Analysis.Native;
using Pipeline.Analysis.Schedules.Judging;
using Pipeline.Sinks.EventQueries;
using Pipeline.Sinks.Schedules;

namespace Pipeline.Analysis.Schedules.Running;

/// <summary>Takes a schedule's run through its phases. <c>Schedules/README.md</c> has the order of effects.</summary>
sealed class ScheduleRunner(
    ScheduleStore store,
    ScheduleStates states,
    ScheduleList list,
    EventBacklog backlog,
    EventQueryReader events,
    ScheduledJobSubmitter submitter,
    RunJobs jobs,
    RunJudge judge,
    SilenceJudge silence,
    Dismissals dismissals,
    AnalysisSettings settings,
    ILogger<ScheduleRunner> log
)
{
    /// <summary>A run that makes no progress for this long makes its schedule fail.</summary>
    static readonly TimeSpan StalledAfter = TimeSpan.FromMinutes(10);

    readonly Dictionary<string, BacklogWait> _waits = [];

    /// <summary>Takes all steps that are possible now. A failure ends the run, which is then tried again.</summary>
    public async Task AdvanceAsync(Schedule schedule, ScheduleRow row, CancellationToken cancellationToken)
    {
        try
        {
            while (await StepAsync(schedule, row, cancellationToken) is { } next)
                row = next;
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested && row.Phase != RunPhase.Done)
        {
            log.ScheduleFailed(schedule.Name, e.Message);
            var verdict = Verdict.Failure(
                "The run was interrupted. The processors' log has the error.",
                shouldRetry: true
            );
            await FinishAsync(schedule, row, verdict, cancellationToken);
        }
    }

    /// <returns>The saved row if another step can follow at once.</returns>
    Task<ScheduleRow?> StepAsync(Schedule schedule, ScheduleRow row, CancellationToken cancellationToken) =>
        row.Phase switch
        {
            RunPhase.Done => store.SaveAsync(Start(schedule, row), verdict: null, cancellationToken),
            RunPhase.Waiting => WaitAsync(schedule, row, cancellationToken),
            _ => FollowAsync(schedule, row, cancellationToken),
        };

    /// <summary>Starts the latest run that is due, or else the retry.</summary>
    static ScheduleRow Start(Schedule schedule, ScheduleRow row)
    {
        row = row with { Phase = RunPhase.Waiting, RetryAt = null };
        return row.NextRunAt <= row.ReadAt
            ? row with
            {
                DueAt = schedule.Due.GetPreviousOccurrence(row.ReadAt),
                NextRunAt = schedule.Due.GetNextOccurrence(row.ReadAt),
                RunId = 0,
                Failures = 0,
            }
            : row with
            {
                RunId = new DateTimeOffset(row.ReadAt).ToUnixTimeMilliseconds(),
            };
    }

    async Task<ScheduleRow?> WaitAsync(Schedule schedule, ScheduleRow row, CancellationToken cancellationToken)
    {
        var isSilence = schedule.Input.SilentFor is not null;
        if (
            (ScheduleFaults.Find(schedule, row.ReadAt) ?? (isSilence ? null : submitter.CheckTopic(schedule.Tenant))) is
            { } fault
        )
            return await FinishAsync(schedule, row, Verdict.Failure(fault), cancellationToken);
        if (!_waits.TryGetValue(schedule.Key, out var wait) || (wait.DueAt, wait.RunId) != (row.DueAt, row.RunId))
            wait = _waits[schedule.Key] = new BacklogWait(row.DueAt, row.RunId, row.ReadAt);
        row = row with { IsComplete = await backlog.IsCountedAsync(schedule, wait, cancellationToken) };
        if (row.IsErasing || !row.IsComplete && row.ReadAt < wait.Since + settings.ScheduleWaitMax)
        {
            var reason = row.IsErasing
                ? "The run is waiting for an erasure to finish."
                : "The run is waiting for its events to be stored.";
            return await ReportIfStalledAsync(row, wait.Since, reason, cancellationToken);
        }
        // A run also reads what came before its window, and would mistake unbuilt events for a silence.
        if (schedule.Input.Event is not null && await events.HasUnbuiltAsync(cancellationToken))
        {
            const string Unbuilt =
                "The run is waiting for the events from before the upgrade to be prepared for queries.";
            return await ReportIfStalledAsync(row, wait.Since, Unbuilt, cancellationToken);
        }
        if (isSilence)
            return await JudgeAsync(schedule, row, hasTimeout: false, cancellationToken);
        var mayHang = !NativeAlgorithms.ByName.ContainsKey(schedule.Algorithm);
        return await SubmitAsync(schedule, row, limit: mayHang ? 1 : int.MaxValue, cancellationToken);
    }

    async Task<ScheduleRow?> SubmitAsync(
        Schedule schedule,
        ScheduleRow row,
        int limit,
        CancellationToken cancellationToken
    )
    {
        if (await submitter.SubmitAsync(schedule, row, limit, cancellationToken) is not { } subjects)
            return null;
        // Without a job, nothing else would report a misspelled algorithm.
        if (subjects == 0 && list.FindUnknownAlgorithm(schedule) is { } unknown)
            return await FinishAsync(schedule, row, Verdict.Failure(unknown), cancellationToken);
        return await store.SaveAsync(
            row with
            {
                Phase = subjects > limit ? RunPhase.Probing : RunPhase.Running,
            },
            verdict: null,
            cancellationToken
        );
    }

    async Task<ScheduleRow?> FollowAsync(Schedule schedule, ScheduleRow row, CancellationToken cancellationToken)
    {
        var progress = await jobs.ReadProgressAsync(row, cancellationToken);
        if (progress is { Unfinished: > 0, HasTimeout: false })
        {
            const string Reason =
                "The jobs of the run aren't finishing. Check the roles analysis and results-postgres.";
            var expectedAt = progress.ChangedAt!.Value.AddMilliseconds(
                Math.Min(schedule.TimeoutMs, settings.JobTimeoutMax.TotalMilliseconds)
            );
            // The jobs may be lost, so they must not hold up the next run.
            return row.ReadAt > expectedAt + StalledAfter && row.NextRunAt <= row.ReadAt
                ? await FinishAsync(schedule, row, Verdict.Failure(Reason), cancellationToken)
                : await ReportIfStalledAsync(row, expectedAt, Reason, cancellationToken);
        }
        return row.Phase == RunPhase.Probing && progress is { HasTimeout: false, HasTemporaryError: false }
            ? await SubmitAsync(schedule, row, int.MaxValue, cancellationToken)
            : await JudgeAsync(schedule, row, progress.HasTimeout, cancellationToken);
    }

    async Task<ScheduleRow?> ReportIfStalledAsync(
        ScheduleRow row,
        DateTime since,
        string reason,
        CancellationToken cancellationToken
    )
    {
        if (row.ReadAt > since + StalledAfter && row.Reason != reason)
            await store.SaveAsync(
                row with
                {
                    State = ScheduleState.Failing,
                    Reason = reason,
                },
                verdict: null,
                cancellationToken
            );
        return null;
    }

    async Task<ScheduleRow?> JudgeAsync(
        Schedule schedule,
        ScheduleRow row,
        bool hasTimeout,
        CancellationToken cancellationToken
    )
    {
        if (!row.IsComplete)
        {
            const string Reason = "The events were not stored within Pipeline:Analysis:ScheduleWaitMax.";
            return await FinishAsync(schedule, row, Verdict.Failure(Reason, shouldRetry: true), cancellationToken);
        }
        var due = row.DueAt!.Value;
        var previous = await ReadGroupsAsync(row, cancellationToken);
        var verdict = schedule.Input.SilentFor is null
            ? await judge.JudgeAsync(
                schedule,
                due,
                row.EarlierDueAt,
                previous,
                jobs.ReadOutcomesAsync(row, cancellationToken),
                cancellationToken
            )
            : await silence.JudgeAsync(
                schedule,
                due,
                row.ReadAt,
                await dismissals.ReadAsync(row.Tenant, row.Name, cancellationToken) ?? new(due),
                previous,
                // After a failure or an erasure, the stored groups are incomplete.
                previousDue: row is { State: not ScheduleState.Failing, IsErased: false } ? row.JudgedDueAt : null,
                cancellationToken
            );
        if (!hasTimeout && !verdict.ShouldRetry && verdict.Groups.Any(group => group.State != ScheduleState.Failing))
            row = row with { PreviousDueAt = row.EarlierDueAt, JudgedDueAt = due };
        return await FinishAsync(schedule, row, verdict, cancellationToken, previous);
    }

    /// <summary>Of the groups of an earlier definition, only the alerts continue.</summary>
    async Task<List<GroupState>> ReadGroupsAsync(ScheduleRow row, CancellationToken cancellationToken) =>
        (await states.ReadGroupsAsync(row.Tenant, row.Name, cancellationToken)).ConvertAll(group =>
            row.JudgedDueAt is null ? group with { Judged = null, LastEventAt = null, Chart = null } : group
        );

    /// <returns>Null, because no step follows.</returns>
    async Task<ScheduleRow?> FinishAsync(
        Schedule schedule,
        ScheduleRow row,
        Verdict verdict,
        CancellationToken cancellationToken,
        List<GroupState>? previous = null
    )
    {
        verdict = verdict.After(previous ?? await ReadGroupsAsync(row, cancellationToken), schedule, row.ReadAt);
        var finished = row with
        {
            Phase = RunPhase.Done,
            State = verdict.State,
            Reason = verdict.Reason,
            IsErased = row.IsErased && verdict.ShouldRetry,
            Failures = verdict.ShouldRetry ? row.Failures + 1 : 0,
            RetryAt = verdict.ShouldRetry ? row.ReadAt.AddSeconds(Math.Min(10 * Math.Pow(2, row.Failures), 900)) : null,
        };
        if (await store.SaveAsync(finished, verdict, cancellationToken) is null)
            return null;
        _waits.Remove(schedule.Key);
        log.ScheduleJudged(schedule.Name, row.DueAt!.Value, verdict.State);
        if (verdict.State == ScheduleState.Failing)
            await jobs.CancelOthersAsync(cancellationToken);
        return null;
    }
}
