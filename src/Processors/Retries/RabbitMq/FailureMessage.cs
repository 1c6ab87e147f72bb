using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using System.Text.Unicode;
using Pipeline.Contracts;
using Pipeline.Contracts.Events;
using Pipeline.Hosting;
using Pipeline.Sinks.Offsets;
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
    /// <summary>RabbitMQ's default <c>frame_max</c>. Messages make no use of a larger one.</summary>
    public const int FrameBytesDefault = 128 * 1024;

    const int MessageCharactersMax = 2000;

    /// <summary>
    /// The limits for the message id and for other strings except the error message. Pipeline's own records stay below
    /// them, and together they fit into the header frame.
    /// </summary>
    const int IdentityBytesMax = 255,
        TextCharactersMax = 1024;
    const string Prefix = "pipeline-";

    /// <param name="frameBytes">
    /// The connection's frame size. Each header gets a fixed share of it, so a longer error on a later attempt can't
    /// change the size of the body. Even the smallest frame, 4 KiB, has room for any tenant in an <c>ingest</c> header,
    /// the record's position and the headers that RabbitMQ adds, such as <c>x-death</c>.
    /// </param>
    public static OutgoingMessage Write(
        FailedRecord record,
        string exchange,
        bool dead,
        int frameBytes = FrameBytesDefault
    )
    {
        var framed =
            (record.Key?.Length ?? 0)
                + record.Headers.Sum(h => 8L + Encoding.UTF8.GetByteCount(h.Key) + (h.Value?.Length ?? 0))
            > frameBytes / 8;
        var headers = new Dictionary<string, object?>
        {
            [Prefix + "version"] = 1,
            [Prefix + "state"] = dead ? "dead" : "retry",
            [Prefix + "consumer"] = record.Log.Consumer,
            [Prefix + "topic"] = record.Log.Topic,
            [Prefix + "topic-id"] = record.Log.TopicId,
            [Prefix + "partition"] = record.Log.Partition,
            [Prefix + "offset"] = record.Offset,
            [Prefix + "tenant"] = Shorten(record.Tenant, frameBytes / 4),
            [Prefix + "logged-at"] = Micros(record.LoggedAt),
            [Prefix + "body"] =
                framed ? "framed"
                : record.Value is null ? "none"
                : "value",
            [Prefix + "stage"] = record.Cause.Stage,
            [Prefix + "kind"] = record.Cause.Kind,
            [Prefix + "reason"] = new EventFault(record.Cause.Reason).Code,
            [Prefix + "message"] = Shorten(record.Cause.Message, frameBytes / 8, MessageCharactersMax),
            [Prefix + "fingerprint"] = Shorten(record.Fingerprint, frameBytes / 32),
            [Prefix + "failed-first"] = Micros(record.FailedFirst),
            [Prefix + "failed-last"] = Micros(record.FailedLast),
            [Prefix + "attempt"] = record.Attempt,
        };
        if (record.Algorithm is { } algorithm)
            headers[Prefix + "algorithm"] = Shorten(algorithm, frameBytes / 32);
        if (record.AlgorithmVersion is { } version)
            headers[Prefix + "algorithm-version"] = Shorten(version, frameBytes / 32);
        if (record.Trace is { } trace && Traces.IsSampled(trace))
            headers[Topics.TraceHeaderName] = trace;
        if (!framed && record.Key is { } key)
            headers[Prefix + "key"] = key;
        if (!framed && record.Headers.Count > 0)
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
            record.Log.Consumer,
            properties,
            framed ? Frame(record) : record.Value ?? []
        );
    }

    /// <summary>Parses a message. Returns false if it is not in this format.</summary>
    public static bool TryRead(
        IReadOnlyBasicProperties properties,
        byte[] body,
        out FailedRecord? record,
        out bool dead
    )
    {
        (record, dead) = (null, false);
        try
        {
            var fields = new Fields(properties.Headers ?? throw new FormatException("the message has no headers"));
            if (fields.Number("version") != 1)
                return false;
            dead = fields.Text("state") switch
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

    static FailedRecord Read(Fields fields, byte[] body)
    {
        var form = fields.Text("body");
        var (key, headers, value) = form switch
        {
            "framed" => Unframe(body),
            "none" => (fields.Bytes("key"), fields.Pairs("headers"), null),
            "value" => (fields.Bytes("key"), fields.Pairs("headers"), (byte[]?)body),
            _ => throw new FormatException(form),
        };
        return Publishable(
            new FailedRecord
            {
                Log = new ConsumerPartition(
                    fields.Text("consumer"),
                    fields.Text("topic"),
                    fields.Text("topic-id"),
                    checked((int)fields.Number("partition"))
                ),
                Offset = fields.Number("offset"),
                Tenant = fields.Text("tenant"),
                Key = key,
                Headers = headers,
                Value = value,
                LoggedAt = fields.Time("logged-at"),
                Cause = new FailureCause(
                    OneOf(fields.Text("stage"), "receiving", "processing", "sending"),
                    OneOf(fields.Text("kind"), FailureCause.Transient, FailureCause.Invalid, FailureCause.Fatal),
                    Reason(fields.Text("reason")),
                    fields.Text("message"),
                    fields.Text("fingerprint")
                ),
                FailedFirst = fields.Time("failed-first"),
                FailedLast = fields.Time("failed-last"),
                Attempt = checked((int)fields.Number("attempt")),
                Algorithm = fields.TextOrNull("algorithm"),
                AlgorithmVersion = fields.TextOrNull("algorithm-version"),
                Trace = fields.Trace,
            }
        );
    }

    /// <summary>Rejects a record that couldn't be republished, because that publish would be retried forever.</summary>
    static FailedRecord Publishable(FailedRecord record)
    {
        string?[] texts = [record.Log.Topic, record.Tenant, record.Algorithm, record.AlgorithmVersion];
        return
            Encoding.UTF8.GetByteCount(record.Identity) <= IdentityBytesMax
            && texts.All(t => t is null or { Length: <= TextCharactersMax })
            && record is { Attempt: >= 0 and < int.MaxValue, Offset: >= 0, Log.Partition: >= 0 }
            ? record
            : throw new FormatException("a value is out of range");
    }

    static string OneOf(string text, params string[] known) =>
        known.Contains(text) ? text : throw new FormatException(text);

    /// <summary>Parses a reason code. An unknown code from a newer version becomes <c>processor_failed</c>.</summary>
    static FaultReason Reason(string code) =>
        EventFault.ReasonOf(code) is var known && known == FaultReason.None ? FaultReason.ProcessorFailed : known;

    static byte[] Frame(FailedRecord record)
    {
        var body = new MemoryStream();
        void Bytes(byte[]? bytes)
        {
            Length(bytes?.Length ?? -1);
            body.Write(bytes ?? []);
        }
        void Length(int n)
        {
            Span<byte> length = stackalloc byte[4];
            BinaryPrimitives.WriteInt32BigEndian(length, n);
            body.Write(length);
        }
        Bytes(record.Key);
        Length(record.Headers.Count);
        foreach (var (name, value) in record.Headers)
        {
            Bytes(Encoding.UTF8.GetBytes(name));
            Bytes(value);
        }
        Bytes(record.Value);
        return body.ToArray();
    }

    static (byte[]? Key, IReadOnlyList<KeyValuePair<string, byte[]?>> Headers, byte[]? Value) Unframe(byte[] body)
    {
        var at = 0;
        int Length() => BinaryPrimitives.ReadInt32BigEndian(body.AsSpan((at += 4) - 4, 4));
        byte[]? Bytes()
        {
            var length = Length();
            return length < 0 ? null : body.AsSpan((at += length) - length, length).ToArray();
        }
        var key = Bytes();
        var headers = new List<KeyValuePair<string, byte[]?>>();
        for (var left = Length(); left > 0; left--)
            headers.Add(
                new(Encoding.UTF8.GetString(Bytes() ?? throw new FormatException("a header has no name")), Bytes())
            );
        return (key, headers, Bytes());
    }

    static string Shorten(string text, int bytesMax, int charactersMax = TextCharactersMax)
    {
        if (text.Length <= charactersMax && Encoding.UTF8.GetByteCount(text) <= bytesMax)
            return text;
        var start = text.AsSpan(0, Math.Min(text.Length, charactersMax - 1));
        Utf8.FromUtf16(start, new byte[bytesMax - "…"u8.Length], out var length, out _, isFinalBlock: false);
        return text[..length] + "…";
    }

    static long Micros(DateTimeOffset time) => (time - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;

    /// <summary>Reads AMQP headers, in which strings arrive as bytes and integers can have any width.</summary>
    sealed class Fields(IDictionary<string, object?> headers)
    {
        public string Text(string name) => TextOrNull(name) ?? throw new FormatException(name);

        public string? TextOrNull(string name) =>
            headers.TryGetValue(Prefix + name, out var value) && value is not null
                ? value as string ?? Encoding.UTF8.GetString((byte[])value)
                : null;

        public byte[]? Trace => headers.TryGetValue(Topics.TraceHeaderName, out var value) ? value as byte[] : null;

        public byte[]? Bytes(string name) => headers.TryGetValue(Prefix + name, out var value) ? (byte[]?)value : null;

        public long Number(string name) =>
            Convert.ToInt64(
                headers[Prefix + name] is byte[] or null ? throw new FormatException(name) : headers[Prefix + name],
                CultureInfo.InvariantCulture
            );

        public DateTimeOffset Time(string name) =>
            DateTimeOffset.UnixEpoch.AddTicks(checked(Number(name) * TimeSpan.TicksPerMicrosecond));

        public IReadOnlyList<KeyValuePair<string, byte[]?>> Pairs(string name)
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
