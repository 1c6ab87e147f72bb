using Confluent.Kafka;
using Pipeline.Analysis.Jobs;
using Pipeline.Contracts.Analysis;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Resilience;
using Pipeline.Hosting.Telemetry;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.Consuming.Batches;
using Pipeline.Processors.Consuming.Failures;
using Pipeline.Processors.Consuming.Polling;
using Pipeline.Processors.DeadLetters;
using Pipeline.Processors.Retries;
using Pipeline.Processors.Verification;
using Pipeline.Sinks.AnalysisJobs;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Processors.AnalysisJobs;

/// <summary>
/// Stores the records of <c>analysis.results</c> in their jobs' rows. Offsets are stored in Kafka, because writing a
/// result twice changes nothing.
/// </summary>
sealed class ResultsProcessor(
    KafkaOptions kafka,
    [FromKeyedServices(Roles.ResultsPostgres)] GroupOffsets offsets,
    ProcessorsOptions options,
    IServiceProvider services
) : IProcessor
{
    public string Name => Roles.ResultsPostgres;

    public IReadOnlyList<string> TopicNames { get; } = [kafka.ResultsTopic];

    /// <summary>Shorter than for events, because a client may be waiting for the result.</summary>
    public TimeSpan? Linger => options.BatchLinger / 4;

    public IPartitionProcessor Open(TopicPartition partition, IRecordSource source) =>
        ActivatorUtilities.CreateInstance<ResultsPartition>(services, partition, source);

    public Task SaveOffsetAsync(TopicPartition partition, long nextOffset, CancellationToken cancellationToken) =>
        offsets.SaveAsync(partition, nextOffset, cancellationToken);
}

