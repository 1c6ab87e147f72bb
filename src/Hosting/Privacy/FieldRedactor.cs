namespace Pipeline.Hosting.Privacy;

/// <summary>
/// Matches the fields to remove. <c>metadata.email</c> matches <c>email</c> in a <c>metadata</c> object at any depth.
/// </summary>
sealed class FieldRedactor(IEnumerable<string> names)
{
    /// <summary>
    /// The fields that can't be removed. They include the optional <c>event_id</c>, because without it a resent event
    /// would be counted twice.
    /// </summary>
    static readonly string[] RequiredFields =
    [
        .. EventFields.Own.Where(f => f.Required).Select(f => f.Name),
        "event_id",
        .. from type in Enum.GetValues<EventType>()
        where type is not (EventType.None or EventType.Label or EventType.Custom)
        from field in EventFields.Of(type)
        where field.Required
        select $"data.{field.Name}",
    ];

    readonly byte[][] _names = [.. names.Select(Encoding.UTF8.GetBytes)];

    public bool HasRules => _names.Length > 0;

    /// <returns>An error message, or null if the field can be removed.</returns>
    public static string? Validate(string name) =>
        name.Split('.').Any(string.IsNullOrWhiteSpace)
            ? $"\"{name}\" is not a valid field name. Use a dotted path, such as metadata.email."
        : RequiredFields.FirstOrDefault(n => n == name || n.EndsWith($".{name}", StringComparison.Ordinal))
            is { } requiredField
            ? $"\"{name}\" can't be removed, because events require {requiredField}."
        : null;

    public bool Matches(JsonPath path)
    {
        foreach (var name in _names)
            if (path.EndsWith(name))
                return true;
        return false;
    }
}
