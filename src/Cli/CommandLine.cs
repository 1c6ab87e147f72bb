using System.CommandLine.Parsing;
using Pipeline.Cli.Commands;
using Pipeline.Cli.Commands.Connectors;
using Pipeline.Cli.Commands.DeadLetters;
using Pipeline.Cli.Commands.Imports;
using Pipeline.Cli.Commands.Mirror;
using Pipeline.Cli.Commands.Replays;
using Pipeline.Cli.Demo;
using Pipeline.Cli.Deploy;
using Pipeline.Cli.Hosts;
using Pipeline.Hosting.Lifetime;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Cli;

/// <summary>Builds the command tree of <c>pipeline</c> and runs the requested command.</summary>
static class CommandLine
{
    /// <summary>The exit codes.</summary>
    public const int Success = 0,
        Failure = 1,
        UsageError = 2,
        NoResponse = 3;

    const string Description = """
        Runs Pipeline's hosts and manages a running installation.

        Exit codes: 0 success, 1 rejected or not found, 2 invalid usage, 3 no response.

        Examples:
          pipeline demo --postgres postgres://ada@127.0.0.1/postgres
          pipeline all --Pipeline:Kafka:BootstrapServers=127.0.0.1:9092 \
              --Pipeline:Postgres:ConnectionString=postgres://pipeline@127.0.0.1/pipeline \
              --Pipeline:Ingest:Operations=true
          pipeline dlq groups --days 7
          pipeline import week.csv --dry-run
        """;

    /// <summary>
    /// The cached command tree. Tests run thousands of commands in one process, and each rebuild would be slower than
    /// the last, because a static option tracks every command that it was added to.
    /// </summary>
    static readonly Lazy<RootCommand> RootWithoutSettings = new(() => CreateRoot(new([])));

    public static async Task<int> RunAsync(string[] args)
    {
        // A host parses its own settings and commands.
        if (args is [var name, .. var rest] && HostSubcommands.Find(name) is { } host)
            return await host.RunAsync(rest);
        var (commandArgs, settings) =
            args is ["audit" or "backup" or "demo" or "restore" or "keys" or "tenants", ..]
            || (args is ["doctor", ..] && args.Contains("--python"))
                ? HostSettings.Extract(args)
                : (args, (HostSettings?)null);
        var root = settings is null ? RootWithoutSettings.Value : CreateRoot(settings);
        // Disable response files, so that an argument may start with @.
        var parsed = root.Parse(commandArgs, new ParserConfiguration { ResponseFileTokenReplacer = null });
        if (parsed.Errors.Count == 0 && FindUnknownOption(parsed) is { } option)
        {
            Console.Error.WriteLine(
                $"pipeline: unknown option {TerminalText.Escape(option)}. If it is an argument, put -- before it."
            );
            return UsageError;
        }
        var invocation = new InvocationConfiguration { EnableDefaultExceptionHandler = false };
        invocation.Error = new UsageErrorWriter(invocation.Error, commandArgs);
        // By default, the process exits two seconds after Ctrl-C. The demo needs longer to remove its data.
        if (parsed.CommandResult.Command.Name == DemoCommand.Name)
            invocation.ProcessTerminationTimeout = null;
        var exitCode = await CommandErrors.RunAsync("pipeline", PostgresErrors.Describe, () =>
            parsed.InvokeAsync(invocation)
        );
        return parsed.Errors.Count > 0 ? UsageError : exitCode;
    }

    /// <summary>The parser takes a mistyped option for an argument, such as a folder or a user to erase.</summary>
    static string? FindUnknownOption(ParseResult parsed) =>
        parsed
            .Tokens.TakeWhile(token => token.Type != TokenType.DoubleDash)
            .Intersect(parsed.CommandResult.Children.OfType<ArgumentResult>().SelectMany(argument => argument.Tokens))
            .FirstOrDefault(token => token.Value.StartsWith("--", StringComparison.Ordinal))
            ?.Value;

    static RootCommand CreateRoot(HostSettings settings)
    {
        var root = new RootCommand(Description);
        foreach (var host in HostSubcommands.All)
            root.Subcommands.Add(new Command(host.Name, host.Description));
        root.Subcommands.Add(DemoCommand.Create(settings));
        root.Subcommands.Add(DeadLetterCommands.Create());
        root.Subcommands.Add(TrailCommand.Create());
        root.Subcommands.Add(TailCommand.Create());
        root.Subcommands.Add(LagCommand.Create());
        root.Subcommands.Add(TopicsCommand.Create());
        root.Subcommands.Add(InstancesCommand.Create());
        root.Subcommands.Add(DoctorCommand.Create(settings));
        root.Subcommands.Add(IncidentCommands.Create());
        root.Subcommands.Add(AdviseCommand.Create());
        root.Subcommands.Add(ReplayCommands.Create());
        root.Subcommands.Add(TransformCommands.Create());
        root.Subcommands.Add(TrafficRuleCommands.Create());
        root.Subcommands.Add(ErasureCommands.Create());
        root.Subcommands.Add(NameCommands.Create());
        root.Subcommands.Add(AuditCommands.Create(settings));
        root.Subcommands.Add(KeyCommands.Create(settings));
        root.Subcommands.Add(TenantCommands.Create(settings));
        root.Subcommands.Add(AnalysisJobCommands.Create());
        root.Subcommands.Add(AnalysisJobCommands.CreateWorkers());
        root.Subcommands.Add(ScheduleCommands.Create());
        root.Subcommands.Add(ConnectCommands.Create());
        root.Subcommands.Add(ImportCommand.Create());
        root.Subcommands.Add(ImportHistoryCommands.Create());
        root.Subcommands.Add(LabelCommands.Create());
        root.Subcommands.Add(ExportCommand.Create());
        root.Subcommands.Add(MirrorCommand.Create());
        root.Subcommands.Add(BackupCommands.CreateBackup(settings));
        root.Subcommands.Add(BackupCommands.CreateRestore(settings));
        root.Subcommands.Add(DeployCommands.Create());
        root.Subcommands.Add(CompletionCommand.Create());
        return root;
    }
}
