using System.Reflection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Pipeline.Analysis;
using Pipeline.Analysis.Grpc;
using Pipeline.Analysis.Http;
using Pipeline.Analysis.Schedules;
using Pipeline.Features;
using Pipeline.Features.Alerts;
using Pipeline.Features.Imports;
using Pipeline.Features.Labels;
using Pipeline.Features.People;
using Pipeline.Features.Progress;
using Pipeline.Hosting.Access;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Http;
using Pipeline.Hosting.Http.Queries;
using Pipeline.Hosting.Privacy;
using Pipeline.Hosting.Resilience;
using Pipeline.Hosting.Settings;
using Pipeline.Hosting.Telemetry;
using Pipeline.Operations.Advisor;
using Pipeline.Operations.Audit;
using Pipeline.Operations.Discovery;
using Pipeline.Operations.Erasure;
using Pipeline.Operations.Keys;
using Pipeline.Operations.Retention;
using Pipeline.Processors.AnalysisJobs;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.Consuming.Cluster;
using Pipeline.Processors.Consuming.Failures;
using Pipeline.Processors.DeadLetters;
using Pipeline.Processors.Events;
using Pipeline.Processors.Health;
using Pipeline.Processors.Mapping;
using Pipeline.Processors.Retention;
using Pipeline.Processors.Retries;
using Pipeline.Processors.Retries.RabbitMq;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Influx;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Processors;

/// <summary>Composes the Processors host from the features that its roles need.</summary>
static class ProcessorsHost
{
    static readonly string[] Sections =
    [
        KafkaOptions.Section,
        ProcessorsOptions.Section,
        PostgresOptions.Section,
        DeadLetterKeyOptions.Section,
        InfluxOptions.Section,
        BreakerOptions.Section,
        DeadLetterQuotaOptions.Section,
        RabbitMqOptions.Section,
        RetentionOptions.Section,
        AnalysisSettings.Section,
        AuthOptions.Section,
        AuditOptions.Section,
        AdvisorOptions.Section,
        DiscoveryOptions.Section,
        PrivacyOptions.Section,
    ];

    public static string Version =>
        typeof(ProcessorsHost)
            .Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()
            ?.InformationalVersion
        ?? "unknown";

    /// <param name="name">The name shown in logs and in <c>--help</c>.</param>
    public static HostProgram Program(string name) =>
        new(name, Version, Sections)
        {
            Add = builder => builder.AddProcessors(),
            Stop = services => services.GetRequiredService<ProcessorsOptions>().StopTimes,
            Migrate = Migrations.RunAsync,
            Command = (services, args) =>
                args switch
                {
                    ["--accept", .. var accepted] => AcceptCommand.RunAsync(
                        services.GetRequiredService<NpgsqlDataSource>(),
                        services.GetRequiredService<ITopicMetadata>(),
                        accepted
                    ),
                    ["--manage-topic", .. var topic] => ActivatorUtilities
                        .CreateInstance<ManageTopicCommand>(services)
                        .RunAsync(topic),
                    ["--longest-duration", .. var longest] => LongestDurationCommand.RunAsync(
                        services.GetRequiredService<NpgsqlDataSource>(),
                        longest
                    ),
                    _ => null,
                },
            Commands = [AcceptCommand.Usage, ManageTopicCommand.Usage, LongestDurationCommand.Usage],
            LookCloser = ScheduleNameValidator.GetErrors,
            DescribeError = PostgresErrors.Describe,
            AddressSettings = "--urls, ASPNETCORE_URLS and Pipeline:Analysis:GrpcAddress",
            Map = app => app.MapProcessors(),
        };

