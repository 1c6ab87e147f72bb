using Pipeline.Operations.Advisor;

namespace Pipeline.Processors.Events;

/// <summary>
/// Gives events-influx twice the default batch and queue sizes, because InfluxDB stores a backlog faster in larger
/// batches. PostgreSQL doesn't.
/// </summary>
static class InfluxBatchSize
{
    /// <summary>The heap limit of a container with 1 GiB.</summary>
    const long MinMemoryBytes = 768 * 1024 * 1024;

    static readonly string[] SizeSettings =
    [
        nameof(ProcessorsOptions.BatchEventsMax),
        nameof(ProcessorsOptions.BatchBytesMax),
        nameof(ProcessorsOptions.QueueRecordsMax),
        nameof(ProcessorsOptions.QueueBytesMax),
    ];

    public static ProcessorsOptions Choose(IServiceProvider services) =>
        Choose(
            services.GetRequiredService<ProcessorsOptions>(),
            services.GetRequiredService<IConfiguration>(),
            services.GetRequiredService<AdvisorOptions>().AutoTune,
            GC.GetGCMemoryInfo().TotalAvailableMemoryBytes
        );

    /// <returns>The shared options if the user or the auto-tuner chooses the sizes, or if memory is scarce.</returns>
    public static ProcessorsOptions Choose(
        ProcessorsOptions shared,
        IConfiguration settings,
        bool autoTune,
        long memoryBytes
    )
    {
        var section = settings.GetSection(ProcessorsOptions.Section);
        if (autoTune || memoryBytes < MinMemoryBytes || SizeSettings.Any(name => section[name] is { Length: > 0 }))
            return shared;
        var own = shared.Copy();
        own.BatchEventsMax *= 2;
        own.BatchBytesMax *= 2;
        own.QueueRecordsMax *= 2;
        own.QueueBytesMax *= 2;
        return own;
    }
}
