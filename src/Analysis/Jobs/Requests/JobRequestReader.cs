using System.Security.Cryptography;
using Pipeline.Hosting.Http;
using Pipeline.Sinks.AnalysisJobs;
using Pipeline.Sinks.Envelopes;
using Pipeline.Sinks.Offsets;

namespace Pipeline.Analysis.Jobs.Requests;

/// <summary>
/// Reads a job's request back from Kafka. PostgreSQL holds only its position, because requests can be large and can
/// contain personal data.
/// </summary>
sealed class JobRequestReader(NpgsqlDataSource database, IJobRecordReader records)
{
    const string FindSql = """
        SELECT digest, log_topic, log_partition, log_offset FROM control.tasks WHERE tenant = $1 AND request_id = $2
        """;

    readonly JobErasureFilter _erasures = new();

    /// <returns>A valid request without its envelope, or an error.</returns>
    public async Task<(byte[]? Json, Problem? Problem)> ReadAsync(JobKey key, CancellationToken cancellationToken)
    {
        var row = await database
            .Command(FindSql, key.Tenant, key.RequestId)
            .FirstOrDefaultAsync<Row>(cancellationToken);
        if (row is null)
            return (null, JobEndpoints.NotFound());
        if (row is not { LogTopic: { } topic, LogPartition: { } partition, LogOffset: { } offset })
            return Gone("its position in Kafka wasn't recorded");
        byte[]? json;
        try
        {
            json = await records.ReadAsync(new JobPosition(topic, partition, offset), cancellationToken);
        }
        catch (TopicUnavailableException e)
        {
            return (
                null,
                new Problem(
                    503,
                    "broker_unavailable",
                    $"The job's request can't be read from {topic} ({e.Message}). Retry later."
                )
            );
        }
        if (json is not null && !row.Matches(json))
            json = Envelope.Open(json, []).Content;
        // In a recreated topic, the same offset holds another record, possibly another tenant's.
        if (json is null || !row.Matches(json))
            return Gone($"the topic {topic} no longer has it");
        if (AnalysisRequestReader.Read(json, out var request) is { } fault)
            return (
                null,
                new Problem(
                    409,
                    "invalid_request",
                    $"The job's record isn't a valid request. Its dead letter has the original bytes. {fault.Message}"
                )
            );
        return await ReferencesErasedUserAsync(key, request!, cancellationToken)
            ? Gone("it may name a user who has been erased")
            : (json, null);
    }

    async Task<bool> ReferencesErasedUserAsync(JobKey key, AnalysisRequest request, CancellationToken cancellationToken)
    {
        if (JobErasureFilter.GetUser(request) is not { } user)
            return false;
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        return (await _erasures.FindErasedAsync(session, [(key, user)], cancellationToken)).Count > 0;
    }

    static (byte[]?, Problem?) Gone(string reason) =>
        (
            null,
            new Problem(
                410,
                "request_not_kept",
                $"The job's request isn't available, because {reason}. To run it again, send the request to POST compute with a new request_id."
            )
        );

    sealed record Row(byte[] Digest, string? LogTopic, int? LogPartition, long? LogOffset)
    {
        public bool Matches(byte[] json) => SHA256.HashData(json).AsSpan().SequenceEqual(Digest);
    }
}
