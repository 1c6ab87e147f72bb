namespace Pipeline.Contracts.Ids;

/// <summary>The ids of users imported from other tools, in the format <c>SOURCE:NUMBER</c>.</summary>
static class SourceIds
{
    /// <summary>The placeholder that replaces <c>NUMBER</c> if an event has no known user.</summary>
    public const string Nobody = "nobody";

    /// <summary>
    /// Returns whether the id is the placeholder user, which represents an import or an unknown author. This user has
    /// no working time and doesn't appear in lists of people.
    /// </summary>
    public static bool IsNobody(string userId) =>
        userId.EndsWith(Nobody, StringComparison.Ordinal)
        && userId.Length > Nobody.Length
        && userId[^(Nobody.Length + 1)] == ':';
}
