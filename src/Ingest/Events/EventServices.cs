using Pipeline.Hosting.Kafka.Watchdog;
using Pipeline.Hosting.Resilience;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.IngestCounts;

namespace Pipeline.Ingest.Events;

static class EventServices
{
    public static void AddEvents(this IServiceCollection services)
    {
        services.AddSingleton(p => new InFlightBytes(p.GetRequiredService<IngestOptions>().InFlightBytesMax));
        services.AddKeyedSingleton(EventEndpoints.ParseLimiterKey, new ConcurrencyLimiter(Environment.ProcessorCount));
        services.AddSingleton(p => p.GetRequiredService<KafkaOptions>().CreateAdminConfig());
        services.AddKafkaWatchdog(p => [p.GetRequiredService<KafkaOptions>().EventsTopic]);
        services.AddSingleton<EventProducer>().AddSingleton<RecordProducer>().AddSingleton<IngestMetrics>();
        services.AddSingleton<IngestCountWriter>().AddSingleton<IngestCounts>();
        services.AddHostedService(p => p.GetRequiredService<IngestCounts>());
        services.AddSingleton<RejectionCounter>().AddHostedService(p => p.GetRequiredService<RejectionCounter>());
        services.AddSingleton<AcceptedOffsets>().AddHostedService(p => p.GetRequiredService<AcceptedOffsets>());
        services.AddSingleton<FloodReader>().AddSingleton<FloodedTenantMonitor>();
        services.AddHostedService(p => p.GetRequiredService<FloodedTenantMonitor>());
        services.AddHostedService<FlushAtShutdown>();
    }

    /// <summary>Waits for outstanding delivery reports. Usually there are none: each request awaits its own.</summary>
    sealed class FlushAtShutdown(EventProducer producer) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) =>
            Task.Run(() => producer.Flush(cancellationToken), CancellationToken.None);
    }
}
