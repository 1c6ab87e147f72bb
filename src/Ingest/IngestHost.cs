using System.Reflection;
using Microsoft.AspNetCore.Cors.Infrastructure;
using Microsoft.Extensions.Options;
using Npgsql;
using Pipeline.Analysis;
using Pipeline.Analysis.Gateway;
using Pipeline.Analysis.Jobs;
using Pipeline.Analysis.Jobs.Requests;
using Pipeline.Features;
using Pipeline.Features.Connectors;
using Pipeline.Features.Imports.Publishing;
using Pipeline.Features.People.Names;
using Pipeline.Hosting.Privacy;
using Pipeline.Hosting.Settings;
using Pipeline.Hosting.Telemetry;
using Pipeline.Ingest.Backlog;
using Pipeline.Ingest.Docs;
using Pipeline.Ingest.Events;
using Pipeline.Ingest.Health;
using Pipeline.Ingest.Imports;
using Pipeline.Ingest.Kafka;
using Pipeline.Ingest.Limits;
using Pipeline.Ingest.Privacy;
using Pipeline.Ingest.Status;
using Pipeline.Ingest.Transforms;
using Pipeline.Ingest.Web;
using Pipeline.Operations;
using Pipeline.Operations.Advisor;
using Pipeline.Operations.Audit;
using Pipeline.Operations.Discovery;
using Pipeline.Operations.Keys;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Influx;
using Pipeline.Sinks.Postgres;
using Pipeline.Sinks.Postgres.Schema;

namespace Pipeline.Ingest;

/// <summary>Composes the Ingest host from its features.</summary>
static class IngestHost
{
    static readonly string[] Sections =
    [
        KafkaOptions.Section,
        IngestOptions.Section,
        PostgresOptions.Section,
        InfluxOptions.Section,
        EngineOptions.Section,
        AuthOptions.Section,
        AuditOptions.Section,
        DiscoveryOptions.Section,
        LimitOptions.Section,
        PrivacyOptions.Section,
        ConnectorOptions.Section,
        AdvisorOptions.Section,
    ];

    public static string Version =>
        typeof(IngestHost).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion
        ?? "unknown";

    /// <param name="name">The name shown in logs and in <c>--help</c>.</param>
    public static HostProgram Program(string name) =>
        new(name, Version, Sections)
        {
            Add = builder => builder.AddIngest(),
            Stop = services => services.GetRequiredService<IngestOptions>().StopTimes,
            Migrate = Migrations.RunAsync,
            DescribeError = PostgresErrors.Describe,
            Map = app => app.MapIngest(),
        };

    public static void AddIngest(this WebApplicationBuilder builder)
    {
        var services = builder.Services;
        services.AddIngestOptions();
        services.AddSingleton(TimeProvider.System);
        services.AddPostgres("pipeline-ingest", needsSessionState: false);
        services.AddQueryPool();
        builder.AddAccess(KeySources.Of);
        services.AddLimits();
        services.AddPrivacy();
        services.AddEvents();
        services.AddBacklog();
        services.AddOperations();
        services.AddKafkaOperations();
        services.AddAnalysisApi();
        services.AddEngineDiscovery(p => p.GetRequiredService<EngineOptions>().Engines);
        services.AddSingleton<IJobProducer, KafkaJobProducer>().AddSingleton<IJobRecordReader, KafkaJobRecordReader>();
        services.AddSingleton(AllFeatures.Catalog).AddFeatures(builder.Configuration);
        services.AddSingleton<IImportPublisher, ImportPublisher>();
        services.AddSingleton<IEventsTopic, EventsTopicEndOffsetReader>();
        services.AddTransforms();
        services.AddHealth();
        services.AddStatus();
        services.AddAdvisor(IngestSnapshots.Describe);
        services.AddTelemetry("System.Runtime", "Microsoft.AspNetCore.Hosting", "Microsoft.AspNetCore.Server.Kestrel");
        services.AddApiDocs();
        services.AddCors().AddSingleton<ICorsPolicyProvider, CorsPolicies>();
        builder.AddWebServer();
    }

    static void AddIngestOptions(this IServiceCollection services)
    {
        services.AddArea<KafkaOptions>(KafkaOptions.Section);
        services
            .AddArea<IngestOptions>(IngestOptions.Section)
            .Validate<IOptions<KafkaOptions>>(
                OutlastsDeliveryTimeout,
                $"{IngestOptions.Section}:{nameof(IngestOptions.StopBudget)}: must be longer than {KafkaOptions.Section}:{nameof(KafkaOptions.DeliveryTimeout)}, so that requests in progress can finish during a shutdown."
            );
        services.AddArea<PostgresOptions>(PostgresOptions.Section);
        services.AddArea<DeadLetterKeyOptions>(DeadLetterKeyOptions.Section);
    }

    static bool OutlastsDeliveryTimeout(IngestOptions ingest, IOptions<KafkaOptions> kafka)
    {
        try
        {
            return ingest.StopBudget > kafka.Value.DeliveryTimeout;
        }
        catch (OptionsValidationException)
        {
            // The Kafka section reports its own errors.
            return true;
        }
    }

    static void AddPrivacy(this IServiceCollection services)
    {
        services.AddArea<PrivacyOptions>(PrivacyOptions.Section);
        services.AddSingleton<Pseudonyms>().AddSingleton<PrivacyRules>().AddSingleton<EventPrivacy>();
        services.AddSingleton<INameFilter>(p => p.GetRequiredService<EventPrivacy>());
    }
}
