using System.Text;
using Confluent.Kafka;
using Pipeline.Analysis.Jobs;
using Pipeline.Contracts;
using Pipeline.Contracts.Analysis;
using Pipeline.Contracts.Events;
using Pipeline.Hosting;
using Pipeline.Hosting.Health;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.DeadLetters;
using Pipeline.Processors.Retries;
using Pipeline.Processors.Verification;
using Pipeline.Sinks.AnalysisJobs;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres;
using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Processors.AnalysisJobs;

/// <summary>
/// Stores the records of <c>analysis.results</c> in their jobs' rows. Offsets are stored in Kafka, because writing a
/// result twice changes nothing.
/// </summary>
sealed class ResultsProcessor(
    KafkaOptions kafka,
    [FromKeyedServices(Roles.ResultsPostgres)] CommittedPlace offsets,
    IServiceProvider services
) : IProcessor
{
    public string Name => Roles.ResultsPostgres;

    public IReadOnlyList<string> TopicNames { get; } = [kafka.ResultsTopic];

    public IPartitionProcessor Open(TopicPartition partition, IRecordSource source) =>
        ActivatorUtilities.CreateInstance<ResultsPartition>(services, partition, source);

    public Task KeepPlaceAsync(TopicPartition partition, long nextOffset, CancellationToken stop) =>
        offsets.KeepAsync(partition, nextOffset, stop);
}

sealed class ResultsPartition(
    TopicPartition partition,
    IRecordSource source,
    [FromKeyedServices(Roles.ResultsPostgres)] CommittedPlace offsets,
    NewPartitionVerifier newVerifier,
    JobResultStore store,
    DeadLetterStore deadLetterStore,
    [FromKeyedServices(Dependencies.Postgres)] Breaker postgres,
    RecordReading reading,
    JobMetrics metrics,
    TimeProvider clock
) : IPartitionProcessor
{
    const string StoreRefused = "store_refused";

    ConsumerPartition? _partition;

    public PartitionCounts Counts { get; private set; } = PartitionCounts.None;

    public PartitionVerifier Verifier { get; } = newVerifier(partition, BeyondHead.MoveHead);

    public async Task<long> AcquireAsync(CancellationToken stop)
    {
        var found = await offsets.FindAsync(partition, source, Verifier, stop, followsDatabase: true);
        Counts += new PartitionCounts(LostOffsets: found.Lost);
        _partition = new ConsumerPartition(
            Roles.ResultsPostgres,
            partition.Topic,
            found.TopicId,
            partition.Partition.Value
        );
        return found.Offset;
    }

    public async Task<long> ProcessAsync(RecordBatch batch, CancellationToken stop)
    {
        using var trace = MessageTraces.Process(_partition!.Traced(batch.Records.Count), batch.Records.TracesOf());
        var deadLetters = new List<DeadLetter>();
        var results = await reading.TogetherAsync(_partition!.ToString(), () => Read(batch.Records, deadLetters), stop);
        var stored = await WriteAsync(results, stop);
        await deadLetterStore.WriteAsync(_partition!, deadLetters, stop);
        // Verify last, so that a PostgreSQL replica whose history has these offsets also has their results. This is
        // safe because a result is valid in any generation of the partition.
        await Verifier.VerifyAsync(batch, stop);
        metrics.ResultsRead("stored", stored);
        metrics.ResultsRead("known", results.Count - stored);
        metrics.ResultsRead("invalid", deadLetters.Count);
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
    async Task<int> WriteAsync(IReadOnlyList<ResultRecord> results, CancellationToken stop)
    {
        try
        {
            return await postgres.RunAsync(token => store.WriteAsync([.. results.Select(r => r.Result)], token), stop);
        }
        catch (Exception e) when (PostgresFaults.Classify(e) == StoreFault.Refused)
        {
            if (results is [var (result, record)])
            {
                if (result.Error is { } error && StorableText.Escape(error) is var escaped && escaped != error)
                    return await WriteAsync([new(result with { Error = escaped }, record)], stop);
                // The job's id or tenant can't be stored, so it has no row to finish. It already has a dead letter.
                if (result is { Error.Code: StoreRefused, Result: null, Metadata: null })
                    return 0;
                var deadLetter = DeadLetter(record, result.Key.Tenant, FaultReason.StoreRefused, e.Message);
                await deadLetterStore.WriteAsync(_partition!, [deadLetter], stop);
                Counts += new PartitionCounts(DeadLetters: 1);
                return await WriteAsync([new(Rejected(result, e), record)], stop);
            }
            Counts += new PartitionCounts(HalvedWrites: 1);
            return await WriteAsync([.. results.Take(results.Count / 2)], stop)
                + await WriteAsync([.. results.Skip(results.Count / 2)], stop);
        }
    }

    /// <summary>
    /// Replaces a result that PostgreSQL rejected with an error. Of the original text, only the id and the tenant
    /// remain.
    /// </summary>
    static JobResult Rejected(JobResult result, Exception e) =>
        result with
        {
            State = TaskState.Abandoned,
            Result = null,
            Metadata = null,
            Error = new JobError(StoreRefused, $"PostgreSQL rejected the result as invalid data: {e.Message}", ""),
        };

    List<ResultRecord> Read(IReadOnlyList<ConsumeResult<byte[], byte[]>> records, List<DeadLetter> deadLetters)
    {
        var results = new List<ResultRecord>(records.Count);
        foreach (var record in records)
        {
            var tenant = WithoutNul(
                record.Message.Headers is { Count: > 0 } headers
                && headers.TryGetLastBytes(Topics.TenantHeaderName, out var bytes)
                && bytes is not null
                    ? Encoding.UTF8.GetString(bytes)
                    : Topics.DefaultTenant
            );
            if (AnalysisResultReader.Read(record.Message.Value ?? [], out var result) is { } problem)
                deadLetters.Add(DeadLetter(record, tenant, FaultReason.MalformedJson, problem));
            else
                results.Add(
                    new ResultRecord(
                        new JobResult(
                            new JobKey(tenant, WithoutNul(result!.RequestId)),
                            result.State,
                            result.Result,
                            result.ErrorCode is null
                                ? null
                                : new JobError(
                                    WithoutNul(result.ErrorCode),
                                    WithoutNul(result.ErrorMessage!),
                                    WithoutNul(result.ErrorPath!)
                                ),
                            result.Metadata
                        ),
                        record
                    )
                );
        }
        return results;
    }

    /// <summary>The output of a crashed worker may contain NUL, which PostgreSQL can't store in text.</summary>
    static string WithoutNul(string text) => text.Replace('\0', '\uFFFD');

    DeadLetter DeadLetter(ConsumeResult<byte[], byte[]> record, string tenant, FaultReason reason, string problem) =>
        FailedRecord
            .Of(
                record,
                _partition!,
                tenant,
                new FailureCause("receiving", FailureCause.Invalid, reason, WithoutNul(problem)),
                clock.GetUtcNow()
            )
            .ToDeadLetter();
}
