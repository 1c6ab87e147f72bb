namespace Pipeline.Sinks.NamedEvents;

/// <summary>An event that can be queried by name: a custom event, or an interaction that isn't a heartbeat.</summary>
/// <param name="NameField">The field of <paramref name="Data"/> that holds the name.</param>
/// <param name="Data">The JSON of <c>data</c>. It may refer to pooled memory.</param>
sealed record NamedEvent(string Name, DataField NameField, ArraySegment<byte> Data)
{
    /// <summary>A longer text is cut here, and ends with an ellipsis.</summary>
    public const int TextCharactersMax = 256;

    /// <summary>The version of the sending tool, from the event's batch.</summary>
    public string? Version { get; init; }

    public string? SessionId { get; init; }

    public static string Shorten(string text) =>
        text.Length > TextCharactersMax && text.EnumerateRunes().Skip(TextCharactersMax).Any()
            ? $"{string.Concat(text.EnumerateRunes().Take(TextCharactersMax))}…"
            : text;
}
