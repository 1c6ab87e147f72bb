using Pipeline.Hosting.Settings;

namespace Pipeline.Hosting.Settings;

/// <summary>
/// The setting names of both hosts, read from <c>Settings.txt</c>. A test compares that file with the options classes.
/// The hosts can share a configuration file, so a name is an error only if neither host has it.
/// </summary>
static class KnownSettings
{
    const char Separator = ':';
    const string Wildcard = "*";

    public static readonly string[][] All = [.. ReadLines().Select(l => l.Split(Separator))];

    static IEnumerable<string> ReadLines()
    {
        using var text = new StreamReader(typeof(KnownSettings).Assembly.GetManifestResourceStream("Settings.txt")!);
        while (text.ReadLine() is { } line)
            yield return line;
    }

    /// <summary>Returns an error message for each unknown setting.</summary>
    public static IEnumerable<string> GetErrors(IConfiguration configuration) =>
        from name in GetConfiguredNames(configuration)
        let parts = name.Split(Separator)
        where !All.Any(a => a.Length >= parts.Length && StartsWith(a, parts))
        let suggestion = NearMisses.SuggestSetting(name)
            ?? NearNames.Like(name, All.Select(FormatExample)).FirstOrDefault()
        select $"{name} is not a setting.{(suggestion is null ? "" : $" Did you mean {suggestion}?")}";

    /// <summary>Warns about each scalar value that is ignored because a list or section is expected.</summary>
    public static IEnumerable<string> GetWarnings(IConfiguration configuration) =>
        from name in GetConfiguredNames(configuration)
        let parts = name.Split(Separator)
        where !All.Any(a => a.Length == parts.Length && StartsWith(a, parts))
        let child = All.FirstOrDefault(a => a.Length > parts.Length && StartsWith(a, parts))
        where child is not null
        select $"{name} has no effect: write {FormatExample(child)}.";

    /// <summary>Skips the root key itself, because a variable named PIPELINE may belong to another program.</summary>
    static IEnumerable<string> GetConfiguredNames(IConfiguration configuration) =>
        configuration
            .GetSection(PipelineConfiguration.Root)
            .AsEnumerable()
            .Where(s => !string.IsNullOrEmpty(s.Value) && s.Key.Contains(Separator))
            .Select(s => SecretFiles.GetSettingName(s.Key));

    static bool StartsWith(string[] known, string[] prefix) =>
        prefix
            .Index()
            .All(g =>
                g.Index < known.Length
                && (known[g.Index] == Wildcard || known[g.Index].Equals(g.Item, StringComparison.OrdinalIgnoreCase))
            );

    static string FormatExample(string[] known) => string.Join(Separator, known.Select(k => k == Wildcard ? "0" : k));
}
