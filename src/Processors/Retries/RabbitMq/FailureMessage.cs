using System.Buffers.Binary;
using System.Text.Unicode;
using Pipeline.Hosting.Telemetry;
using RabbitMQ.Client;

namespace Pipeline.Processors.Retries.RabbitMq;

/// <summary>
/// Converts a failed record to and from a RabbitMQ message. The body is the record's value. Everything else is in
/// headers with the prefix <c>pipeline-</c>:
/// <code>
/// version          1
/// state            retry | dead (dead: the cause is final)
/// consumer, topic, topic-id, partition, offset       message-id is consumer/topic-id/partition/offset
/// tenant, logged-at                                  all times are Unix microseconds
/// key              the record's key, if it has one
/// headers          the record's headers: name, value, name, value, … as bytes; a value may be null
/// body             value | none (the record has no value) | framed (below)
///                  | omitted (too large for RabbitMQ; outbox only, and key and headers are omitted too)
/// stage, kind, reason, message, fingerprint          the last failure
/// failed-first, failed-last, attempt                 attempt is 0 for a job that hasn't run yet
/// algorithm, algorithm-version                       only if an algorithm was involved
/// announced                                          marks the outbox's copy of a stored dead letter
/// </code>
/// A traced record also has a <c>traceparent</c> header (W3C Trace Context).
/// All headers must fit into one AMQP frame, so long strings are truncated with an ellipsis. If the record's key and
/// headers exceed an eighth of the frame (at most 16 KiB), they move into a <c>framed</c> body. It holds the key, the
/// header count, each header's name and value, and the record's value. Each byte string has a 4-byte big-endian length
/// prefix, which is -1 for null.
/// </summary>
static class FailureMessage
{
    /// <summary>RabbitMQ's default <c>frame_max</c>, and the largest frame size that this format uses.</summary>
    public const int DefaultFrameBytes = 128 * 1024;

    const int MaxErrorLength = 2000;

    /// <summary>
    /// The length limits for the AMQP message id and for string headers other than the error text. They keep the
    /// headers within one frame. Pipeline's own records never reach these limits.
    /// </summary>
    const int MaxMessageIdBytes = 255,
        MaxTextLength = 1024;
    const string Prefix = "pipeline-";

    /// <param name="frameBytes">
    /// The connection's frame size. Each header gets a fixed share of the frame, so a longer error on a later attempt
    /// can't change the size of the body. Even the smallest frame (4 KiB) fits the longest valid tenant name, the
    /// record's position and the headers that RabbitMQ adds, such as <c>x-death</c>.
    /// </param>
    public static OutgoingMessage Write(
        FailedRecord record,
        string exchange,
        bool isDeadLetter,
        int frameBytes = DefaultFrameBytes
    )
    {
        var isFramed =
            (record.Key?.Length ?? 0)
                + record.Headers.Sum(h => 8L + Encoding.UTF8.GetByteCount(h.Key) + (h.Value?.Length ?? 0))
            > frameBytes / 8;
        var headers = new Dictionary<string, object?>
        {
            [Prefix + "version"] = 1,
            [Prefix + "state"] = isDeadLetter ? "dead" : "retry",
            [Prefix + "consumer"] = record.Source.Consumer,
            [Prefix + "topic"] = record.Source.Topic,
            [Prefix + "topic-id"] = record.Source.TopicId,
            [Prefix + "partition"] = record.Source.Partition,
            [Prefix + "offset"] = record.Offset,
            [Prefix + "tenant"] = Truncate(record.Tenant, frameBytes / 4),
            [Prefix + "logged-at"] = record.AppendedAt.ToUnixUs(),
            [Prefix + "body"] =
                isFramed ? "framed"
                : record.Value is null ? "none"
                : "value",
            [Prefix + "stage"] = record.Cause.Stage,
            [Prefix + "kind"] = record.Cause.Kind,
            [Prefix + "reason"] = new EventFault(record.Cause.Reason).Code,
            [Prefix + "message"] = Truncate(record.Cause.Message, frameBytes / 8, MaxErrorLength),
            [Prefix + "fingerprint"] = Truncate(record.Fingerprint, frameBytes / 32),
            [Prefix + "failed-first"] = record.FirstFailedAt.ToUnixUs(),
            [Prefix + "failed-last"] = record.LastFailedAt.ToUnixUs(),
            [Prefix + "attempt"] = record.Attempt,
        };
        if (record.Algorithm is { } algorithm)
            headers[Prefix + "algorithm"] = Truncate(algorithm, frameBytes / 32);
        if (record.AlgorithmVersion is { } version)
            headers[Prefix + "algorithm-version"] = Truncate(version, frameBytes / 32);
        if (record.TraceParent is { } trace && Traces.IsSampled(trace))
            headers[Topics.TraceHeaderName] = trace;
        if (!isFramed && record.Key is { } key)
            headers[Prefix + "key"] = key;
        if (!isFramed && record.Headers.Count > 0)
            headers[Prefix + "headers"] = record
                .Headers.SelectMany(h => new object?[] { Encoding.UTF8.GetBytes(h.Key), h.Value })
                .ToList();
        var properties = new BasicProperties
        {
            Persistent = true,
            ContentType = "application/octet-stream",
            MessageId = record.Identity,
            Headers = headers,
        };
        return new OutgoingMessage(
            exchange,
            record.Source.Consumer,
            properties,
            isFramed ? WriteFramedBody(record) : record.Value ?? []
        );
    }

