using System.Text.RegularExpressions;

namespace Pipeline.Hosting.Privacy;

/// <summary>Replaces the parts of strings that match regular expressions.</summary>
sealed class PatternRedactor(IEnumerable<string> patterns)
{
    public const string Placeholder = "[removed]";

    /// <summary>Ids, types and times, which the metrics depend on.</summary>
    static readonly byte[][] ExemptFields =
    [
        "event_id"u8.ToArray(),
        "event_type"u8.ToArray(),
        "timestamp"u8.ToArray(),
        "user_id"u8.ToArray(),
        "project_id"u8.ToArray(),
        "task_id"u8.ToArray(),
        "session_id"u8.ToArray(),
        "data.type"u8.ToArray(),
        "data.annotationType"u8.ToArray(),
        "data.objectId"u8.ToArray(),
        "data.taskId"u8.ToArray(),
        "data.submissionId"u8.ToArray(),
        "data.source"u8.ToArray(),
        "data.assignee"u8.ToArray(),
        // Numbers may be sent as strings.
        .. from type in Enum.GetValues<EventType>()
        where type is not (EventType.None or EventType.Label)
        from field in EventFields.Of(type)
        where field.Kind is FieldKind.Number or FieldKind.Positive or FieldKind.Boolean
        select Encoding.UTF8.GetBytes($"data.{field.Name}"),
    ];

    readonly Regex[] _patterns = [.. patterns.Select(Compile)];

    public bool HasRules => _patterns.Length > 0;

    /// <returns>An error message, or null if the pattern is valid.</returns>
    public static string? Validate(string pattern)
    {
        try
        {
            Compile(pattern);
            return null;
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            return $"\"{pattern}\" is not a supported regular expression: {e.Message}";
        }
    }

    /// <summary>Compiles a pattern without backtracking, so that matching always takes linear time.</summary>
    static Regex Compile(string pattern) => new(pattern, RegexOptions.NonBacktracking | RegexOptions.CultureInvariant);

    public static bool IsExempt(JsonPath path)
    {
        foreach (var field in ExemptFields)
            if (path.EndsWith(field))
                return true;
        return false;
    }

    /// <param name="removed">A counter that is incremented for each replacement.</param>
    /// <returns>The redacted text, or null if nothing matches.</returns>
    public string? Redact(string text, ref long removed)
    {
        List<(int Start, int End)>? parts = null;
        foreach (var pattern in _patterns)
        foreach (var match in pattern.EnumerateMatches(text))
            if (match.Length > 0)
                (parts ??= []).Add((match.Index, match.Index + match.Length));
        if (parts is null)
            return null;
        parts.Sort();
        var (result, end) = (new StringBuilder(text.Length), 0);
        foreach (var part in parts)
        {
            // Overlapping matches share one placeholder.
            if (part.Start >= end)
            {
                result.Append(text, end, part.Start - end).Append(Placeholder);
                removed++;
            }
            end = Math.Max(end, part.End);
        }
        return KeepWithinLimit(result.Append(text, end, text.Length - end).ToString(), text);
    }

    /// <summary>Truncates the text if the placeholders pushed it over the length limit that some fields have.</summary>
    static string KeepWithinLimit(string text, string original)
    {
        const int max = EventLimits.KeyCharactersMax;
        return text.Length <= max || original.EnumerateRunes().Count() > max
            ? text
            : string.Concat(text.EnumerateRunes().Take(max));
    }
}
