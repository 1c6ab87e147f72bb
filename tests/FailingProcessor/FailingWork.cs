using System.Runtime.InteropServices;
using System.Text.Json;
using Confluent.Kafka;
using Npgsql;
using Pipeline.Contracts;
using Pipeline.Contracts.Events;
using Pipeline.Hosting.Health;
using Pipeline.Hosting.Resilience;
using Pipeline.Hosting.Telemetry;
using Pipeline.Processors.Consuming.Failures;
using Pipeline.Processors.Retries;
using Pipeline.Sinks.Offsets;

namespace Pipeline.FailingProcessor;

/// <summary>
/// How a record should fail: <c>{"fail": "transient|invalid|throw|hang|kill", "times": n}</c>. Without <c>fail</c>, it
/// succeeds.
/// </summary>
/// <param name="Times">The number of initial attempts that fail. If it is absent, all attempts fail. For kill and hang,
/// the first attempt is a transient failure, so that the record is in RabbitMQ.</param>
sealed record FailureInstruction(string? Fail, int? Times);

/// <summary>Executes records as they specify, and records attempts and successes in its own tables.</summary>
sealed partial class FailingWork(
    NpgsqlDataSource database,
    RetryQueues retries,
    [FromKeyedServices(Dependencies.Postgres)] Breaker postgres,
    ParseGuard parseGuard,
    TimeProvider clock
)
{
    public const string Schema = """
        SELECT pg_advisory_xact_lock(42);
        CREATE SCHEMA IF NOT EXISTS failing;
        CREATE TABLE IF NOT EXISTS failing.attempts (topic_id text NOT NULL, partition int NOT NULL, "offset" bigint NOT NULL, attempt int NOT NULL, at timestamptz NOT NULL DEFAULT clock_timestamp());
        CREATE TABLE IF NOT EXISTS failing.successes (topic_id text, partition int, "offset" bigint, executions int NOT NULL DEFAULT 1, PRIMARY KEY (topic_id, partition, "offset"))
        """;

    static readonly JsonSerializerOptions Json = new(JsonSerializerDefaults.Web);

    public RetryQueues Retries => retries;

    /// <summary>Executes records for the first time.</summary>
    /// <returns>The records that failed.</returns>
    public async Task<IReadOnlyCollection<FailedRecord>> FirstAttemptsAsync(
        ConsumerPartition partition,
        IReadOnlyList<ConsumeResult<byte[], byte[]>> records,
        CancellationToken cancellationToken
    )
    {
        if (records.Count == 0)
            return [];
        await RecordAsync(
            "INSERT INTO failing.attempts (topic_id, partition, \"offset\", attempt) SELECT $1, $2, unnest($3), 1",
            partition,
            [.. records.Select(r => r.Offset.Value)],
            cancellationToken
        );
        var failed = new List<FailedRecord>();
        var succeeded = new List<long>();
        foreach (var record in records)
        {
            if (await CauseAsync(partition, record.Message.Value, 1, cancellationToken) is { } cause)
                failed.Add(FailedRecord.FromKafka(record, partition, Topics.DefaultTenant, cause, clock.GetUtcNow()));
            else
                succeeded.Add(record.Offset.Value);
        }
        await RecordSuccessesAsync(partition, [.. succeeded], cancellationToken);
        return failed;
    }

    /// <summary>Executes a record that failed before.</summary>
    public async Task RetryAsync(FailedRecord record, CancellationToken cancellationToken)
    {
        await RecordAsync(
            $"INSERT INTO failing.attempts (topic_id, partition, \"offset\", attempt) SELECT $1, $2, unnest($3), {record.Attempt + 1}",
            record.Source,
            [record.Offset],
            cancellationToken
        );
        if (await CauseAsync(record.Source, record.Value, record.Attempt + 1, cancellationToken) is { } cause)
            throw new RecordFailedException(cause);
        await RecordSuccessesAsync(record.Source, [record.Offset], cancellationToken);
    }

    /// <returns>Null if the record succeeds.</returns>
    async Task<FailureCause?> CauseAsync(
        ConsumerPartition partition,
        byte[]? value,
        int attempt,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await parseGuard.RunAsync(partition.ToString(), () => Cause(value, attempt), cancellationToken);
        }
        catch (InvalidOperationException e)
        {
            return new FailureCause(
                "processing",
                FailureCause.Transient,
                FaultReason.ProcessorFailed,
                e.Message,
                "failing:throw"
            );
        }
    }

    static FailureCause? Cause(byte[]? value, int attempt)
    {
        FailureInstruction? instruction;
        try
        {
            instruction = JsonSerializer.Deserialize<FailureInstruction>(value, Json);
        }
        catch (JsonException e)
        {
            return new FailureCause("receiving", FailureCause.Invalid, FaultReason.MalformedJson, e.Message);
        }
        if (instruction?.Fail is null || attempt > (instruction.Times ?? int.MaxValue))
            return null;
        var transient = new FailureCause(
            "processing",
            FailureCause.Transient,
            FaultReason.ProcessorFailed,
            $"attempt {attempt} fails as told",
            "failing:transient"
        );
        switch (instruction.Fail)
        {
            case "transient" or "kill" or "hang" when attempt == 1 || instruction.Fail == "transient":
                return transient;
            case "throw":
                throw new InvalidOperationException($"attempt {attempt} throws as told");
            case "kill":
                Kill(Environment.ProcessId, 9);
                return transient;
            case "hang":
                Thread.SpinWait(int.MaxValue);
                return transient;
            default:
                return new FailureCause(
                    "processing",
                    FailureCause.Invalid,
                    FaultReason.InvalidValue,
                    "invalid as told"
                );
        }
    }

    Task RecordSuccessesAsync(ConsumerPartition partition, long[] offsets, CancellationToken cancellationToken) =>
        RecordAsync(
            """
            INSERT INTO failing.successes AS s (topic_id, partition, "offset") SELECT $1, $2, unnest($3)
            ON CONFLICT (topic_id, partition, "offset") DO UPDATE SET executions = s.executions + 1
            """,
            partition,
            offsets,
            cancellationToken
        );

    Task RecordAsync(string sql, ConsumerPartition partition, long[] offsets, CancellationToken cancellationToken) =>
        offsets.Length == 0
            ? Task.CompletedTask
            : postgres.RunAsync(
                async inner =>
                {
                    await using var command = database.CreateCommand(sql);
                    command.Parameters.Add(new NpgsqlParameter { Value = partition.TopicId });
                    command.Parameters.Add(new NpgsqlParameter { Value = partition.Partition });
                    command.Parameters.Add(new NpgsqlParameter { Value = offsets });
                    await command.ExecuteNonQueryAsync(inner);
                },
                cancellationToken
            );

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int Kill(int pid, int signal);
}