    public static void AddProcessors(this WebApplicationBuilder builder)
    {
        var (services, configuration) = (builder.Services, builder.Configuration);
        // The roles are needed before the options are validated. Read only this setting, so that the normal validation
        // reports errors in other settings.
        var configuredRoles = configuration[$"{ProcessorsOptions.Section}:{nameof(ProcessorsOptions.Roles)}"];
        var roles = (
            configuredRoles is null ? new ProcessorsOptions() : new ProcessorsOptions { Roles = configuredRoles }
        ).RoleSet;
        var (withRabbitMq, withInflux) = (
            configuration.IsConfigured(RabbitMqOptions.Section),
            configuration.IsConfigured(InfluxOptions.Section)
        );
        services.AddArea<ProcessorsOptions>(ProcessorsOptions.Section);
        services.AddArea<PostgresOptions>(PostgresOptions.Section);
        services.AddArea<DeadLetterKeyOptions>(DeadLetterKeyOptions.Section);
        services.AddRetentionStatus();
        services.AddSingleton(TimeProvider.System).TryAddSingleton<Failpoints>();
        services.AddSingleton<ProcessorMetrics>().AddSingleton<JobMetrics>().AddSingleton<RetryMetrics>();
        services.AddBreakers(FailureClassifier.IsDependencyFailure);
        services.AddPostgres("pipeline-processors", needsSessionState: true);
        services.AddArea<AuditOptions>(AuditOptions.Section);
        services.AddSingleton<KeyStore>().AddSingleton<AuditKeys>().AddSingleton<AuditLog>();
        builder.AddAccess(KeySources.Of);
        services.AddConsuming(roles);
        services.AddSingleton<DeadLetterWriter>().AddSingleton<DeadLetterStore>();
        if (withRabbitMq)
            services.AddSingleton<IQueueRetention>(_ => RabbitMqRetention.FromConfiguration(configuration));
        services.AddMissingServers(roles, withRabbitMq, withInflux);
        builder.AddRoles(roles, withRabbitMq, withInflux);
        services.AddFeatureWorkers(roles, withInflux);
        if (withInflux && (roles.Contains(Roles.EventsInflux) || roles.Contains(Roles.Schedules)))
            services.AddInflux();
        services.AddHealth();
        services.AddAdvisor(ProcessorSnapshots.Describe);
        services.AddAlertSending();
        services.AddTelemetry("System.Runtime");
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.AddServerHeader = false);
    }

    static void AddRoles(
        this WebApplicationBuilder builder,
        IReadOnlySet<string> roles,
        bool withRabbitMq,
        bool withInflux
    )
    {
        var services = builder.Services;
        if (roles.Contains(Roles.EventsPostgres))
            services.AddEventsPostgres();
        if (roles.Contains(Roles.EventsInflux))
            services.AddEventsInflux(withInflux);
        if (roles.Contains(Roles.Failures) && withRabbitMq)
        {
            services.AddFailures();
            services.AddDeadJobReporter();
        }
        if (roles.Contains(Roles.Engine) || roles.Contains(Roles.Analysis))
        {
            services.AddEngine();
            services.AddAnalytics();
            builder.AddGrpcAddresses();
            builder.ConfigureForLargeBodies();
        }
        if (roles.Contains(Roles.Analysis))
            services.AddAnalysisJobs(withRabbitMq);
        services.AddTransforms(builder.Configuration, roles.Contains(Roles.Analysis));
        if (roles.Contains(Roles.ResultsPostgres))
            services.AddResultsPostgres();
        if (roles.Contains(Roles.Schedules))
            services.AddScheduledJobs(roles, withInflux);
    }

    static void AddFeatureWorkers(this IServiceCollection services, IReadOnlySet<string> roles, bool hasInflux)
    {
        services.AddSingleton(AllFeatures.Catalog);
        services.AddLabelInputs();
        services.AddPersonMerges();
        if (roles.Contains(Roles.EventsPostgres))
        {
            services.AddImportWorkers();
            services.AddForecastWorker();
        }
        if (roles.Contains(Roles.EventsInflux) && hasInflux)
            services.AddPointUndo();
        if (roles.Contains(Roles.Analysis))
            services.AddLabelScoring();
    }

    static void MapProcessors(this WebApplication app)
    {
        // Create the counters at startup, so that they are published before their first increment.
        app.Services.GetRequiredService<ProcessorMetrics>().InitializeCounters();
        app.Services.GetRequiredService<JobMetrics>();
        app.Services.GetRequiredService<RetryMetrics>();
        app.Services.GetRequiredService<RetentionMetrics>();
        app.UseStoreErrorLog();
        app.RejectUnknownHostNames();
        app.RejectForeignPages([], GrpcEndpoint.IsCalled, "let the page call Ingest instead of the processors");
        app.UseAccess();
        app.RejectCrossOriginChanges(
            [],
            "Send it to Ingest, or as application/json through a gateway that allows the origin."
        );
        app.RejectRepeatedParameters();
        app.MapHealth();
        app.MapGroup("/api/v1").MapHealth();
        app.MapMetrics();
        if (app.Services.GetService<IAnalysisEngine>() is null)
            return;
        app.MapAnalysis();
        app.MapGroup("").Needs(Scope.Operations, forAllTenants: true).MapEngineState();
        app.MapGroup("").WithMetadata(new GrpcEndpoint()).MapAnalytics();
    }
}
