using System.Text;
using System.Text.Json;
using Npgsql;
using Pipeline.Faults.Harness;

namespace Pipeline.Faults.Requests;

/// <summary>A job's row in <c>control.tasks</c>.</summary>
/// <param name="Digest">The digest of the request that the row belongs to.</param>
/// <param name="States">Every state that the job entered, in order.</param>
sealed record StoredJob(
    string Id,
    string Digest,
    short State,
    short[] States,
    DateTime[] Entered,
    double? Value,
    string? Code
)
{
    public static StoredJob Read(NpgsqlDataReader row) =>
        new(
            row.GetString(0),
            row.GetString(1),
            row.GetInt16(2),
            row.GetFieldValue<short[]>(3),
            row.GetFieldValue<DateTime[]>(4),
            row.IsDBNull(5) ? null : row.GetDouble(5),
            row.IsDBNull(6) ? null : row.GetString(6)
        );
}

/// <summary>A dead letter of an analysis job.</summary>
/// <param name="Digest">The digest of its value, or null if it has none.</param>
sealed record RequestDeadLetter(string? Id, string? Digest, string Reason, string Fingerprint, string Message);

/// <summary>One record of the results topic.</summary>
/// <param name="Summary">The status, error code and result, without metadata, so that equal results have equal
/// text.</param>
sealed record TopicResult(string Id, string Summary, double? Value)
{
    public static TopicResult Read(byte[] json)
    {
        using var document = JsonDocument.Parse(json);
        var root = document.RootElement;
        var result =
            root.TryGetProperty("result", out var found) && found.ValueKind == JsonValueKind.Object
                ? found
                : (JsonElement?)null;
        var code =
            root.TryGetProperty("error", out var error) && error.ValueKind == JsonValueKind.Object
                ? error.GetProperty("code").GetString()
                : null;
        return new TopicResult(
            root.GetProperty("request_id").GetString()!,
            $"{root.GetProperty("status").GetString()} {code}{result?.GetRawText()}",
            result is { } r && r.TryGetProperty("value", out var value) && value.ValueKind == JsonValueKind.Number
                ? value.GetDouble()
                : null
        );
    }
}

/// <summary>
/// The final state of all jobs, read when the pipeline is idle. <see cref="JobChecks"/> verifies it.
/// </summary>
/// <param name="InTopic">The digests of all records in the requests topic.</param>
sealed record JobState(
    IReadOnlyList<StoredJob> Rows,
    IReadOnlyList<RequestDeadLetter> DeadLetters,
    IReadOnlyList<TopicResult> Results,
    IReadOnlySet<string> InTopic
)
{
    const string Tasks =
        "SELECT request_id, encode(digest, 'hex'), state, states, entered, (result ->> 'value')::float8, error_code FROM control.tasks WHERE tenant = 'default'";

    const string DeadLettersSql =
        "SELECT key, value, reason, fingerprint, message FROM pipeline.dead_letters WHERE consumer = 'analysis'";

    public static async Task<JobState> ReadAsync(FaultRun run)
    {
        var (requests, results) = (await run.EndOffsetsAsync(run.Requests!), await run.EndOffsetsAsync(run.Results!));
        var inTopic = await Task.Run(() =>
            TopicRecords
                .Read(run.Brokers, run.Requests!.Name, requests)
                .Select(r => SentJob.DigestOf(r.Message.Value))
                .ToHashSet()
        );
        var resultRecords = await Task.Run(() =>
            TopicRecords
                .Read(run.Brokers, run.Results!.Name, results)
                .ConvertAll(r => TopicResult.Read(r.Message.Value))
        );
        var rows = await run.Database.RowsAsync(Tasks, StoredJob.Read);
        var deadLetters = await run.Database.RowsAsync(DeadLettersSql, r => new RequestDeadLetter(
            r.IsDBNull(0) ? null : Encoding.UTF8.GetString(r.GetFieldValue<byte[]>(0)),
            r.IsDBNull(1) ? null : SentJob.DigestOf(r.GetFieldValue<byte[]>(1)),
            r.GetString(2),
            r.GetString(3),
            r.IsDBNull(4) ? "" : r.GetString(4)
        ));
        return new JobState(rows, deadLetters, resultRecords, inTopic);
    }

    public override string ToString() =>
        $"{Rows.Count(r => r.State == JobTransitions.Completed)} completed, {Rows.Count(r => r.State == JobTransitions.Abandoned)} abandoned, {Rows.Count(r => r.State == JobTransitions.Cancelled)} cancelled, {Results.Count} results";
}
