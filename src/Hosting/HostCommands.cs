using Pipeline.Contracts;

namespace Pipeline.Hosting;

/// <summary>A command of a host, as its usage shows it.</summary>
/// <param name="Arguments">What follows the word, which then stands first; empty for none.</param>
public sealed record HostCommand(string Word, string Arguments, string Effect);

/// <summary>What may be typed behind a host's name: one of its commands, and settings of the platform's kind.</summary>
public sealed class HostCommands(string name, IReadOnlyList<HostCommand> own)
{
    public const string Version = "--version",
        Validate = "--validate",
        Migrate = "--migrate";

    const int WordWidth = 12;

    static readonly string[] Help = ["--help", "-h", "-?"];

    readonly IReadOnlyList<HostCommand> _all =
    [
        new(Validate, "", "check the settings and list all errors, without starting"),
        new(Migrate, "", "bring the PostgreSQL schema up to date"),
        .. own,
        new(Version, "", "show the version"),
        new(Help[0], "", "show this help"),
    ];

    public static bool AsksForHelp(string[] args) => args.Any(Help.Contains) || args is ["help", ..];

    /// <summary>
    /// The first word that is neither a command nor can be a setting; null where there is none. The platform passes
    /// over such words, and the host would start as if nothing had been asked for. Settings are <c>--key=value</c>,
    /// <c>--key value</c> (or with a slash) and <c>key=value</c>.
    /// </summary>
    public string? Unknown(string[] args)
    {
        if (args.Length > 0 && own.Any(c => c.Arguments.Length > 0 && c.Word == args[0]))
            return null;
        for (var i = 0; i < args.Length; i++)
        {
            var (isKey, isShort) = (
                args[i].StartsWith("--", StringComparison.Ordinal) || args[i].StartsWith('/'),
                args[i].StartsWith('-')
            );
            if (IsCommand(args[i]) || (args[i].Contains('=', StringComparison.Ordinal) && (isKey || !isShort)))
                continue;
            // Its value is the next word.
            if (!isKey || ++i == args.Length || IsCommand(args[i]))
                return args[isKey ? i - 1 : i];
        }
        return null;
    }

    bool IsCommand(string word) => _all.Any(c => c.Arguments.Length == 0 && c.Word == word);

    public string Refusal(string word)
    {
        var near = NearNames.Like(word, _all.Select(c => c.Word));
        return $"{name}: unknown command {NearNames.Shown(Passwords.Hide(word))}.{(near.Count > 0 ? $" Did you mean {near[0]}?" : "")} Use --help to list the commands.";
    }

    /// <summary>As it is typed: a host of the program <c>pipeline</c> is a word of that.</summary>
    string Program =>
        name.Contains(' ', StringComparison.Ordinal) ? name : $"dotnet {AppDomain.CurrentDomain.FriendlyName}.dll";

    public string Usage(string version, IEnumerable<string> sections) =>
        $"""
            {name} {version}

            usage: {Program} [COMMAND] [--Section:Key=value …]

              {"", -WordWidth}without a command, start the host; SIGTERM or Ctrl-C shuts it down gracefully
            {string.Join(
                '\n',
                _all.Select(c =>
                    c.Arguments.Length == 0
                        ? $"  {c.Word, -WordWidth}{c.Effect}"
                        : $"  {c.Word} {c.Arguments}\n  {"", -WordWidth}{c.Effect}"
                )
            )}

            Settings come from appsettings.json beside the program, from the environment (Pipeline__Kafka__BootstrapServers=…)
            and from the command line (--Pipeline:Kafka:BootstrapServers=…); later sources override earlier ones.
            Sections of this host: {string.Join(", ", sections)}.
            """;
}
