using System.Security.Cryptography;
using System.Text.Unicode;
using Pipeline.Contracts.Analysis;
using Pipeline.Processors.AnalysisJobs.Invalid;
using Pipeline.Processors.Retries;
using Pipeline.Sinks.AnalysisJobs;
using Pipeline.Sinks.Envelopes;

namespace Pipeline.Processors.AnalysisJobs;

/// <summary>A parsed record of <c>analysis.requests</c>. It holds either a request or a validation error.</summary>
/// <param name="Record">Everything needed to hand the record over to RabbitMQ or to the dead letters.</param>
/// <param name="Request">Null if there is a fault.</param>
sealed record JobRecord(FailedRecord Record, NewJob Job, AnalysisRequest? Request, AnalysisFault? Fault)
{
    /// <summary>Whether the job takes too long to run on its partition's worker.</summary>
    public bool IsLong { get; init; }

    /// <summary>Whether the record's value is not a valid request.</summary>
    public bool IsUnparsed => Job.Algorithm.Length == 0;

    /// <summary>The placeholder cause of a message that hasn't failed yet.</summary>
    public static readonly FailureCause PendingCause = new(
        "processing",
        FailureCause.Transient,
        FaultReason.ProcessorFailed,
        "The job is waiting for its first attempt."
    );

    /// <summary>
    /// Parses a record. The job's id comes from the request, or else from the record's key, or else from its position,
    /// so a redelivered record is the same job.
    /// </summary>
    public static JobRecord Read(FailedRecord record)
    {
        var value = record.Value ?? [];
        var fault = ReadValue(record, ref value, out var request);
        var id = request is null ? GetInvalidRequestId(record) : request.RequestId ?? GetDefaultId(record);
        var job = new NewJob(
            new JobKey(record.Tenant, id),
            SHA256.HashData(value),
            request?.Algorithm ?? "",
            request?.Priority ?? AnalysisPriority.Normal
        )
        {
            IsReplaceable = request is null && id != GetDefaultId(record),
            LoggedAt = record.AppendedAt,
            Position = new JobPosition(record.Source.Topic, record.Source.Partition, record.Offset),
        };
        return new JobRecord(record, job, request, fault);
    }

    /// <summary>
    /// Parses the request. An unexpected exception becomes a fault, because it would otherwise also break all other
    /// code that parses these bytes, including dead-letter handling.
    /// </summary>
    /// <param name="value">The record's value. Any envelope is removed, so it doesn't affect the digest.</param>
    static AnalysisFault? ReadValue(FailedRecord record, ref byte[] value, out AnalysisRequest? request)
    {
        try
        {
            if (AnalysisRequestReader.Read(value, out request) is null)
                return null;
            var envelope = Envelope.Open(value, record.Headers);
            if (AnalysisRequestReader.Read(envelope.Content, out request) is { } fault)
                return UnsupportedFormat.Detect(envelope) is { } format
                    ? new AnalysisFault(AnalysisFaultCode.MalformedRequest, format.Message)
                    : fault;
            value = envelope.Content;
            return null;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            request = null;
            return new AnalysisFault(
                AnalysisFaultCode.MalformedRequest,
                $"Parsing the request failed: {e.GetType().Name}."
            );
        }
    }

    /// <summary>Returns the id of a request that has no <c>request_id</c>.</summary>
    static string GetDefaultId(FailedRecord record) => GetIdFromKey(record.Key) ?? GetIdFromPosition(record);

    /// <summary>Skips the ids of schedules, so that the error can't be mistaken for a run's result.</summary>
    static string GetInvalidRequestId(FailedRecord record) =>
        new[] { ValidIdOrNull(RequestIdScanner.Find(record.Value ?? [])), GetIdFromKey(record.Key) }.FirstOrDefault(
            id => id?.StartsWith(Topics.ScheduledRequests, StringComparison.Ordinal) == false
        )
        ?? GetIdFromPosition(record);

    static string GetIdFromPosition(FailedRecord record) =>
        EventIdentity.FromLog(record.Source.TopicId, record.Source.Partition, record.Offset).ToString();

    static string? GetIdFromKey(byte[]? key) =>
        key is not null && Utf8.IsValid(key) ? ValidIdOrNull(Encoding.UTF8.GetString(key)) : null;

    static string? ValidIdOrNull(string? text) =>
        text is { Length: > 0 }
        && text.EnumerateRunes().Count() <= AnalysisLimits.RequestIdCharactersMax
        && !text.Any(char.IsControl)
            ? text
            : null;

    /// <summary>Gets the tenant from a trusted header, or else from the topic's settings.</summary>
    /// <returns>False if a trusted header is unreadable, so that the tenant is unknown.</returns>
    public static bool TryGetTenant(TopicOptions topic, Confluent.Kafka.Headers? headers, out string tenant)
    {
        tenant = topic.Tenant;
        if (
            !topic.TrustHeaders
            || headers is not { Count: > 0 }
            || !headers.TryGetLastBytes(Topics.IngestHeaderName, out var bytes)
        )
            return true;
        if (!new IngestHeader.Parser().TryParse(bytes, out var header))
            return false;
        tenant = header!.Tenant;
        return true;
    }
}
