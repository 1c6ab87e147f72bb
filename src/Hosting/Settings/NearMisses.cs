using System.Text.RegularExpressions;

namespace Pipeline.Hosting.Settings;

/// <summary>
/// Finds names outside the <c>Pipeline</c> section that were probably meant as settings, such as
/// <c>Pipeline_Auth_Mode</c> or <c>Auth__Mode</c>. They get a warning instead of an error, because they may belong to
/// another program.
/// </summary>
static partial class NearMisses
{
    const string Root = PipelineConfiguration.Root;

    /// <summary>Limits the allowed typos, so that <c>PIPELINE_INFLUX_PORT</c> doesn't match a setting.</summary>
    const int CharactersPerTypo = 6;

    static readonly string[] Flags = ["--urls", "--roles", "--processors-urls"];

    public static IEnumerable<string> GetWarnings(IConfiguration configuration) =>
        from entry in configuration.AsEnumerable()
        where !string.IsNullOrEmpty(entry.Value)
        where !entry.Key.StartsWith($"{Root}:", StringComparison.OrdinalIgnoreCase)
        let suggestion = SuggestSetting(entry.Key)
        // Don't warn if the setting has the same value, because scripts such as ./dev copy their variables to settings.
        where suggestion is not null && configuration[suggestion] != entry.Value
        orderby entry.Key
        select $"{entry.Key} is not a setting and has no effect. "
            + $"Write {suggestion.Replace(":", "__", StringComparison.Ordinal)} in the environment, or {suggestion} elsewhere.";

    public static IEnumerable<string> GetFlagWarnings(string[] args) =>
        from argument in args.Select(a => a.Split('=')[0])
        from flag in Flags
        where
            argument.StartsWith("--", StringComparison.Ordinal)
            && NearNames.Distance(argument.ToLowerInvariant(), flag) == 1
        select $"{argument} is not an option and has no effect. Write {flag}.";

    /// <returns>The setting that the name resembles, or null.</returns>
    public static string? SuggestSetting(string name)
    {
        var setting = SecretFiles.GetSettingName(name);
        // librdkafka's property names, which are copied into the result, must be lowercase.
        var words = Separators()
            .Split(setting.Any(char.IsLower) ? setting : setting.ToLowerInvariant())
            .Where(w => w.Length > 0)
            .ToArray();
        if (words is [var first, _, ..] && NearNames.Distance(Compact([first]), Compact([Root])) <= 2)
            words = words[1..];
        // Names without the Pipeline prefix need a section separator. INFLUX_TOKEN is another program's variable, but
        // Influx__Token is a .NET setting.
        else if (!name.Contains(':') && !name.StartsWith(Root, StringComparison.OrdinalIgnoreCase))
            return null;
        var compactName = Compact(words);
        // The prefix may have no separator, as in PipelineAuthMode.
        if (compactName.StartsWith(Root, StringComparison.OrdinalIgnoreCase))
            compactName = compactName[Root.Length..];
        var maxTypos = compactName.Length / CharactersPerTypo;
        return (
            from known in KnownSettings.All
            let candidate = FillWildcard(known, words)
            let compactCandidate = Compact(candidate[1..])
            where Math.Abs(compactCandidate.Length - compactName.Length) <= maxTypos
            let typos = NearNames.Distance(compactCandidate, compactName)
            // An index or key that was copied from the name must not raise the number of allowed typos.
            where typos <= Math.Min(maxTypos, Compact(known[1..]).Length / CharactersPerTypo)
            orderby typos
            select string.Join(':', candidate) + name[setting.Length..]
        ).FirstOrDefault();
    }

    /// <summary>Replaces <c>*</c> in a known name with the list index or dictionary key from the words.</summary>
    static string[] FillWildcard(string[] known, string[] words)
    {
        var item =
            known[^1] == "*"
                ? string.Join(
                    '_',
                    words.SkipWhile(w => !known[^2].EndsWith(w, StringComparison.OrdinalIgnoreCase)).Skip(1)
                )
                : Array.Find(words, w => w.All(char.IsAsciiDigit));
        return
        [
            .. known.Select(k =>
                k != "*" ? k
                : string.IsNullOrEmpty(item) ? "0"
                : item
            ),
        ];
    }

    static string Compact(string[] words) =>
        string.Concat(words).Replace("_", "", StringComparison.Ordinal).ToLowerInvariant();

    [GeneratedRegex(@"[\W_]+")]
    private static partial Regex Separators();
}
