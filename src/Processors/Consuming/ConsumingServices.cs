using Pipeline.Hosting.Access;
using Pipeline.Hosting.Kafka.Watchdog;
using Pipeline.Hosting.Settings;
using Pipeline.Operations;
using Pipeline.Operations.TrafficRules;
using Pipeline.Processors.Consuming.Cluster;
using Pipeline.Processors.Consuming.Failures;
using Pipeline.Processors.Consuming.Polling;
using Pipeline.Processors.Verification;

namespace Pipeline.Processors.Consuming;

static class ConsumingServices
{
    /// <summary>Adds the services that all consumers share.</summary>
    /// <param name="roles">The roles of this process, which determine the topics that it needs.</param>
    public static void AddConsuming(this IServiceCollection services, IReadOnlySet<string> roles)
    {
        services
            .AddArea<KafkaOptions>(KafkaOptions.Section)
            .Validate<IConfiguration>(
                IsHeaderTrustExplicit,
                $"{KafkaOptions.Section}: with Pipeline:Auth:Mode=Keys, list every topic in EventTopics and RequestTopics and set its TrustHeaders. A producer whose headers are trusted can write as any tenant."
            );
        services.AddSingleton(p => p.GetRequiredService<KafkaOptions>().CreateAdminConfig());
        services.AddKafkaWatchdog(p => p.GetRequiredService<RequiredTopics>().Names);
        services.AddSingleton(p => new RequiredTopics(
            p.GetRequiredService<KafkaOptions>(),
            p.GetRequiredService<KafkaOptions>().GetRequiredTopics(roles)
        ));
        services
            .AddSingleton<TopicDescriber>()
            .AddSingleton<ITopicMetadata, KafkaTopicMetadata>()
            .AddSingleton<TopicSetup>();
        services.AddSingleton<TimestampLookup>().AddSingleton<ITopicCatalog, KafkaTopicCatalog>();
        services.AddSingleton<Servers.TopicConfigReader>();
        services.AddSingleton<IConfiguredTopics, ConfiguredTopics>();
        services.AddSingleton(p =>
            ParseGuard.Create(p.GetRequiredService<ProcessorsOptions>(), p.GetRequiredService<TimeProvider>())
        );
        services.AddSingleton<GroupOffsetStore>().AddKeyedSingleton<GroupOffsets>(KeyedService.AnyKey);
        services.AddVerification();
        services.AddTrafficRuleMonitor();
        services.AddSingleton<FatalErrorHandler>();
    }

    /// <summary>
    /// Checks that every topic sets <c>TrustHeaders</c> if API keys are required. Without broker ACLs, the default
    /// would let one tenant write events as another.
    /// </summary>
    static bool IsHeaderTrustExplicit(KafkaOptions kafka, IConfiguration settings) =>
        !AccessServices.AsksForKeys(settings)
        || new[] { nameof(KafkaOptions.EventTopics), nameof(KafkaOptions.RequestTopics) }
            .Select(name => settings.GetSection($"{KafkaOptions.Section}:{name}").GetChildren().ToList())
            .All(topics =>
                topics.Count > 0 && topics.TrueForAll(t => t[nameof(TopicOptions.TrustHeaders)] is { Length: > 0 })
            );

    /// <summary>Adds a hosted service that runs the processor in its own consumer group.</summary>
    /// <param name="chooseOptions">Returns the consumer's options. By default, all consumers share them.</param>
    public static void AddConsumer<T>(
        this IServiceCollection services,
        Func<IServiceProvider, ProcessorsOptions>? chooseOptions = null
    )
        where T : class, IProcessor
    {
        services.AddSingleton<T>();
        services.AddSingleton<IHostedService>(p =>
            ActivatorUtilities.CreateInstance<ConsumerHost>(
                p,
                p.GetRequiredService<T>(),
                chooseOptions?.Invoke(p) ?? p.GetRequiredService<ProcessorsOptions>()
            )
        );
    }
}
