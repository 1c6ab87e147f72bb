using Confluent.Kafka;
using Pipeline.Analysis.Schedules;
using Pipeline.Sinks.AnalysisJobs;

namespace Pipeline.Processors.AnalysisJobs.Adapters;

sealed class ScheduledJobProducer(TopicProducer producer, KafkaOptions kafka, TimeProvider clock)
    : IScheduledJobProducer
{
    public string? FindTopic(string tenant) =>
        kafka.Requests.FirstOrDefault(t => t.TrustHeaders || t.Tenant == tenant)?.Name;

    public IEnumerable<string> GetEventTopics(string tenant) =>
        kafka.Events.Where(t => t.TrustHeaders || t.Tenant == tenant).Select(t => t.Name);

    public Task ProduceAsync(
        string topic,
        IReadOnlyCollection<(NewJob Job, byte[] Request)> requests,
        CancellationToken cancellationToken
    ) =>
        producer.ProduceAsync(topic, [.. requests.Select(r => CreateMessage(r.Job.Key, r.Request))], cancellationToken);

    Message<byte[], byte[]> CreateMessage(JobKey key, byte[] request)
    {
        var now = clock.GetUtcNow().ToUnixTimeMilliseconds();
        var header = new IngestHeader.Template(now, key.Tenant, null, null, null, null);
        var headerBytes = new byte[header.Length(0)];
        header.Write(0, headerBytes);
        return new Message<byte[], byte[]>
        {
            Key = Encoding.UTF8.GetBytes(key.RequestId),
            Value = request,
            Headers = [new Header(Topics.IngestHeaderName, headerBytes)],
        };
    }
}

sealed class ScheduledPointWriter(InfluxPoints influx) : IScheduledPointWriter
{
    /// <summary>Points dropped for their age aren't an error, because retention would delete them anyway.</summary>
    public async Task<string?> WriteAsync(
        string tenant,
        ReadOnlyMemory<byte> lines,
        CancellationToken cancellationToken
    ) => (await influx.WriteAsync(tenant, lines, cancellationToken)).SkipReason;
}
