using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Pipeline.Analysis.Schedules.Judging;
using Pipeline.Analysis.Schedules.Points;
using Pipeline.Analysis.Schedules.Running;
using Pipeline.Hosting.Telemetry;
using Pipeline.Sinks.EventQueries;
using Pipeline.Sinks.Influx;
using Pipeline.Sinks.Schedules;

namespace Pipeline.Analysis.Schedules;

static class ScheduleServices
{
    const string PointSessions = "scheduled-points";

    /// <summary>
    /// Registers the schedule services. The host must register <see cref="IScheduledJobProducer"/> and
    /// <see cref="IScheduledPointWriter"/>.
    /// </summary>
    /// <param name="withInflux">
    /// Whether to copy results to InfluxDB. If enabled later, it also copies the older results that are still stored.
    /// </param>
    /// <param name="runsAnalyses">Whether this process also has an engine.</param>
    public static void AddSchedules(this IServiceCollection services, bool withInflux, bool runsAnalyses)
    {
        services.AddAnalysisSettings();
        services
            .AddSingleton<IValidateOptions<AnalysisSettings>, FileValidation>()
            .AddSingleton(p => ActivatorUtilities.CreateInstance<ScheduleList>(p, runsAnalyses));
        services.AddHostedService(p => p.GetRequiredService<ScheduleList>());
        services.AddScheduleJudges();
        services.AddScheduleMonitor();
        services.AddSingleton<EventBacklog>().AddSingleton<ScheduledJobSubmitter>().AddSingleton<ScheduleStore>();
        services.AddSingleton<ScheduleRunner>().AddHostedService<ScheduleWorker>();
        services.AddHostedService<ScheduledRunCleanupWorker>();
        if (!withInflux)
            return;
        services.AddSessions(PointSessions);
        services.AddSingleton(p => new FinishedRuns(
            p.GetRequiredKeyedService<WorkSessions>(PointSessions),
            p.GetRequiredService<InfluxOptions>().Timeout
        ));
        services.AddHostedService<ScheduledPointWorker>();
    }

    /// <summary>Registers what runs and previews share.</summary>
    public static void AddScheduleJudges(this IServiceCollection services)
    {
        services.TryAddSingleton<EventQueryReader>();
        services.TryAddSingleton<ScheduleRegistry>();
        services.TryAddSingleton<ScheduledRuns>();
        services.TryAddSingleton<FieldCheck>();
        services.TryAddSingleton<RunJudge>();
        services.TryAddSingleton<SilenceJudge>();
        services.TryAddSingleton<ScheduleStates>();
        services.TryAddSingleton<Dismissals>();
    }

    public static void AddScheduleMonitor(this IServiceCollection services)
    {
        services.TryAddSingleton<ScheduleStates>();
        services.TryAddSingleton<RunJobs>();
        services.AddHostedService<ScheduleMonitor>();
    }

    /// <summary>Validates the schedule file, even the default one, as part of options validation.</summary>
    sealed class FileValidation : IValidateOptions<AnalysisSettings>
    {
        public ValidateOptionsResult Validate(string? name, AnalysisSettings options) =>
            ScheduleFile.Validate(options.SchedulesPath) is { } problem
                ? ValidateOptionsResult.Fail(
                    $"{AnalysisSettings.Section}:{nameof(AnalysisSettings.SchedulesFile)}: {problem}"
                )
                : ValidateOptionsResult.Success;
    }
}