sealed class ResultsPartition(
    TopicPartition partition,
    IRecordSource source,
    [FromKeyedServices(Roles.ResultsPostgres)] GroupOffsets offsets,
    PartitionVerifierFactory createVerifier,
    JobResultStore store,
    DeadLetterStore deadLetterStore,
    [FromKeyedServices(Dependencies.Postgres)] Breaker postgres,
    ParseGuard parseGuard,
    JobMetrics metrics,
    TimeProvider clock
) : IPartitionProcessor
{
    const string StoreRefusedCode = "store_refused";

    ConsumerPartition? _partition;

    public PartitionCounts Counts { get; private set; } = PartitionCounts.None;

    public PartitionVerifier Verifier { get; } = createVerifier(partition, PastHeadAction.MoveHead);

    public async Task<long> AcquireAsync(CancellationToken cancellationToken)
    {
        var start = await offsets.FindStartAsync(
            partition,
            source,
            Verifier,
            cancellationToken,
            rewindAfterRestore: true
        );
        Counts += new PartitionCounts(LostOffsets: start.LostOffsets);
        _partition = new ConsumerPartition(
            Roles.ResultsPostgres,
            partition.Topic,
            start.TopicId,
            partition.Partition.Value
        );
        return start.Offset;
    }

    public async Task<long> ProcessAsync(RecordBatch batch, CancellationToken cancellationToken)
    {
        using var trace = MessageTraces.Process(
            _partition!.ToTraceSource(batch.Records.Count),
            batch.Records.GetTraceParents()
        );
        var deadLetters = new List<DeadLetter>();
        var results = await parseGuard.RunAsync(
            _partition!.ToString(),
            () => Read(batch.Records, deadLetters),
            cancellationToken
        );
        var stored = await WriteAsync(results, cancellationToken);
        await deadLetterStore.WriteAsync(_partition!, deadLetters, cancellationToken);
        // Verify last, so that a PostgreSQL replica never has the records' checksums without their results. This is
        // safe because a result is valid in any generation of the partition.
        await Verifier.VerifyAsync(batch, cancellationToken);
        metrics.CountResults("stored", stored);
        metrics.CountResults("known", results.Count - stored);
        metrics.CountResults("invalid", deadLetters.Count);
        Counts += new PartitionCounts(DeadLetters: deadLetters.Count, Duplicates: results.Count - stored);
        return batch.Next;
    }

    public Task CheckAsync(long nextOffset, CancellationToken cancellationToken) =>
        Verifier.CheckPositionAsync(nextOffset, cancellationToken);

    readonly record struct ResultRecord(JobResult Result, ConsumeResult<byte[], byte[]> Record);

    /// <summary>
    /// Stores the results. If PostgreSQL rejects the data, the batch is bisected to find the invalid result. That
    /// result becomes a dead letter, and its job is abandoned with an error.
    /// </summary>
    async Task<int> WriteAsync(IReadOnlyList<ResultRecord> results, CancellationToken cancellationToken)
    {
        try
        {
            return await postgres.RunAsync(
                token => store.WriteAsync([.. results.Select(r => r.Result)], token),
                cancellationToken
            );
        }
        catch (Exception e) when (PostgresFaults.Classify(e) == StoreFault.Rejected)
        {
            if (results is [var (result, record)])
            {
                if (result.Error is { } error && StorableText.Escape(error) is var escaped && escaped != error)
                    return await WriteAsync([new(result with { Error = escaped }, record)], cancellationToken);
                // PostgreSQL rejects the job's id or tenant, so the job has no row, and already has a dead letter.
                if (result is { Error.Code: StoreRefusedCode, Result: null, Metadata: null })
                    return 0;
                var deadLetter = CreateDeadLetter(record, result.Key.Tenant, FaultReason.StoreRefused, e.Message);
                await deadLetterStore.WriteAsync(_partition!, [deadLetter], cancellationToken);
                Counts += new PartitionCounts(DeadLetters: 1);
                return await WriteAsync([new(ToRejectionError(result, e), record)], cancellationToken);
            }
            Counts += new PartitionCounts(HalvedWrites: 1);
            return await WriteAsync([.. results.Take(results.Count / 2)], cancellationToken)
                + await WriteAsync([.. results.Skip(results.Count / 2)], cancellationToken);
        }
    }

    /// <summary>
    /// Replaces a rejected result with an error. Of the result's text, only the job's id and tenant are kept, so that
    /// the same data isn't rejected again.
    /// </summary>
    static JobResult ToRejectionError(JobResult result, Exception e) =>
        result with
        {
            State = TaskState.Abandoned,
            Result = null,
            Metadata = null,
            Error = new JobError(StoreRefusedCode, $"PostgreSQL rejected the result as invalid data: {e.Message}", ""),
        };

    List<ResultRecord> Read(IReadOnlyList<ConsumeResult<byte[], byte[]>> records, List<DeadLetter> deadLetters)
    {
        var results = new List<ResultRecord>(records.Count);
        foreach (var record in records)
        {
            var tenant = GetHeader(record, Topics.TenantHeaderName) ?? Topics.DefaultTenant;
            if (AnalysisResultReader.Read(record.Message.Value ?? [], out var result) is { } problem)
                deadLetters.Add(CreateDeadLetter(record, tenant, FaultReason.MalformedJson, problem));
            else
                results.Add(
                    new ResultRecord(
                        new JobResult(
                            new JobKey(tenant, ReplaceNul(result!.RequestId)),
                            result.State,
                            result.Result,
                            result.ErrorCode is null
                                ? null
                                : new JobError(
                                    ReplaceNul(result.ErrorCode),
                                    ReplaceNul(result.ErrorMessage!),
                                    ReplaceNul(result.ErrorPath!)
                                ),
                            result.Metadata
                        )
                        {
                            InvalidRequestDigest = GetHeader(record, Topics.InvalidRequestHeaderName),
                        },
                        record
                    )
                );
        }
        return results;
    }

    static string? GetHeader(ConsumeResult<byte[], byte[]> record, string name) =>
        record.Message.Headers is { Count: > 0 } headers
        && headers.TryGetLastBytes(name, out var bytes)
        && bytes is not null
            ? ReplaceNul(Encoding.UTF8.GetString(bytes))
            : null;

    /// <summary>The output of a crashed worker may contain NUL, which PostgreSQL can't store in text.</summary>
    static string ReplaceNul(string text) => text.Replace('\0', '\uFFFD');

    DeadLetter CreateDeadLetter(
        ConsumeResult<byte[], byte[]> record,
        string tenant,
        FaultReason reason,
        string problem
    ) =>
        FailedRecord
            .FromKafka(
                record,
                _partition!,
                tenant,
                new FailureCause("receiving", FailureCause.Invalid, reason, ReplaceNul(problem)),
                clock.GetUtcNow()
            )
            .ToDeadLetter();
}
