using System.Buffers;
using Pipeline.Analysis;
using Pipeline.Analysis.Http;
using Pipeline.Contracts.Analysis;
using Pipeline.Processors.Retries;
using Pipeline.Sinks.AnalysisJobs;

namespace Pipeline.Processors.AnalysisJobs;

/// <summary>Converts the engine's outcomes to results and dead letters.</summary>
static class JobOutcomes
{
    /// <summary>Serializes an outcome as the value of a record in the results topic.</summary>
    public static byte[] SerializeResult(JobKey key, AnalysisOutcome outcome, int attempts)
    {
        var buffer = new ArrayBufferWriter<byte>(outcome.Result.Length + 256);
        using var json = new Utf8JsonWriter(buffer);
        AnalysisResponseWriter.Write(
            json,
            key.RequestId,
            outcome with
            {
                Metadata = outcome.Metadata is { } metadata ? metadata with { Attempts = attempts } : null,
            },
            withMetadata: true
        );
        json.Flush();
        return buffer.WrittenSpan.ToArray();
    }

    /// <summary>
    /// Returns the error that the client sees for a dead letter. It has the engine's error code if there is one, and
    /// otherwise the dead letter's reason.
    /// </summary>
    public static JobError ToError(FailureCause cause)
    {
        var code =
            cause.Fingerprint is not { } fingerprint || cause.Reason == FaultReason.KilledProcessor
                ? new EventFault(cause.Reason).Code
            : fingerprint.StartsWith(EngineFingerprintPrefix, StringComparison.Ordinal)
                ? fingerprint[EngineFingerprintPrefix.Length..]
            : new EventFault(cause.Reason).Code;
        // ToCause puts the path before the message.
        var colon = cause.Message.StartsWith('/') ? cause.Message.IndexOf(": ", StringComparison.Ordinal) : -1;
        return colon > 0
            ? new JobError(code, cause.Message[(colon + 2)..], cause.Message[..colon])
            : new JobError(code, cause.Message, "");
    }

    public static byte[] SerializeAbandoned(JobKey key, FailureCause cause) => SerializeAbandoned(key, ToError(cause));

    public static byte[] SerializeAbandoned(JobKey key, JobError error) =>
        JsonSerializer.SerializeToUtf8Bytes(
            new
            {
                request_id = key.RequestId,
                status = TaskState.Abandoned.Name(),
                error = new
                {
                    code = error.Code,
                    message = error.Message,
                    path = error.Path,
                },
            }
        );

    /// <summary>Precedes the engine's error codes. Other fingerprints start with the consumer's name.</summary>
    const string EngineFingerprintPrefix = "engine:";

    /// <summary>Converts an engine fault to a failure cause, with the error code as its fingerprint.</summary>
    public static FailureCause ToCause(AnalysisFault fault, AnalysisRequest? request) =>
        new(
            request is null ? "receiving" : "processing",
            fault.IsTransient ? FailureCause.Transient : FailureCause.Invalid,
            fault.IsTransient ? FaultReason.ProcessorFailed : FaultReason.AnalysisRefused,
            fault.Path.Length > 0 ? $"{fault.Path}: {fault.Message}" : fault.Message,
            EngineFingerprintPrefix + fault.Code
        );

    /// <summary>
    /// The cause for a request that was read after its job was abandoned. The dead letter keeps the request. No error
    /// is produced, because the job has finished, or has started over after the client sent it again.
    /// </summary>
    public static FailureCause TooLate { get; } =
        new(
            "receiving",
            FailureCause.Invalid,
            FaultReason.AnalysisRefused,
            "The job did not run, because no processor read it in time and it was abandoned (not_read). Send the same request again.",
            "analysis:not_read"
        );

    /// <summary>
    /// The cause for a request that reuses another request's id. No error is produced, because the result with this id
    /// belongs to the other request.
    /// </summary>
    public static FailureCause Conflict { get; } =
        new(
            "receiving",
            FailureCause.Invalid,
            FaultReason.ConflictingDuplicate,
            "A job with this request_id and different content already exists."
        );

    const string RabbitMqAdvice =
        "Set Pipeline__RabbitMq__Uri for the processors and submit the job again with a new request_id";

    /// <summary>Makes a transient failure final, because there are no retry queues.</summary>
    public static FailureCause WithoutRetry(FailureCause cause) =>
        cause.Kind != FailureCause.Transient
            ? cause
            : cause with
            {
                Reason = FaultReason.RetriesExhausted,
                Message =
                    $"{cause.Message} The job was not retried because RabbitMQ is not configured. {RabbitMqAdvice}.",
            };

    /// <summary>The cause for a job that crashed a second process while it ran in isolation.</summary>
    public static FailureCause CrashedProcess { get; } =
        new(
            "processing",
            FailureCause.Fatal,
            FaultReason.KilledProcessor,
            new EventFault(FaultReason.KilledProcessor).Detail
        );
}
