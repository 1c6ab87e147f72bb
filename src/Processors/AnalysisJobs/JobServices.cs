using Microsoft.Extensions.DependencyInjection.Extensions;
using Pipeline.Analysis;
using Pipeline.Analysis.Cache;
using Pipeline.Analysis.Jobs;
using Pipeline.Analysis.Replays;
using Pipeline.Analysis.Schedules;
using Pipeline.Contracts.Analysis;
using Pipeline.Processors.AnalysisJobs.Adapters;
using Pipeline.Processors.AnalysisJobs.Fallback;
using Pipeline.Processors.AnalysisJobs.Invalid;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.DeadLetters;
using Pipeline.Processors.Retries;
using Pipeline.Processors.Retries.RabbitMq;

namespace Pipeline.Processors.AnalysisJobs;

static class JobServices
{
    /// <summary>
    /// Adds the analysis role, which runs jobs from the topic. With RabbitMQ, it also runs retries and long jobs.
    /// </summary>
    public static void AddAnalysisJobs(this IServiceCollection services, bool withRabbitMq)
    {
        services.AddResultProducer();
        services.AddSingleton(p => new JobExecutionStore(
            p.GetRequiredService<NpgsqlDataSource>(),
            ProcessName.Create(),
            p.GetRequiredService<AnalysisSettings>().Lease
        )
        {
            // Without RabbitMQ, no isolation message can be lost, so the window never needs to expire.
            IsolationWindow = withRabbitMq ? TimeSpan.FromMinutes(10) : TimeSpan.FromDays(3650),
        });
        services.AddSingleton<JobClaims>().AddSingleton<JobAdmitter>().AddSingleton<JobAbandoner>();
        services.AddSingleton<InvalidRequestReporter>();
        services.AddSingleton<RunningJobs>().AddHostedService(p => p.GetRequiredService<RunningJobs>());
        services.AddSingleton<JobExecutor>().AddSingleton<JobBatchHandler>();
        if (withRabbitMq)
            services.AddRabbitMqFallback();
        else
            services.AddSingleton<IJobFallback, NoQueueFallback>();
        services.AddConsumer<RequestsProcessor>();
        services.AddSingleton<IJobTopics, KafkaJobTopics>().AddJobReplays(ProcessName.Create());
    }

    public static void AddScheduledJobs(this IServiceCollection services, IReadOnlySet<string> roles, bool withInflux)
    {
        services.TryAddSingleton<TopicProducer>();
        services.AddSingleton<IScheduledJobProducer, ScheduledJobProducer>();
        if (withInflux)
            services.AddSingleton<IScheduledPointWriter, ScheduledPointWriter>();
        services.AddSchedules(withInflux, roles.Contains(Roles.Engine) || roles.Contains(Roles.Analysis));
    }

    static void AddRabbitMqFallback(this IServiceCollection services)
    {
        services
            .AddSingleton<JobPublisher>()
            .AddSingleton<NoQueueFallback>()
            .AddSingleton<OversizedJobs>()
            .AddSingleton<RabbitMqFallback>()
            .AddSingleton<IJobFallback>(p => p.GetRequiredService<RabbitMqFallback>());
        services
            .AddSingleton<JobMessageHandler>()
            .AddRetries(Roles.Analysis, p => p.GetRequiredService<JobMessageHandler>().RetryConsumer);
        foreach (var priority in FairJobLimiter.Shares.Keys)
            services.AddSingleton(new JobQueue(priority.Name(), Roles.Analysis));
        services.AddSingleton<FairJobLimiter>().AddHostedService<JobReceiver>();
    }

    /// <summary>Adds the results-postgres role, which stores results and deletes old jobs and cached results.</summary>
    public static void AddResultsPostgres(this IServiceCollection services)
    {
        services.AddAnalysisSettings();
        services.TryAddSingleton<CachedResults>();
        services.AddSingleton<JobResultStore>().AddConsumer<ResultsProcessor>();
        services
            .AddSingleton<JobCleanupWorker>()
            .AddHostedService(p =>
            {
                var cleanup = p.GetRequiredService<JobCleanupWorker>();
                p.GetRequiredService<JobMetrics>().Observe(cleanup);
                return cleanup;
            });
        services.AddHostedService<CacheCleanupWorker>().AddScheduleMonitor();
    }

    /// <summary>Adds the part of the failures role that produces the errors of dead-lettered jobs.</summary>
    public static void AddDeadJobReporter(this IServiceCollection services)
    {
        services.AddResultProducer();
        services
            .AddSingleton<DeadJobReporter>()
            .AddSingleton(p => new DeadLetterHook(Roles.Analysis, p.GetRequiredService<DeadJobReporter>().ReportAsync));
    }

    static void AddResultProducer(this IServiceCollection services)
    {
        services.TryAddSingleton<TopicProducer>();
        services.TryAddSingleton<ScheduledResultNames>();
        services.TryAddSingleton<ResultProducer>();
    }
}
