using System.Buffers;
using Pipeline.Analysis.EventInputs;
using Pipeline.Analysis.Http;
using Pipeline.Analysis.Jobs;
using Pipeline.Analysis.Schedules.Judging;
using Pipeline.Analysis.Schedules.Running;
using Pipeline.Sinks.EventQueries;

namespace Pipeline.Analysis.Schedules.Previews;

/// <param name="Group">A key and its value, such as <c>data.sensor=front</c>.</param>
sealed record PreviewJob(string? ProjectId, string? UserId, string? Group, JsonElement Response);

/// <param name="TotalJobs">It includes the jobs that didn't run.</param>
sealed record PreviewRun(Verdict Verdict, List<PreviewJob> Jobs, int TotalJobs);

/// <summary>
/// Runs a schedule's analyses on this engine, and judges them as a run does. It creates no job, and bypasses the result
/// cache.
/// </summary>
sealed class PreviewRunner(
    AnalysisSettings settings,
    ScheduledRuns runs,
    RunJudge judge,
    SilenceJudge silence,
    AlgorithmRegistry registry,
    AlgorithmRunner runner,
    StoredInputs inputs,
    EventQueryReader events,
    TimeProvider clock
)
{
    /// <summary>No job starts after this time, so that a slow algorithm still gives a partial preview.</summary>
    static readonly TimeSpan StartWithin = TimeSpan.FromMinutes(1);

    readonly AnalysisEngine _engine = new(registry, runner, TieredResultCache.Disabled, inputs);

    /// <param name="time">The due time, and the time up to which events count for a silence.</param>
    /// <param name="projectId">Selects the jobs of one project.</param>
    public async Task<PreviewRun> RunAsync(
        Schedule schedule,
        (DateTime Due, DateTime Now) time,
        SenderWatch? watch,
        string? projectId,
        int jobsMax,
        CancellationToken cancellationToken
    )
    {
        var (due, now) = time;
        if (ScheduleFaults.Find(schedule, due) is { } reason)
            return new(Verdict.Failure(reason), [], 0);
        if (schedule.Input.Event is not null && await events.HasUnbuiltAsync(cancellationToken))
            return new(Verdict.Failure(EventQueryInputs.Unbuilt), [], 0);
        if (schedule.Input.SilentFor is not null)
            return new(
                await silence.JudgeAsync(schedule, due, now, watch ?? new(due), [], null, cancellationToken),
                [],
                0
            );

        var subjects = await runs.FindSubjectsAsync(schedule, due, cancellationToken);
        if (subjects is [] && ScheduleNameValidator.FindUnknownAlgorithm(schedule, settings, true) is { } unknown)
            return new(Verdict.Failure(unknown), [], 0);
        subjects.RemoveAll(s => projectId is not null && s.ProjectId != projectId);
        List<PreviewJob> jobs = [];
        var started = clock.GetTimestamp();
        // This is the order of a run, except that the job which fails if there are too many groups comes first.
        foreach (var run in subjects.OrderBy(s => $"{s.ProjectId}\0{s.UserId}\0{s.GroupLabel}", StringComparer.Ordinal))
        {
            var response = await ExecuteAsync(schedule.Tenant, schedule.Request(run).Request, cancellationToken);
            jobs.Add(new(run.ProjectId, run.UserId, run.GroupLabel, response));
            if (
                jobs.Count == jobsMax
                || clock.GetElapsedTime(started) > StartWithin
                || ToOutcome(jobs[^1]).ErrorCode == JobOutcome.TooLarge
            )
                break;
        }
        var outcomes = jobs.Select(ToOutcome).ToAsyncEnumerable();
        var verdict = await judge.JudgeAsync(schedule, due, null, [], outcomes, cancellationToken);
        return new(verdict with { ShouldRetry = false }, jobs, subjects.Count);
    }

    static JobOutcome ToOutcome(PreviewJob job)
    {
        var error = JudgedInput.Get(job.Response, "error");
        return new(
            new(job.ProjectId, job.UserId, job.Group),
            GetText(job.Response, "result"),
            GetText(job.Response, "metadata"),
            GetText(error, "code"),
            GetText(error, "message")
        );

        static string? GetText(JsonElement json, string name) =>
            $"{JudgedInput.Get(json, name)}" is { Length: > 0 } text ? text : null;
    }

    async Task<JsonElement> ExecuteAsync(string tenant, byte[] request, CancellationToken cancellationToken)
    {
        var (id, outcome, _) = await AnalysisEndpoints.ExecuteAsync(_engine, tenant, request, cancellationToken);
        var buffer = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(buffer))
            AnalysisResponseWriter.Write(
                json,
                id,
                JobLimits.EnforceSizeLimit(outcome),
                withMetadata: true,
                outcome.Metadata?.Output
            );
        return JsonElement.Parse(buffer.WrittenSpan);
    }
}
