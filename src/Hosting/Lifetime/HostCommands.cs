using Pipeline.Hosting.Settings;

namespace Pipeline.Hosting.Lifetime;

/// <summary>A host command, as listed in the help text.</summary>
/// <param name="Word">The command's name.</param>
/// <param name="Arguments">The syntax of its arguments, if any. A command with arguments must come first.</param>
/// <param name="Effect">The command's description.</param>
sealed record HostCommand(string Word, string Arguments, string Effect);

/// <summary>Validates and describes a host's command line, which has an optional command and .NET settings.</summary>
sealed class HostCommands(string name, IReadOnlyList<HostCommand> own)
{
    public const string Version = "--version",
        Validate = "--validate",
        Migrate = "--migrate";

    const int NameWidth = 12;

    static readonly string[] HelpFlags = ["--help", "-h", "-?"];

    readonly IReadOnlyList<HostCommand> _commands =
    [
        new(Validate, "", "check the settings and list all errors, without starting"),
        new(Migrate, "", "bring the PostgreSQL schema up to date"),
        .. own,
        new(Version, "", "show the version"),
        new(HelpFlags[0], "", "show this help"),
    ];

    public static bool AsksForHelp(string[] args) => args.Any(HelpFlags.Contains) || args is ["help", ..];

    /// <summary>
    /// Returns the first argument that is neither a command nor a setting, or null. .NET would silently ignore such an
    /// argument and start the host. A setting is <c>--key=value</c>, <c>--key value</c>, the same with a slash instead
    /// of the dashes, or <c>key=value</c>.
    /// </summary>
    public string? Unknown(string[] args)
    {
        if (args.Length > 0 && own.Any(c => c.Arguments.Length > 0 && c.Word == args[0]))
            return null;
        for (var i = 0; i < args.Length; i++)
        {
            var (isKey, startsWithDash) = (
                args[i].StartsWith("--", StringComparison.Ordinal) || args[i].StartsWith('/'),
                args[i].StartsWith('-')
            );
            if (IsCommand(args[i]) || (args[i].Contains('=', StringComparison.Ordinal) && (isKey || !startsWithDash)))
                continue;
            // A key without "=" takes the next argument as its value.
            if (!isKey || ++i == args.Length || IsCommand(args[i]))
                return args[isKey ? i - 1 : i];
        }
        return null;
    }

    bool IsCommand(string argument) => _commands.Any(c => c.Arguments.Length == 0 && c.Word == argument);

    /// <summary>Returns the error message for an unknown command.</summary>
    public string Refusal(string word)
    {
        var suggestions = NearNames.Like(word, _commands.Select(c => c.Word));
        return $"{name}: unknown command {NearNames.Shown(Passwords.Hide(word))}.{(suggestions.Count > 0 ? $" Did you mean {suggestions[0]}?" : "")} Use --help to list the commands.";
    }

    /// <summary>The command that starts the host. A name with a space is a subcommand of <c>pipeline</c>.</summary>
    string Invocation =>
        name.Contains(' ', StringComparison.Ordinal) ? name : $"dotnet {AppDomain.CurrentDomain.FriendlyName}.dll";

    public string Usage(string version, IEnumerable<string> sections) =>
        $"""
            {name} {version}

            usage: {Invocation} [COMMAND] [--Section:Key=value …]

              {"", -NameWidth}without a command, start the host; SIGTERM or Ctrl-C shuts it down gracefully
            {string.Join(
                '\n',
                _commands.Select(c =>
                    c.Arguments.Length == 0
                        ? $"  {c.Word, -NameWidth}{c.Effect}"
                        : $"  {c.Word} {c.Arguments}\n  {"", -NameWidth}{c.Effect}"
                )
            )}

            Settings come from appsettings.json beside the program, from the environment (Pipeline__Kafka__BootstrapServers=…)
            and from the command line (--Pipeline:Kafka:BootstrapServers=…); later sources override earlier ones.
            Sections of this host: {string.Join(", ", sections)}.
            """;
}
