using Pipeline.Sinks.AnalysisJobs;

namespace Pipeline.Analysis.Schedules;

/// <summary>Writes the requests of schedules to Kafka. The host implements it.</summary>
interface IScheduledJobProducer
{
    /// <summary>Returns the topic that accepts this tenant's requests, if there is one.</summary>
    string? FindTopic(string tenant);

    /// <summary>Returns the topics that may hold events of this tenant.</summary>
    IEnumerable<string> GetEventTopics(string tenant);

    /// <summary>Returns when the broker has acknowledged every request.</summary>
    Task ProduceAsync(
        string topic,
        IReadOnlyCollection<(NewJob Job, byte[] Request)> requests,
        CancellationToken cancellationToken
    );
}

/// <summary>Writes the results of schedules to InfluxDB. The host implements it.</summary>
interface IScheduledPointWriter
{
    /// <returns>Null on success, or the reason why the tenant's points can't be stored.</returns>
    /// <exception cref="Sinks.Influx.InfluxRejectedException">InfluxDB rejected these points.</exception>
    Task<string?> WriteAsync(string tenant, ReadOnlyMemory<byte> lines, CancellationToken cancellationToken);
}
