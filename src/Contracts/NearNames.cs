namespace Pipeline.Contracts;

/// <summary>Finds "did you mean" suggestions for a misspelled name.</summary>
static class NearNames
{
    const int MaxSuggestions = 3,
        MaxLengthDifference = 20,
        MaxDisplayLength = 64;

    /// <summary>Truncates user input for a response or log message, without splitting a surrogate pair.</summary>
    public static string Shown(string name) =>
        name.Length <= MaxDisplayLength
            ? name
            : name[..(char.IsHighSurrogate(name[MaxDisplayLength - 1]) ? MaxDisplayLength - 1 : MaxDisplayLength)]
                + "…";

    /// <summary>Returns the three closest names by edit distance, closest first, even if none is similar.</summary>
    public static IEnumerable<string> Of(string name, IEnumerable<string> names) =>
        names.OrderBy(n => Distance(n, name)).Take(MaxSuggestions);

    /// <summary>Returns up to three names within an edit distance of max(2, name.Length / 3).</summary>
    public static List<string> Like(string name, IEnumerable<string> names) =>
        [
            .. names
                .Where(n => Math.Abs(n.Length - name.Length) <= MaxLengthDifference)
                .Select(n => (Name: n, EditDistance: Distance(n, name)))
                .Where(n => n.EditDistance <= Math.Max(2, name.Length / 3))
                .OrderBy(n => n.EditDistance)
                .ThenBy(n => n.Name, StringComparer.Ordinal)
                .Select(n => n.Name)
                .Take(MaxSuggestions),
        ];

    /// <summary>Returns the Levenshtein edit distance between two strings.</summary>
    public static int Distance(string a, string b)
    {
        var row = Enumerable.Range(0, b.Length + 1).ToArray();
        for (var i = 0; i < a.Length; i++)
        {
            var diagonal = row[0];
            row[0] = i + 1;
            for (var j = 0; j < b.Length; j++)
                (diagonal, row[j + 1]) = (
                    row[j + 1],
                    Math.Min(Math.Min(row[j], row[j + 1]) + 1, diagonal + (a[i] == b[j] ? 0 : 1))
                );
        }
        return row[^1];
    }
}
