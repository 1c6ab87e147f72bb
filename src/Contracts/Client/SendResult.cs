namespace Pipeline.Contracts.Client;

/// <summary>
/// The outcome of <see cref="PipelineProducer.SendAsync"/>. Each event is accepted, rejected or unsent.
/// </summary>
public sealed class SendResult
{
    internal SendResult() { }

    /// <summary>The number of events that the server acknowledged.</summary>
    public int Accepted { get; internal set; }

    /// <summary>The invalid events. Sending them again unchanged doesn't help.</summary>
    public IReadOnlyList<RejectedEvent> Rejected => RejectedList;

    /// <summary>
    /// The events that the server had not acknowledged when the producer gave up. Send them again later. An event that
    /// did arrive isn't stored twice.
    /// </summary>
    public IReadOnlyList<PipelineEvent> Unsent { get; internal set; } = [];

    /// <summary>Why the producer gave up, or null if <see cref="Unsent"/> is empty.</summary>
    public string? Error { get; internal set; }

    internal List<RejectedEvent> RejectedList { get; } = [];
}

/// <summary>An event that can't be stored.</summary>
public sealed class RejectedEvent
{
    internal RejectedEvent(PipelineEvent rejected, string reason, string detail) =>
        (Event, Reason, Detail) = (rejected, reason, detail);

    /// <summary>The object that was passed to the producer.</summary>
    public PipelineEvent Event { get; }

    /// <summary>A stable code, such as <c>missing_field</c>.</summary>
    public string Reason { get; }

    /// <summary>A human-readable description of the error. The wording can change.</summary>
    public string Detail { get; }
}
