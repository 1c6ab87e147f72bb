using System.Buffers;
using System.Text.Encodings.Web;

namespace Pipeline.Contracts.Client;

/// <summary>One event to send. The server describes the fields of each event type at <c>/docs</c>.</summary>
// Not a record: a copy made by "with" would keep the id, and the server wouldn't store it as a new event.
public sealed class PipelineEvent
{
    static readonly JsonWriterOptions WriterOptions = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>
    /// The event's id, which defaults to a new UUID. Events with the same id are stored once, so resending this object
    /// is safe. Set the id yourself if you might create the same event twice, for example after a restart.
    /// </summary>
    public Guid EventId { get; init; } = Guid.CreateVersion7();

    /// <summary>The kind of event, which determines the fields of <see cref="Data"/>.</summary>
    public required EventType Type { get; init; }

    /// <summary>When the action ended.</summary>
    public required DateTimeOffset Timestamp { get; init; }

    /// <summary>The user who performed the action.</summary>
    public required string UserId { get; init; }

    /// <summary>The project that the event belongs to.</summary>
    public required string ProjectId { get; init; }

    /// <summary>The details, such as <c>type</c> and <c>duration</c>.</summary>
    public required JsonObject Data { get; init; }

    /// <summary>The annotation task that the event belongs to.</summary>
    public string? TaskId { get; init; }

    /// <summary>The sender's session.</summary>
    public string? SessionId { get; init; }

    /// <summary>The application that the user works in.</summary>
    public string? Tool { get; init; }

    /// <summary>Any other data to store with the event.</summary>
    public JsonObject? Metadata { get; init; }

    /// <summary>Serializes the event as one line of NDJSON, including the line feed.</summary>
    internal byte[] ToNdjsonLine()
    {
        var line = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(line, WriterOptions))
        {
            json.WriteStartObject();
            Write("event_id", EventId);
            Write("event_type", Type.Name());
            Write("timestamp", Timestamp);
            Write("user_id", UserId);
            Write("project_id", ProjectId);
            Write("task_id", TaskId);
            Write("session_id", SessionId);
            Write("tool", Tool);
            Write("data", Data);
            Write("metadata", Metadata);
            json.WriteEndObject();

            void Write(string name, JsonNode? value)
            {
                if (value is null)
                    return;
                json.WritePropertyName(name);
                value.WriteTo(json);
            }
        }
        line.Write("\n"u8);
        return line.WrittenSpan.ToArray();
    }
}
