using Pipeline.Analysis.Transforms;
using Pipeline.Hosting.Privacy;
using Pipeline.Sinks.Envelopes;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Features.Transforms;

/// <summary>The position and time of a record in a mapped topic.</summary>
/// <param name="TopicId">The id of the partition's generation.</param>
/// <param name="TimeMs">The record's Kafka timestamp, which its producer may have set to anything.</param>
readonly record struct MappedRecord(string TopicId, int Partition, long Offset, long TimeMs);

/// <summary>A record for the events topic.</summary>
/// <param name="Header">Its <c>ingest</c> header.</param>
readonly record struct MappedEvent(byte[] Key, byte[] Value, byte[] Header);

/// <param name="Fault">The dead letter's reason.</param>
sealed record MappingFailure(EventFault Fault, TransformError Error);

/// <summary>Turns a transform's results into the records that Ingest would produce for them. Not thread-safe.</summary>
/// <param name="erasures">The events that these cover are left out.</param>
sealed class EventMapper(string topic, string tenant, PrivacyRules privacy, Tombstones erasures, DateTimeOffset now)
{
    /// <summary>Room for an event's key and header, and for Kafka's framing.</summary>
    const int OverheadBytes = 1024;

    static ReadOnlySpan<byte> IdField => "{\"event_id\":"u8;

    readonly JsonRedactor? _redactor = privacy.IsEnabled ? privacy.CreateRedactor(tenant) : null;
    readonly long _nowMs = now.ToUnixTimeMilliseconds();
    (long ReceivedMs, byte[]? Bytes) _header;
    ParsedEvent _parsed;

    /// <summary>The events topic's limit. An event that could exceed it would block its partition.</summary>
    public long? BatchBytesMax { get; init; }

    /// <summary>Removes the frame of a schema registry.</summary>
    public static ReadOnlyMemory<byte> Unframe(ReadOnlyMemory<byte> value) =>
        value[(SchemaRegistryFrame.GetLength(value.Span) ?? 0)..];

    /// <summary>The time at which the record counts as received. Erasures depend on it, so it is never in the future.</summary>
    public static DateTime GetTime(long recordTimeMs, DateTimeOffset now) =>
        UnixTime.FromUs(Limit(recordTimeMs, now.ToUnixTimeMilliseconds()) * 1000);

    static long Limit(long timeMs, long nowMs) => timeMs > 0 && timeMs < nowMs ? timeMs : nowMs;

    long ReceivedMs(long recordTimeMs) => Limit(recordTimeMs, _nowMs);

    /// <summary>Adds all of the record's events, or none.</summary>
    /// <returns>Null unless the record must become a dead letter.</returns>
    public MappingFailure? Map(in MappedRecord record, TransformResult result, List<MappedEvent> events)
    {
        if (result.Error is { } error)
            return new(
                new(
                    error.Type == TransformError.InvalidRecord ? FaultReason.MalformedJson : FaultReason.TransformFailed
                ),
                error
            );
        var (count, index) = (events.Count, 0);
        var text = result.Events.Span;
        foreach (var range in text.Split((byte)'\t'))
        {
            if (!text[range].IsEmpty && Add(record, WithId(text[range], record, index), events) is { } failure)
            {
                events.RemoveRange(count, events.Count - count);
                return failure;
            }
            index++;
        }
        return null;
    }

    /// <summary>Replaces the id, which the worker puts first. An id of another type stays, and fails validation.</summary>
    byte[] WithId(ReadOnlySpan<byte> text, in MappedRecord record, int index)
    {
        var reader = new Utf8JsonReader(
            text.StartsWith(IdField) ? text[IdField.Length..] : [],
            isFinalBlock: false,
            default
        );
        try
        {
            reader.Read();
        }
        catch (JsonException)
        {
            return [.. text];
        }
        var own = reader.TokenType is JsonTokenType.String or JsonTokenType.Number
            ? reader.ValueSpan.Trim(" "u8)
            : default;
        if (own.IsEmpty && reader.TokenType is not (JsonTokenType.Null or JsonTokenType.String))
            return [.. text];
        var id =
            own.IsEmpty ? EventIdentity.FromMappedRecord(record.TopicId, record.Partition, record.Offset, index)
            : reader.TokenType == JsonTokenType.String
            && Guid.TryParse(own.StartsWith("urn:uuid:"u8) ? own[9..] : own, out var uuid)
                ? uuid
            : EventIdentity.FromMappedText(topic, own);
        Span<byte> digits = stackalloc byte[36];
        id.TryFormat(digits, out _);
        return [.. IdField, (byte)'"', .. digits, (byte)'"', .. text[(IdField.Length + (int)reader.BytesConsumed)..]];
    }

