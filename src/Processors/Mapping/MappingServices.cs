using Microsoft.Extensions.DependencyInjection.Extensions;
using Pipeline.Features.Transforms;
using Pipeline.Hosting.Privacy;
using Pipeline.Hosting.Settings;
using Pipeline.Processors.Consuming;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Processors.Mapping;

static class MappingServices
{
    /// <summary>Adds repairs and mapped topics to the role analysis. Without that role, mapped topics are only reported.</summary>
    public static void AddTransforms(this IServiceCollection services, IConfiguration configuration, bool hasAnalysis)
    {
        var hasMappedTopics = configuration
            .GetSection($"{KafkaOptions.Section}:{nameof(KafkaOptions.MappedTopics)}")
            .Exists();
        if (hasMappedTopics)
            services.AddSingleton<MappingStore>().AddHostedService<MappedTopicReporter>();
        if (!hasAnalysis)
            return;
        services.AddAreaOnDemand<PrivacyOptions>(PrivacyOptions.Section);
        services.AddSingleton<Pseudonyms>().AddSingleton<PrivacyRules>().AddSingleton<IngestSettings>();
        services.AddSessions(RepairWorker.Sessions);
        services.AddHostedService<RepairWorker>();
        if (!hasMappedTopics)
            return;
        services.TryAddSingleton<TombstoneReader>();
        services.AddSingleton<MappedEventProducer>().AddSingleton<BatchMapper>().AddConsumer<MappingProcessor>();
    }
}
