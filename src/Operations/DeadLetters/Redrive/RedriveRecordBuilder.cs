using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Envelopes;

namespace Pipeline.Operations.DeadLetters.Redrive;

/// <summary>Rebuilds the Kafka record of a dead letter.</summary>
/// <param name="topic">
/// The topic that Ingest writes to. The processors trust its headers, so the event keeps its id, tenant and receive
/// time.
/// </param>
/// <param name="allowPoison">Whether to accept records that crashed the processes that read them.</param>
sealed class RedriveRecordBuilder(string topic, EventPatch? patch, bool allowPoison = false)
{
    public static readonly string PoisonReason = new EventFault(FaultReason.KilledProcessor).Code;

    public const string EventsPostgres = "events-postgres",
        EventsInflux = "events-influx",
        Analysis = "analysis";

    static readonly string[] ReplacedHeaders =
    [
        Topics.IngestHeaderName,
        Topics.RedriveHeaderName,
        Topics.TraceHeaderName,
    ];

    /// <param name="record">Null for the dead letter of a mapped topic, which its transform must turn into events.</param>
    /// <returns>Null on success, otherwise why the dead letter cannot be redriven.</returns>
    public string? TryBuild(StoredDeadLetter deadLetter, out RedriveRecord? record)
    {
        record = null;
        if (FindRejection(deadLetter) is { } rejection)
            return rejection;
        if (deadLetter.Consumer == MappedDeadLetters.Consumer)
            return null;
        var isTrusted = deadLetter.HeadersTrusted ?? deadLetter.Topic == topic;
        var header = isTrusted ? HeaderOf(deadLetter, Topics.IngestHeaderName) : null;
        IngestHeader? ingest = null;
        if (header is not null && !IngestHeader.TryParse(header, out ingest))
            return "The record's ingest header cannot be read.";
        var value = deadLetter.Value!;
        if (patch is not null && TryPatch(patch, deadLetter, out value) is { } error)
            return error;
        record = new RedriveRecord(
            deadLetter.Key,
            value,
            [
                new(Topics.IngestHeaderName, header ?? CreateIngestHeader(deadLetter)),
                new(Topics.RedriveHeaderName, CreateRedriveHeader(deadLetter, isTrusted, ingest).Encode()),
                .. deadLetter.Headers.Where(h =>
                    !ReplacedHeaders.Contains(h.Name) && (isTrusted || h.Name != Topics.AttemptHeaderName)
                ),
            ],
            // In the original partition, every consumer reads the failed record before the one that closes its dead
            // letter.
            deadLetter.Topic == topic
                ? deadLetter.Partition
                : null
        );
        return null;
    }

    /// <summary>
    /// Patches the event without its envelope. A patch that doesn't apply to the event may have been written for the
    /// whole record, with paths such as <c>/payload/user_id</c>.
    /// </summary>
    static string? TryPatch(EventPatch patch, StoredDeadLetter deadLetter, out byte[] patched)
    {
        ParsedEvent parsed = default;
        var value = deadLetter.Value!;
        var content = DeadLetterUser.IsUnsafeToParse(deadLetter.Reason)
            ? value
            : RecordParser.Parse(value, deadLetter.Headers.Select(h => h.ToPair()), ref parsed).Event;
        var error = patch.TryApply(content, out patched);
        return error is not null && content != value && patch.TryApply(value, out patched) is null ? null : error;
    }

    string? FindRejection(StoredDeadLetter deadLetter) =>
        deadLetter.Consumer switch
        {
            _ when deadLetter.Unreadable is { } error => error,
            Analysis =>
                "The analysis job has ended and cannot run again with the same id. Submit it with another request_id.",
            MappedDeadLetters.Consumer => patch is not null
                ? "The record is from a mapped topic. Change its transform instead of using a patch."
            : deadLetter is { ClosedAt: not null, Discarded: false } ? "The record is already mapped."
            : null,
            not (EventsPostgres or EventsInflux) =>
                $"Only events can be redriven, and {deadLetter.Consumer} does not consume events.",
            EventsInflux when patch is not null =>
                "The event is already in PostgreSQL, and a patched copy would conflict with it. "
                    + "Redrive it without a patch.",
            _ when deadLetter is { ClosedAt: not null, Discarded: false } => "The event is already stored.",
            _ when deadLetter.Reason == PoisonReason && !allowPoison =>
                "This record crashed the processors and may do so again. "
                    + "To redrive it anyway, filter by reason=killed_processor.",
            _ when deadLetter.Value is null => "The record has no value.",
            _ when deadLetter.Topic == topic && deadLetter.HeadersTrusted == false =>
                $"The processors do not trust the headers of {topic} (TrustHeaders), "
                    + "so the event could be stored twice.",
            // The setting at that time is unknown, so the missing value can't be filled in.
            _ when deadLetter.Topic != topic
                    && deadLetter.HeadersTrusted is null
                    && HeaderOf(deadLetter, Topics.IngestHeaderName) is not null =>
                $"This dead letter does not say whether the processors trusted the headers of {deadLetter.Topic}.",
            _ when patch is not null && deadLetter.Reason == PoisonReason =>
                "This record crashed the processors, so it is not safe to parse. Redrive it without a patch.",
            _ => null,
        };

    static RedriveHeader CreateRedriveHeader(StoredDeadLetter source, bool isTrusted, IngestHeader? ingest)
    {
        var header = RedriveHeader.Of(source.TopicId, source.Partition, source.Offset, source.Value, ingest);
        // The record may itself be a redrive of a dead letter that has since been closed. The event keeps its first id.
        return
            isTrusted
            && HeaderOf(source, Topics.RedriveHeaderName) is { } bytes
            && RedriveHeader.TryParse(bytes, out var earlier)
            ? header with
            {
                DerivedId = earlier.DerivedId,
            }
            : header;
    }

    /// <summary>
    /// Uses the record's timestamp as the receive time, as the processors do when there is no header.
    /// </summary>
    static byte[] CreateIngestHeader(StoredDeadLetter source)
    {
        var receivedAtMs = new DateTimeOffset(source.LoggedAt).ToUnixTimeMilliseconds();
        return new IngestHeader(receivedAtMs, source.Tenant, null, 0, null, null, null).Encode();
    }

    static byte[]? HeaderOf(StoredDeadLetter deadLetter, string name) =>
        deadLetter.Headers.LastOrDefault(h => h.Name == name)?.Value;
}
