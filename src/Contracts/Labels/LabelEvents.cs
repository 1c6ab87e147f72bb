namespace Pipeline.Contracts.Labels;

/// <summary>Recognizes label events without validating them.</summary>
static class LabelEvents
{
    /// <summary>Checks only <c>event_type</c>, so it also works for oversized or invalid events.</summary>
    public static bool IsLabel(ReadOnlySpan<byte> json) => EventTypes.Peek(json) == EventType.Label;
}