    /// <summary>Parses a message. Returns false if it is not in this format.</summary>
    public static bool TryRead(
        IReadOnlyBasicProperties properties,
        byte[] body,
        out FailedRecord? record,
        out bool isDeadLetter
    )
    {
        (record, isDeadLetter) = (null, false);
        try
        {
            var fields = new HeaderFields(
                properties.Headers ?? throw new FormatException("the message has no headers")
            );
            if (fields.GetInt64("version") != 1)
                return false;
            isDeadLetter = fields.GetString("state") switch
            {
                "dead" => true,
                "retry" => false,
                _ => throw new FormatException("state"),
            };
            record = Read(fields, body);
            return true;
        }
        catch (Exception e)
            when (e
                    is FormatException
                        or InvalidCastException
                        or KeyNotFoundException
                        or OverflowException
                        or ArgumentException
            )
        {
            return false;
        }
    }

    static FailedRecord Read(HeaderFields fields, byte[] body)
    {
        var bodyFormat = fields.GetString("body");
        var (key, headers, value) = bodyFormat switch
        {
            "framed" => ReadFramedBody(body),
            "none" => (fields.GetBytes("key"), fields.GetPairs("headers"), null),
            "value" => (fields.GetBytes("key"), fields.GetPairs("headers"), (byte[]?)body),
            _ => throw new FormatException(bodyFormat),
        };
        return EnsurePublishable(
            new FailedRecord
            {
                Source = new ConsumerPartition(
                    fields.GetString("consumer"),
                    fields.GetString("topic"),
                    fields.GetString("topic-id"),
                    checked((int)fields.GetInt64("partition"))
                ),
                Offset = fields.GetInt64("offset"),
                Tenant = fields.GetString("tenant"),
                Key = key,
                Headers = headers,
                Value = value,
                AppendedAt = fields.GetTime("logged-at"),
                Cause = new FailureCause(
                    RequireOneOf(fields.GetString("stage"), "receiving", "processing", "sending"),
                    RequireOneOf(
                        fields.GetString("kind"),
                        FailureCause.Transient,
                        FailureCause.Invalid,
                        FailureCause.Fatal
                    ),
                    ParseReason(fields.GetString("reason")),
                    fields.GetString("message"),
                    fields.GetString("fingerprint")
                ),
                FirstFailedAt = fields.GetTime("failed-first"),
                LastFailedAt = fields.GetTime("failed-last"),
                Attempt = checked((int)fields.GetInt64("attempt")),
                Algorithm = fields.GetStringOrNull("algorithm"),
                AlgorithmVersion = fields.GetStringOrNull("algorithm-version"),
                TraceParent = fields.TraceParent,
            }
        );
    }

    /// <summary>Throws if the record can't be republished, because the publish would be retried forever.</summary>
    static FailedRecord EnsurePublishable(FailedRecord record)
    {
        string?[] texts = [record.Source.Topic, record.Tenant, record.Algorithm, record.AlgorithmVersion];
        return
            Encoding.UTF8.GetByteCount(record.Identity) <= MaxMessageIdBytes
            && texts.All(t => t is null or { Length: <= MaxTextLength })
            && record is { Attempt: >= 0 and < int.MaxValue, Offset: >= 0, Source.Partition: >= 0 }
            ? record
            : throw new FormatException("a value is out of range");
    }

