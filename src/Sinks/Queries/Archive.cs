namespace Pipeline.Sinks.Queries;

/// <summary>The people and projects that lists of current work leave out.</summary>
/// <param name="UserIds">Every id of each archived person.</param>
sealed record Archive(HashSet<string> UserIds, HashSet<string> ProjectIds)
{
    public static Archive Empty { get; } = new([], []);
}
