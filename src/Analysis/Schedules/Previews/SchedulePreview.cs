using Pipeline.Analysis.EventInputs;
using Pipeline.Analysis.Schedules.Judging;
using Pipeline.Analysis.Schedules.Running;
using Pipeline.Hosting.Http;
using Pipeline.Metrics;
using Pipeline.Sinks.Queries;

namespace Pipeline.Analysis.Schedules.Previews;

/// <summary>Previews a run of a schedule in the file or the database, with the responses of its first jobs.</summary>
sealed class SchedulePreview(
    AnalysisSettings settings,
    ScheduleRegistry stored,
    Dismissals dismissals,
    FieldCheck fields,
    PreviewRunner runner,
    StoredInputs inputs,
    TimeProvider clock
)
{
    const int MaxJobs = 20;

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
        if (
            schedule.Fault is null
            && await FindUnknownNameAsync(schedule, from, to, cancellationToken) is { } fault
            && await fields.FindArrayAsync(schedule, due, null, cancellationToken) is null
        )
            return new Problem(422, fault.Code, fault.Message);
        var watch = at is null ? await dismissals.ReadAsync(tenant, name, cancellationToken) : null;
        var run = await runner.RunAsync(schedule, (due, due), watch, projectId, MaxJobs, cancellationToken);
        return TypedResults.Json(
            new
            {
                schedule = name,
                due_at = due,
                metric = schedule.Input.MetricLabel,
                from,
                to,
                state = run.Verdict.State,
                reason = run.Verdict.Reason,
                total_jobs = run.TotalJobs,
                jobs = run.Jobs.Select(job => new
                {
                    project_id = job.ProjectId,
                    user_id = job.UserId,
                    group = job.Group,
                    response = job.Response,
                }),
            }
        );
    }

    /// <summary>Checks a query of events like a direct request. Scheduled jobs accept names that no event has.</summary>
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
            // Jobs filter by the key of each. Here it is a group, which can't be combined with several fields.
            foreach (var field in named.Fields.DefaultIfEmpty())
                await inputs.ReadAsync(
                    schedule.Tenant,
                    named with
                    {
                        From = from,
                        To = to,
                        GroupBy = keys,
                        Value = field,
                        Values = null,
                    },
                    requireKnown: true,
                    cancellationToken
                );
            return null;
        }
        catch (AnalysisException e)
        {
            // The jobs report the other errors.
            return e.Fault is { Reason: AnalysisFaultCode.InvalidInput, Message: not EventQueryInputs.HiddenTexts }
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
        var time = UnixTime.FromUs(unixUs);
        return time > TimeLimits.Beginning && time < TimeLimits.End ? time : null;
    }
}
