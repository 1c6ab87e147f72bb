using Confluent.Kafka;
using Microsoft.Extensions.Options;
using Pipeline.Analysis.Jobs;
using Pipeline.Hosting.Kafka;
using Pipeline.Ingest.Events;
using Pipeline.Sinks.AnalysisJobs;

namespace Pipeline.Ingest.Kafka;

/// <summary>Produces analysis jobs to the requests topic.</summary>
sealed class KafkaJobProducer(RecordProducer producer, IOptions<KafkaOptions> kafka, TimeProvider clock) : IJobProducer
{
    public async Task<(JobPosition? Position, string? Error, bool IsTooLarge)> ProduceAsync(
        string tenant,
        string requestId,
        ReadOnlyMemory<byte> request
    )
    {
        var header = new IngestHeader.Template(
            clock.GetUtcNow().ToUnixTimeMilliseconds(),
            tenant,
            null,
            null,
            null,
            null
        );
        var headerBytes = new byte[header.Length(0)];
        header.Write(0, headerBytes);
        var message = new Message<byte[], byte[]>
        {
            Key = Encoding.UTF8.GetBytes(requestId),
            Value = request.ToArray(),
            Headers = [new Header(Topics.IngestHeaderName, headerBytes)],
        };
        var topic = kafka.Value.RequestsTopic;
        var delivery = await producer.ProduceAsync(topic, Partition.Any, message);
        return delivery switch
        {
            { IsTooLarge: true } => (null, ProducerBatchSize.DescribeLimit(topic, null), true),
            { Error: { } error } when MissingTopic.MatchesError(error) => (
                null,
                new MissingTopic(topic, nameof(KafkaOptions.RequestsTopic), error.Code).Message,
                false
            ),
            { Error: { } error } => (null, error.Reason, false),
            _ => (new JobPosition(topic, delivery.Partition, delivery.Offset), null, false),
        };
    }
}
