using Confluent.Kafka;
using Pipeline.Analysis.Schedules;
using Pipeline.Hosting.Kafka;
using Pipeline.Hosting.Telemetry;
using Pipeline.Processors.Servers;
using Pipeline.Sinks.AnalysisJobs;

namespace Pipeline.Processors.AnalysisJobs;

/// <param name="Trace">The request's <c>traceparent</c>.</param>
readonly record struct TracedResult(JobKey Key, byte[] Result, byte[]? Trace)
{
    /// <inheritdoc cref="JobResult.InvalidRequestDigest"/>
    public string? InvalidRequestDigest { get; init; }
}

/// <summary>Produces job results. A result that exceeds the topic's size limit is replaced by an error.</summary>
sealed class ResultProducer(
    TopicProducer producer,
    ScheduledResultNames scheduled,
    TopicConfigReader topics,
    KafkaOptions kafka
)
{
    /// <inheritdoc cref="TopicProducer.ProduceAsync"/>
    public async Task ProduceAsync(IReadOnlyCollection<TracedResult> results, CancellationToken cancellationToken)
    {
        var names = await scheduled.ReadAsync(results.Select(r => r.Key), cancellationToken);
        var (topic, messages) = (kafka.ResultsTopic, results.ToDictionary(r => CreateMessage(r, names)));
        var tooLarge = await producer.TryProduceAsync(topic, messages.Keys, cancellationToken);
        if (tooLarge.Count == 0)
            return;
        var limit = ProducerBatchSize.DescribeLimit(
            topic,
            (await topics.ReadCachedAsync(topic, cancellationToken)).MaxBatchBytes
        );
        // An error that is still too large is dropped. Only a huge tenant name can cause that. PostgreSQL rejects such
        // a name, so the job already has a dead letter.
        await producer.TryProduceAsync(
            topic,
            [.. tooLarge.Select(m => CreateMessage(ToTooLargeError(messages[m], limit), names))],
            cancellationToken
        );
    }

    static TracedResult ToTooLargeError(TracedResult result, string limit)
    {
        var message =
            $"The result has {result.Result.Length} bytes and exceeds {limit}. Use POST analyze for larger results.";
        return result with
        {
            Result = JobOutcomes.SerializeAbandoned(result.Key, new JobError("too_large", message, "")),
        };
    }

    static Message<byte[], byte[]> CreateMessage(TracedResult result, Dictionary<JobKey, string> names)
    {
        var key = result.Key;
        var message = new Message<byte[], byte[]>
        {
            Key = Encoding.UTF8.GetBytes(key.RequestId),
            Value = names.TryGetValue(key, out var own)
                ? ScheduledResultNames.AddTo(result.Result, own)
                : result.Result,
        };
        if (key.Tenant != Topics.DefaultTenant)
            message.Headers = [new Header(Topics.TenantHeaderName, Encoding.UTF8.GetBytes(key.Tenant))];
        if (result.Trace is { } trace && Traces.IsSampled(trace))
            (message.Headers ??= []).Add(Topics.TraceHeaderName, trace);
        if (result.InvalidRequestDigest is { } digest)
            (message.Headers ??= []).Add(Topics.InvalidRequestHeaderName, Encoding.ASCII.GetBytes(digest));
        return message;
    }
}
