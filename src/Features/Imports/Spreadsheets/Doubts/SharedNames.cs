using System.Text.RegularExpressions;

namespace Pipeline.Features.Imports.Spreadsheets.Doubts;

/// <summary>Recognizes a cell that names several people, such as <c>Ana &amp; Ben</c> or <c>All</c>.</summary>
sealed partial class SharedNames
{
    const int NamesMax = 10_000;

    /// <summary>Separators that one person's name doesn't have.</summary>
    const string Clear = @"\s&|&\s|(?<=\w\w)&(?=\w\w)|[;；、，＆]|\s(\+|and|und|et|och|og|и|및)\s";

    readonly HashSet<string> _names = new(StringComparer.OrdinalIgnoreCase);
    HashSet<string>? _shared;

    public void Add(string name)
    {
        if (_names.Count < NamesMax)
            _names.Add(name);
    }

    /// <summary>Call it after all names were added.</summary>
    public bool IsShared(string name) => (_shared ??= FindShared()).Contains(name);

    HashSet<string> FindShared()
    {
        var single = _names.Where(name => Split(name).Length == 1).ToList();
        var firstNames = single.Select(name => name.Split(' ')[0]).ToHashSet(_names.Comparer);
        var lastNames = single
            .Where(name => name.Contains(' '))
            .Select(name => name.Split(' ')[^1])
            .ToHashSet(_names.Comparer);
        // The other separators also occur in "Smith, John" and "Ortega y Gasset", so they need more evidence.
        bool IsList(string name, string[] parts) =>
            ClearSeparator().IsMatch(name)
            || parts.Any(_names.Contains)
            || parts.All(firstNames.Contains)
            || parts.All(lastNames.Contains)
            || (
                single.Count * 2 >= _names.Count
                && parts.All(part => PersonalName().IsMatch(part))
                && (parts.Length > 2 || name.AsSpan().ContainsAny('/', '+') || parts.All(part => part.Contains(' ')))
            );
        // A sheet whose only person is the team isn't meant to tell people apart.
        return _names
            .Where(name =>
                (_names.Count > 1 && Everyone().IsMatch(name))
                || (Split(name) is { Length: > 1 } parts && IsList(name, parts))
            )
            .ToHashSet(_names.Comparer);
    }

    static string[] Split(string name) =>
        [.. Separator().Split(name).Select(part => part.Trim()).Where(part => part.Length > 0)];

    [GeneratedRegex(Clear, RegexOptions.IgnoreCase)]
    private static partial Regex ClearSeparator();

    [GeneratedRegex(
        Clear
            + @"|[,/+|&和与與及と・]|\s(y|e|en|i|a|ja|ve|és|dan|và|та|with|mit|avec|con|com|met)\s|"
            + @"(?<=[一-鿿]{2})\s(?=[一-鿿]{2})",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture
    )]
    private static partial Regex Separator();

    /// <summary>A name with a capital, but not an initial or a suffix such as <c>Jr.</c></summary>
    [GeneratedRegex(@"^[\p{Lu}\p{Lo}][\p{L} '.-]*\p{L}$")]
    private static partial Regex PersonalName();

    [GeneratedRegex(
        @"^\W*(((the|whole|entire|full|all|das|ganzes?|gesamtes?|toute|tod[oa]|tutt[oa]|hele?|cał[ya]|celý|koko|"
            + @"вся|el|[oa]|il|het|l)\W+)*"
            + "(team|group|gruppe|groupe|gruppo|grupo|groep|[eé]quip[eoa]|zespół|tým|tiimi|команда)( [a-z0-9])?|"
            + "all( (members|staff|of us))?|every(one|body)|both|alle( zusammen)?|beiden?|toute?s|tous|"
            + "tout le monde|tod[oa]s|amb[oa]s|"
            + "tutt[ie]|entrambi|iedereen|allemaal|samtliga|kaikki|všichni|wszyscy|herkes|mindenki|semua|tất cả|"
            + "все|всі|"
            + @"全[员員体體组組部](人[员員]|成[员員])?|所有人|大家|[团團][队隊]|チーム|みんな|전원|전체|모두)\W*$",
        RegexOptions.IgnoreCase | RegexOptions.ExplicitCapture
    )]
    private static partial Regex Everyone();
}
