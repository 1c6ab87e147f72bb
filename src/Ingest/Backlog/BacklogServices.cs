using Pipeline.Sinks.Offsets;

namespace Pipeline.Ingest.Backlog;

static class BacklogServices
{
    public static void AddBacklog(this IServiceCollection services) =>
        services
            .AddSingleton<TopicBacklog>()
            .AddSingleton<BacklogProbe>()
            .AddSingleton<StoredOffsetReader>()
            .AddHostedService<BacklogMonitor>();
}
