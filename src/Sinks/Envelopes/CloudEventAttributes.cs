namespace Pipeline.Sinks.Envelopes;

/// <summary>The CloudEvents attributes that provide defaults for fields of the wrapped event.</summary>
sealed record CloudEventAttributes(string? Id, string? Source, string? Type, string? Time)
{
    /// <param name="getAttribute">Returns an attribute by name, from the JSON object or from the headers.</param>
    /// <returns>Null if the record is not a CloudEvent.</returns>
    public static CloudEventAttributes? Read(Func<string, string?> getAttribute) =>
        getAttribute("specversion") is null
            ? null
            : new(getAttribute("id"), getAttribute("source"), getAttribute("type"), getAttribute("time"));

    public IEnumerable<(string Name, string Value)> ToEventFields()
    {
        if (Id is { Length: > 0 } && Source is { Length: > 0 })
            yield return ("event_id", EventIdentity.FromCloudEvent(Source, Id).ToString());
        // By convention, a type starts with a reverse domain name, as in com.example.annotation.
        if (
            Type?[(Type.LastIndexOf('.') + 1)..] is { } type
            && EventTypes.Parse(Encoding.UTF8.GetBytes(type)) != EventType.None
        )
            yield return ("event_type", type);
        if (Time is not null)
            yield return ("timestamp", Time);
    }
}
