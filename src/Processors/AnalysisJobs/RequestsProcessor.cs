using Confluent.Kafka;
using Pipeline.Analysis;
using Pipeline.Analysis.Python;
using Pipeline.Contracts.Analysis;
using Pipeline.Hosting.Telemetry;
using Pipeline.Processors.AnalysisJobs.Fallback;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.Consuming.Batches;
using Pipeline.Processors.Consuming.Failures;
using Pipeline.Processors.Consuming.Polling;
using Pipeline.Processors.Retries;
using Pipeline.Processors.Verification;

namespace Pipeline.Processors.AnalysisJobs;

/// <summary>
/// Runs the jobs of <c>analysis.requests</c>. Offsets are stored in Kafka, and advance after every outcome is recorded.
/// </summary>
sealed class RequestsProcessor(
    KafkaOptions kafka,
    AnalysisSettings settings,
    PythonEngine python,
    IJobFallback fallback,
    [FromKeyedServices(Roles.Analysis)] GroupOffsets offsets,
    IServiceProvider services
) : IProcessor
{
    public string Name => Roles.Analysis;

    public IReadOnlyList<string> TopicNames { get; } = [.. kafka.Requests.Select(t => t.Name)];

    /// <summary>Zero, because clients are waiting. Under load, records still accumulate into batches.</summary>
    public TimeSpan? Linger => TimeSpan.Zero;

    public int? MaxConcurrentBatches => settings.ConcurrentBatchesMax;

    /// <summary>
    /// Waits for the queues to be declared. Without RabbitMQ, waits for Python instead, so that Python jobs aren't
    /// abandoned during startup.
    /// </summary>
    public Task WaitUntilReadyAsync(CancellationToken cancellationToken) =>
        fallback.WaitUntilReadyAsync(python, cancellationToken);

    public IPartitionProcessor Open(TopicPartition partition, IRecordSource source) =>
        ActivatorUtilities.CreateInstance<RequestsPartition>(
            services,
            partition,
            kafka.Requests.First(t => t.Name == partition.Topic),
            source
        );

    public Task SaveOffsetAsync(TopicPartition partition, long nextOffset, CancellationToken cancellationToken) =>
        offsets.SaveAsync(partition, nextOffset, cancellationToken);
}

sealed class RequestsPartition(
    TopicPartition partition,
    TopicOptions topic,
    IRecordSource source,
    [FromKeyedServices(Roles.Analysis)] GroupOffsets offsets,
    PartitionVerifierFactory createVerifier,
    JobBatchHandler handler,
    ParseGuard parseGuard,
    JobMetrics metrics,
    TimeProvider clock
) : IPartitionProcessor
{
    /// <summary>Jobs per database round trip. More would delay the first results and use more memory.</summary>
    const int BatchSize = 64;

    /// <summary>It has no timer, so it needs no disposal.</summary>
    readonly CancellationTokenSource _stopping = new();

    ConsumerPartition? _partition;

    public PartitionCounts Counts { get; private set; } = PartitionCounts.None;

    public PartitionVerifier Verifier { get; } = createVerifier(partition, PastHeadAction.MoveHead);

    public async Task<long> AcquireAsync(CancellationToken cancellationToken)
    {
        var start = await offsets.FindStartAsync(partition, source, Verifier, cancellationToken);
        Counts += new PartitionCounts(LostOffsets: start.LostOffsets);
        _partition = new ConsumerPartition(Roles.Analysis, partition.Topic, start.TopicId, partition.Partition.Value);
        return start.Offset;
    }

    public async Task<long> ProcessAsync(RecordBatch batch, CancellationToken cancellationToken)
    {
        await Verifier.VerifyAsync(batch, cancellationToken);
        for (var from = 0; from < batch.Records.Count; from += BatchSize)
        {
            // A shutdown or rebalance waits only for the current jobs. The partition's next owner reads the rest.
            if (from > 0 && _stopping.IsCancellationRequested)
                return batch.Records[from].Offset.Value;
            var records = Enumerable
                .Range(from, Math.Min(BatchSize, batch.Records.Count - from))
                .Select(i => batch.Records[i])
                .ToList();
            using var trace = MessageTraces.Process(
                _partition!.ToTraceSource(records.Count),
                records.GetTraceParents()
            );
            var requests = await parseGuard.RunAsync(
                _partition!.ToString(),
                () => records.ConvertAll(Read),
                cancellationToken
            );
            if (await handler.ExecuteAsync(requests, CountOutcome, _stopping.Token, cancellationToken) is { } resumeAt)
                return resumeAt;
        }
        return batch.Next;
    }

    public void OnStopping() => _stopping.Cancel();

    JobRecord Read(ConsumeResult<byte[], byte[]> record)
    {
        var isHeaderValid = JobRecord.TryGetTenant(topic, record.Message.Headers, out var tenant);
        var job = JobRecord.Read(
            (
                FailedRecord.FromKafka(record, _partition!, tenant, JobRecord.PendingCause, clock.GetUtcNow()) with
                {
                    Attempt = 0,
                }
            ).WithCurrentSpan()
        );
        return isHeaderValid
            ? job
            : job with
            {
                Request = null,
                Fault = new AnalysisFault(AnalysisFaultCode.InvalidRequest, "The record's ingest header is not valid."),
            };
    }

    void CountOutcome(string outcome)
    {
        metrics.CountRequest(outcome);
        if (outcome is "invalid" or "conflict" or "too_late")
            Counts += new PartitionCounts(DeadLetters: 1);
        else if (outcome is "ended_before" or "failed_before" or "set_aside_before")
            Counts += new PartitionCounts(Duplicates: 1);
        else if (outcome is "job" or "set_aside")
            Counts += new PartitionCounts(HandedOver: 1);
    }
}
