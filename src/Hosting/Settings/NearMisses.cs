using System.Text.RegularExpressions;
using Pipeline.Contracts;

namespace Pipeline.Hosting.Settings;

/// <summary>
/// Finds names outside the <c>Pipeline</c> section that were probably meant as settings, such as
/// <c>Pipeline_Auth_Mode</c> or <c>Auth__Mode</c>. They get a warning instead of an error, because they may belong to
/// another program.
/// </summary>
static partial class NearMisses
{
    const string Root = PipelineConfiguration.Root;

    /// <summary>
    /// One typo is allowed per this many characters. If more typos were allowed, <c>PIPELINE_INFLUX_PORT</c> would
    /// match a setting.
    /// </summary>
    const int CharactersPerTypo = 6;

    static readonly string[] Flags = ["--urls", "--roles", "--processors-urls"];

    public static IEnumerable<string> Warnings(IConfiguration configuration) =>
        from given in configuration.AsEnumerable()
        where !string.IsNullOrEmpty(given.Value)
        where !given.Key.StartsWith($"{Root}:", StringComparison.OrdinalIgnoreCase)
        let meant = Meant(given.Key)
        // Scripts such as ./dev copy their own variables into the settings.
        where meant is not null && configuration[meant] != given.Value
        orderby given.Key
        select $"{given.Key} is not a setting and has no effect. "
            + $"Write {meant.Replace(":", "__", StringComparison.Ordinal)} in the environment, or {meant} elsewhere.";

    public static IEnumerable<string> FlagWarnings(string[] args) =>
        from given in args.Select(a => a.Split('=')[0])
        from flag in Flags
        where
            given.StartsWith("--", StringComparison.Ordinal) && NearNames.Distance(given.ToLowerInvariant(), flag) == 1
        select $"{given} is not an option and has no effect. Write {flag}.";

    /// <returns>The setting that the name resembles, or null.</returns>
    public static string? Meant(string name)
    {
        var setting = SecretFiles.SettingOf(name);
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
        var given = Compact(words);
        // The prefix may have no separator, as in PipelineAuthMode.
        if (given.StartsWith(Root, StringComparison.OrdinalIgnoreCase))
            given = given[Root.Length..];
        var typosMax = given.Length / CharactersPerTypo;
        return (
            from known in KnownSettings.All
            let candidate = WithItem(known, words)
            let compact = Compact(candidate[1..])
            where Math.Abs(compact.Length - given.Length) <= typosMax
            let typos = NearNames.Distance(compact, given)
            // An index or key that was copied from the name must not raise the number of allowed typos.
            where typos <= Math.Min(typosMax, Compact(known[1..]).Length / CharactersPerTypo)
            orderby typos
            select string.Join(':', candidate) + name[setting.Length..]
        ).FirstOrDefault();
    }

    /// <summary>
    /// Replaces the <c>*</c> in a known name with the list index or dictionary key of the given name.
    /// </summary>
    static string[] WithItem(string[] known, string[] words)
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