    static string RequireOneOf(string text, params string[] allowed) =>
        allowed.Contains(text) ? text : throw new FormatException(text);

    /// <summary>Parses a reason code. An unknown code from a newer version becomes <c>processor_failed</c>.</summary>
    static FaultReason ParseReason(string code) =>
        EventFault.ReasonOf(code) is var reason && reason == FaultReason.None ? FaultReason.ProcessorFailed : reason;

    static byte[] WriteFramedBody(FailedRecord record)
    {
        var body = new MemoryStream();
        void WriteBytes(byte[]? bytes)
        {
            WriteLength(bytes?.Length ?? -1);
            body.Write(bytes ?? []);
        }
        void WriteLength(int n)
        {
            Span<byte> length = stackalloc byte[4];
            BinaryPrimitives.WriteInt32BigEndian(length, n);
            body.Write(length);
        }
        WriteBytes(record.Key);
        WriteLength(record.Headers.Count);
        foreach (var (name, value) in record.Headers)
        {
            WriteBytes(Encoding.UTF8.GetBytes(name));
            WriteBytes(value);
        }
        WriteBytes(record.Value);
        return body.ToArray();
    }

    static (byte[]? Key, IReadOnlyList<KeyValuePair<string, byte[]?>> Headers, byte[]? Value) ReadFramedBody(
        byte[] body
    )
    {
        var position = 0;
        int ReadLength() => BinaryPrimitives.ReadInt32BigEndian(body.AsSpan((position += 4) - 4, 4));
        byte[]? ReadBytes()
        {
            var length = ReadLength();
            return length < 0 ? null : body.AsSpan((position += length) - length, length).ToArray();
        }
        var key = ReadBytes();
        var headers = new List<KeyValuePair<string, byte[]?>>();
        for (var remaining = ReadLength(); remaining > 0; remaining--)
            headers.Add(
                new(
                    Encoding.UTF8.GetString(ReadBytes() ?? throw new FormatException("a header has no name")),
                    ReadBytes()
                )
            );
        return (key, headers, ReadBytes());
    }

    static string Truncate(string text, int maxBytes, int maxLength = MaxTextLength)
    {
        if (text.Length <= maxLength && Encoding.UTF8.GetByteCount(text) <= maxBytes)
            return text;
        var start = text.AsSpan(0, Math.Min(text.Length, maxLength - 1));
        Utf8.FromUtf16(start, new byte[maxBytes - "…"u8.Length], out var length, out _, isFinalBlock: false);
        return text[..length] + "…";
    }

    /// <summary>Reads AMQP headers, in which strings arrive as bytes and integers can have any width.</summary>
    sealed class HeaderFields(IDictionary<string, object?> headers)
    {
        public string GetString(string name) => GetStringOrNull(name) ?? throw new FormatException(name);

        public string? GetStringOrNull(string name) =>
            headers.TryGetValue(Prefix + name, out var value) && value is not null
                ? value as string ?? Encoding.UTF8.GetString((byte[])value)
                : null;

        public byte[]? TraceParent =>
            headers.TryGetValue(Topics.TraceHeaderName, out var value) ? value as byte[] : null;

        public byte[]? GetBytes(string name) =>
            headers.TryGetValue(Prefix + name, out var value) ? (byte[]?)value : null;

        public long GetInt64(string name) =>
            Convert.ToInt64(
                headers[Prefix + name] is byte[] or null ? throw new FormatException(name) : headers[Prefix + name],
                CultureInfo.InvariantCulture
            );

        public DateTimeOffset GetTime(string name) =>
            DateTimeOffset.UnixEpoch.AddTicks(checked(GetInt64(name) * TimeSpan.TicksPerMicrosecond));

        public IReadOnlyList<KeyValuePair<string, byte[]?>> GetPairs(string name)
        {
            if (!headers.TryGetValue(Prefix + name, out var value) || value is null)
                return [];
            var list = (IList<object?>)value;
            return
            [
                .. Enumerable
                    .Range(0, list.Count / 2)
                    .Select(i => new KeyValuePair<string, byte[]?>(
                        Encoding.UTF8.GetString((byte[])list[2 * i]!),
                        (byte[]?)list[(2 * i) + 1]
                    )),
            ];
        }
    }
}
