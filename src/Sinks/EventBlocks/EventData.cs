namespace Pipeline.Sinks.EventBlocks;

/// <summary>The parts of an event that only its column block needs.</summary>
/// <param name="Name">A custom event's name, or an interaction's action. Empty for other types.</param>
/// <param name="Json">The event's normalized <c>data</c>. It may refer to pooled memory.</param>
/// <param name="Version">The version of the sending tool, from the event's batch.</param>
sealed record EventData(string Name, ArraySegment<byte> Json, string? Version, string? SessionId)
{
    /// <summary>The field that has the event's name, or null if the type has no names.</summary>
    public static DataField? GetNameField(EventType type) =>
        type switch
        {
            EventType.Custom => DataField.Name,
            EventType.UserInteraction => DataField.Action,
            _ => null,
        };
}
