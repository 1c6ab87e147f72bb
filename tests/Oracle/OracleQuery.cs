namespace Pipeline.Oracle;

/// <summary>
/// A query for metrics. One user with all projects gives the user's metrics, and one project with all users gives the
/// project's.
/// </summary>
public sealed record OracleQuery
{
    /// <summary>Null selects all users.</summary>
    public string? User { get; init; }

    /// <summary>Null selects all projects.</summary>
    public IReadOnlyCollection<string>? Projects { get; init; }

    public Window Window { get; init; } = Window.Open;

    /// <summary>The gap limit of active time in seconds, 30 to 600.</summary>
    public int GapS { get; init; } = 100;

    /// <summary>Null selects all events, with or without a tool.</summary>
    public string? Tool { get; init; }

    /// <summary>
    /// Null selects all events. A value selects only annotation events, because no others have this field.
    /// </summary>
    public string? AnnotationType { get; init; }

    /// <summary>Time metrics are unavailable with a filter by tool or annotation type.</summary>
    internal bool IncludesTime => Tool is null && AnnotationType is null;

    /// <summary>
    /// Whether the event matches the user and projects, regardless of its time, tool and annotation type.
    /// </summary>
    internal bool MatchesUserAndProject(OracleEvent e) =>
        (User is null || e.User == User) && (Projects is null || Projects.Contains(e.Project));

    internal bool Covers(OracleEvent e) =>
        MatchesUserAndProject(e)
        && (Tool is null || e.Tool == Tool)
        && (AnnotationType is null || e.AnnotationType == AnnotationType);
}
