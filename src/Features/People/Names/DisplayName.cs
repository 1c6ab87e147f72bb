namespace Pipeline.Features.People.Names;

static class DisplayName
{
    public const int MaxLength = 200;

    /// <summary>Removes control characters from a name that another tool wrote, and shortens it.</summary>
    public static string Clean(string? name)
    {
        var clean = string.Concat((name ?? "").Where(c => !char.IsControl(c))).Trim();
        if (clean.Length <= MaxLength)
            return clean;
        // Don't split a surrogate pair.
        return clean[..(char.IsHighSurrogate(clean[MaxLength - 1]) ? MaxLength - 1 : MaxLength)];
    }
}