    MappingFailure? Add(in MappedRecord record, byte[] value, List<MappedEvent> events)
    {
        var fault = EventParser.Parse(value, ref _parsed);
        if (!fault.Exists && !OccurredAt.TryCorrect(_parsed.TimestampUs, 0, _nowMs * 1000, out _, out _))
            fault = new(FaultReason.TimestampOutOfRange, "timestamp");
        if (fault.Exists)
            return Invalid(fault, value);
        // If the record's time is long before the event's, its producer has set it wrongly.
        var receivedMs = ReceivedMs(record.TimeMs);
        if (!OccurredAt.TryCorrect(_parsed.TimestampUs, 0, receivedMs * 1000, out _, out _))
            receivedMs = ReceivedMs(_parsed.TimestampUs / 1000);
        // An erasure from before pseudonyms were turned on knows only the original id.
        if (GetUserUnlessErased(value, receivedMs) is not { } user)
            return null;
        if (_redactor is not null)
        {
            if ((fault = EventParser.Parse(value = _redactor.Write(value), ref _parsed)).Exists)
                return Invalid(fault, value);
            if ((user = GetUserUnlessErased(value, receivedMs)) is null)
                return null;
        }
        if (value.Length + OverheadBytes > BatchBytesMax)
            return new(
                new(FaultReason.TooLarge),
                new(TransformError.TooLarge, $"The event may exceed the events topic's limit of {BatchBytesMax} bytes.")
            );
        if (_header.Bytes is null || _header.ReceivedMs != receivedMs)
            _header = (receivedMs, IngestHeader.ForMapped(receivedMs, tenant).Encode());
        events.Add(new(user, value, _header.Bytes));
        return null;
    }

    static MappingFailure Invalid(EventFault fault, byte[] value) =>
        new(fault, new(TransformError.InvalidEvent, FaultDetail.OfRecord(fault, value)));

    byte[]? GetUserUnlessErased(byte[] value, long receivedMs)
    {
        Span<byte> scratch = stackalloc byte[JsonStrings.DecodedKeyBytesMax];
        JsonStrings.TryDecodeKey(_parsed.UserId, _parsed.Text(value), scratch, out var user);
        return erasures.WasErased(tenant, user, receivedMs * 1000, _parsed.TimestampUs) ? null : [.. user];
    }

    /// <summary>With privacy rules, the dead letter has nothing of the record but its position.</summary>
    /// <param name="isEncrypted">Whether records are encrypted. Messages never are, so they must then quote nothing.</param>
    public DeadLetter CreateDeadLetter(
        in MappedRecord record,
        MappingFailure failure,
        (byte[]? Key, byte[]? Value, IReadOnlyList<KeyValuePair<string, byte[]?>> Headers) content,
        bool isEncrypted
    )
    {
        var (fault, error) = failure;
        return new()
        {
            IsMapped = true,
            Offset = record.Offset,
            Tenant = tenant,
            Fault = fault,
            Message =
                !privacy.IsEnabled && !isEncrypted ? $"{error}"
                : error.Type == TransformError.InvalidEvent ? $"{error.Type}: {fault.Detail}"
                : error.Summary,
            Fingerprint =
                $"{fault.Code}:{fault.Field ?? error.Summary.Replace(" at line ", ":", StringComparison.Ordinal)}",
            Key = privacy.IsEnabled ? null : content.Key,
            Value = privacy.IsEnabled ? null : content.Value,
            Headers = privacy.IsEnabled ? [] : content.Headers,
            HeadersTrusted = false,
            LoggedAtUs = ReceivedMs(record.TimeMs) * 1000,
        };
    }
}
