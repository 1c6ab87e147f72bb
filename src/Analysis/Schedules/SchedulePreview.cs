using System.Buffers;
using Pipeline.Analysis.Http;
using Pipeline.Analysis.Jobs;
using Pipeline.Analysis.NamedEvents;
using Pipeline.Analysis.Schedules.Judging;
using Pipeline.Analysis.Schedules.Running;
using Pipeline.Hosting.Http;
using Pipeline.Metrics;
using Pipeline.Sinks.Queries;

namespace Pipeline.Analysis.Schedules;

/// <summary>Runs a schedule's analyses on this engine. It creates no job, and bypasses the result cache.</summary>
sealed class SchedulePreview(
    AnalysisSettings settings,
    ScheduledRuns runs,
    ScheduleRegistry stored,
    RunJudge judge,
    SilenceJudge silence,
    AlgorithmRegistry registry,
    AlgorithmRunner runner,
    StoredInputs inputs,
    TimeProvider clock
)
{
    const int MaxJobs = 20;

    /// <summary>No job starts after this time, so that a slow algorithm still gives a partial preview.</summary>
    static readonly TimeSpan StartWithin = TimeSpan.FromMinutes(1);

    readonly AnalysisEngine _engine = new(registry, runner, TieredResultCache.Disabled, inputs);

    /// <param name="at">The due time. A date means its midnight in the schedule's time zone, and null means now.</param>
    /// <param name="projectId">Selects the jobs of one project.</param>
    /// <param name="seesAllTenants">Whether to return the file's error, which can quote any tenant's schedule.</param>
    public async Task<IResult> RunAsync(
        string tenant,
        string name,
        string? at,
        string? projectId,
        bool seesAllTenants,
        CancellationToken cancellationToken
    )
    {
        List<Schedule> schedules;
        try
        {
            // Read the file now, so that the preview shows an edit or its error at once.
            schedules = [.. ScheduleFile.Read(settings.SchedulesPath).Where(s => s.Tenant == tenant)];
        }
        catch (ScheduleException e)
        {
            return new Problem(
                422,
                "invalid_schedules",
                seesAllTenants
                    ? e.Message
                    : "The schedules file is invalid. To see the error, use a key for all tenants, or ask an operator to run pipeline doctor."
            );
        }
        schedules.AddRange(
            from row in await stored.ReadStoredAsync(tenant, cancellationToken)
            select StoredSchedule.Read(tenant, row.Name, JsonElement.Parse(row.Definition))
        );
        if (schedules.Find(s => s.Name == name) is not { } schedule)
        {
            var names = string.Join(", ", schedules.Select(s => s.Name).Distinct().DefaultIfEmpty("none"));
            return new Problem(
                404,
                "unknown_schedule",
                $"There is no schedule {NearNames.Shown(name)}. This tenant's schedules in the database and in the engine's Pipeline:Analysis:SchedulesFile: {names}."
            );
        }
        if (ParseDue(at, schedule.Due.Zone) is not { } due)
            return QueryTime.Invalid("at", acceptsDate: true);

        var (from, to) = schedule.GetWindow(due);
        if (schedule.Fault is null && await FindUnknownNameAsync(schedule, from, to, cancellationToken) is { } fault)
            return new Problem(422, fault.Code, fault.Message);
        var subjects = schedule is { Fault: null, Input.SilentFor: null }
            ? await runs.FindSubjectsAsync(schedule, due, cancellationToken)
            : [];
        subjects.RemoveAll(s => projectId is not null && s.ProjectId != projectId);
        List<object> jobs = [];
        List<JobOutcome> outcomes = [];
        var started = clock.GetTimestamp();
        foreach (var run in subjects.Take(MaxJobs).TakeWhile(_ => clock.GetElapsedTime(started) < StartWithin))
        {
            var response = await ExecuteAsync(tenant, schedule.Request(run).Request, cancellationToken);
            outcomes.Add(ToOutcome(run, response));
            jobs.Add(
                new
                {
                    project_id = run.ProjectId,
                    user_id = run.UserId,
                    group = run.GroupLabel,
                    response,
                }
            );
        }
        var verdict =
            ScheduleFaults.Find(schedule, due) is { } reason ? Verdict.Failure(reason)
            : schedule.Input.SilentFor is not null
                ? await silence.JudgeAsync(schedule, due, due, [], null, cancellationToken)
            : await judge.JudgeAsync(schedule, due, null, outcomes.ToAsyncEnumerable(), cancellationToken);
        return TypedResults.Json(
            new
            {
                schedule = name,
                due_at = due,
                metric = schedule.Input.MetricLabel,
                from,
                to,
                state = verdict.State,
                reason = (verdict with { ShouldRetry = false }).Reason,
                total_jobs = subjects.Count,
                jobs,
            }
        );
    }

    static JobOutcome ToOutcome(ScheduledRun run, JsonElement response)
    {
        var error = JudgedInput.Get(response, "error");
        return new(
            run.Subject,
            GetText(response, "result"),
            GetText(response, "metadata"),
            GetText(error, "code"),
            GetText(error, "message")
        );

        static string? GetText(JsonElement json, string name) =>
            $"{JudgedInput.Get(json, name)}" is { Length: > 0 } text ? text : null;
    }

    /// <summary>Checks a named event like a direct request. Scheduled jobs accept names that no event has.</summary>
    async Task<AnalysisFault?> FindUnknownNameAsync(
        Schedule schedule,
        DateTime from,
        DateTime to,
        CancellationToken cancellationToken
    )
    {
        if (schedule.Input.Event is not { } named)
            return null;
        var keys = schedule.Input.GroupKey is { } key ? [key] : named.GroupBy;
        try
        {
            await inputs.ReadAsync(
                schedule.Tenant,
                named with
                {
                    From = from,
                    To = to,
                    GroupBy = keys,
                },
                requireKnown: true,
                cancellationToken
            );
            return null;
        }
        catch (AnalysisException e)
        {
            // The jobs report the other errors.
            return e.Fault is { Reason: AnalysisFaultCode.InvalidInput, Message: not NamedEventInputs.HiddenTexts }
                ? e.Fault
                : null;
        }
    }

    DateTime? ParseDue(string? text, TimeZoneInfo zone)
    {
        if (text is null)
            return clock.GetUtcNow().UtcDateTime;
        if (!QueryTime.TryRead(TimeParameters.ExpandDate(text, zone, isEnd: false), out var unixUs))
            return null;
        var time = QueryTime.FromUnixUs(unixUs);
        return time > TimeLimits.Beginning && time < TimeLimits.End ? time : null;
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
