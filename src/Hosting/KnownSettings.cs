using Pipeline.Contracts;
using Pipeline.Hosting.Settings;

namespace Pipeline.Hosting;

/// <summary>
/// The setting names of both hosts, from <c>Settings.txt</c>, which a test compares with the options classes. The hosts
/// can share a configuration file, so a name is an error only if neither host has it.
/// </summary>
static class KnownSettings
{
    const char Separator = ':';
    const string Any = "*";

    public static readonly string[][] All = [.. Lines().Select(l => l.Split(Separator))];

    static IEnumerable<string> Lines()
    {
        using var text = new StreamReader(typeof(KnownSettings).Assembly.GetManifestResourceStream("Settings.txt")!);
        while (text.ReadLine() is { } line)
            yield return line;
    }

    /// <summary>Returns an error message for each unknown setting.</summary>
    public static IEnumerable<string> Errors(IConfiguration configuration) =>
        from name in Given(configuration)
        let parts = name.Split(Separator)
        where !All.Any(a => a.Length >= parts.Length && Begins(a, parts))
        let near = NearMisses.Meant(name) ?? NearNames.Like(name, All.Select(Example)).FirstOrDefault()
        select $"{name} is not a setting.{(near is null ? "" : $" Did you mean {near}?")}";

    /// <summary>
    /// Returns a warning for each scalar value that is ignored because a list or section is expected.
    /// </summary>
    public static IEnumerable<string> Warnings(IConfiguration configuration) =>
        from name in Given(configuration)
        let parts = name.Split(Separator)
        where !All.Any(a => a.Length == parts.Length && Begins(a, parts))
        let longer = All.FirstOrDefault(a => a.Length > parts.Length && Begins(a, parts))
        where longer is not null
        select $"{name} has no effect: write {Example(longer)}.";

    /// <summary>Skips the root key itself, because a variable named PIPELINE may belong to another program.</summary>
    static IEnumerable<string> Given(IConfiguration configuration) =>
        configuration
            .GetSection(PipelineConfiguration.Root)
            .AsEnumerable()
            .Where(s => !string.IsNullOrEmpty(s.Value) && s.Key.Contains(Separator))
            .Select(s => SecretFiles.SettingOf(s.Key));

    static bool Begins(string[] known, string[] given) =>
        given
            .Index()
            .All(g =>
                g.Index < known.Length
                && (known[g.Index] == Any || known[g.Index].Equals(g.Item, StringComparison.OrdinalIgnoreCase))
            );

    static string Example(string[] known) => string.Join(Separator, known.Select(k => k == Any ? "0" : k));
}
