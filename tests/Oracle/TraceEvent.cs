using System.Text;

namespace Pipeline.Oracle;

/// <summary>An event as Ingest received it. Times are whole milliseconds, as in the <c>ingest</c> header.</summary>
/// <param name="Bytes">The event's JSON, which must be valid.</param>
public sealed record TraceEvent(byte[] Bytes, DateTimeOffset ReceivedAt)
{
    public TraceEvent(string json, DateTimeOffset receivedAt)
        : this(Encoding.UTF8.GetBytes(json), receivedAt) { }

    /// <summary>The batch's send time by the sender's clock.</summary>
    public DateTimeOffset? SentAt { get; init; }

    /// <summary>The send time of the request that delivered the event, by the sender's clock.</summary>
    public DateTimeOffset? AttemptSentAt { get; init; }

    /// <summary>The tool in the batch's metadata. It applies if the event has none.</summary>
    public string? BatchTool { get; init; }

    public string Tenant { get; init; } = "default";

    /// <summary>The longest duration that counted as work when the event was stored.</summary>
    public double DurationMsMax { get; init; } = 30 * 60 * 1000;

    /// <summary>
    /// The id that the pipeline derives if the JSON has none. The test that sends the event must set it, because it
    /// depends on the batch and the position in it.
    /// </summary>
    public Guid? DerivedId { get; init; }
}
