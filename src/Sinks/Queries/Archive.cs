namespace Pipeline.Sinks.Queries;

/// <summary>The archived people and projects, which are hidden from lists of current work.</summary>
/// <param name="UserIds">Every id of each archived person.</param>
sealed record Archive(HashSet<string> UserIds, HashSet<string> ProjectIds)
{
    public static Archive Empty { get; } = new([], []);
}
