using System.CommandLine;
using Pipeline.Cli.Commands;
using Pipeline.Cli.Commands.Connectors;
using Pipeline.Cli.Commands.DeadLetters;
using Pipeline.Cli.Commands.Imports;
using Pipeline.Cli.Commands.Replays;
using Pipeline.Cli.Demo;
using Pipeline.Cli.Deploy;
using Pipeline.Cli.Hosts;
using Pipeline.Hosting;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Cli;

/// <summary>Builds the command tree of <c>pipeline</c> and runs the requested command.</summary>
static class CommandLine
{
    /// <summary>The exit codes.</summary>
    public const int Done = 0,
        Refused = 1,
        WrongUsage = 2,
        NoAnswer = 3;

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
    /// Static options keep a list of every command that they were added to, so each new tree takes longer to build. That
    /// matters in tests, which run thousands of commands in one process.
    /// </summary>
    static readonly Lazy<RootCommand> RootWithoutSettings = new(() => CreateRoot(new([])));

    public static async Task<int> RunAsync(string[] args)
    {
        // A host parses its own settings and commands.
        if (args is [var word, .. var rest] && HostWords.Find(word) is { } host)
            return await host.RunAsync(rest);
        var (words, settings) =
            args is ["audit" or "backup" or "demo" or "restore" or "keys" or "tenants", ..]
            || (args is ["doctor", ..] && args.Contains("--python"))
                ? HostSettings.Take(args)
                : (args, (HostSettings?)null);
        var root = settings is null ? RootWithoutSettings.Value : CreateRoot(settings);
        // Disable response files, so that an argument may start with @.
        var parsed = root.Parse(words, new ParserConfiguration { ResponseFileTokenReplacer = null });
        var invocation = new InvocationConfiguration { EnableDefaultExceptionHandler = false };
        invocation.Error = new UsageErrorWriter(invocation.Error, words);
        // By default, the process exits two seconds after Ctrl-C. The demo needs longer to remove its data.
        if (parsed.CommandResult.Command.Name == DemoCommand.Name)
            invocation.ProcessTerminationTimeout = null;
        var exitCode = await CommandErrors.RunAsync("pipeline", PostgresErrors.Describe, () =>
            parsed.InvokeAsync(invocation)
        );
        return parsed.Errors.Count > 0 ? WrongUsage : exitCode;
    }

    static RootCommand CreateRoot(HostSettings settings)
    {
        var root = new RootCommand(Description);
        foreach (var host in HostWords.All)
            root.Subcommands.Add(new Command(host.Word, host.Effect));
        root.Subcommands.Add(DemoCommand.Make(settings));
        root.Subcommands.Add(DeadLetterCommands.Make());
        root.Subcommands.Add(TrailCommand.Make());
        root.Subcommands.Add(LagCommand.Make());
        root.Subcommands.Add(TopicsCommand.Make());
        root.Subcommands.Add(InstancesCommand.Make());
        root.Subcommands.Add(DoctorCommand.Make(settings));
        root.Subcommands.Add(IncidentCommands.Make());
        root.Subcommands.Add(AdviseCommand.Make());
        root.Subcommands.Add(ReplayCommands.Make());
        root.Subcommands.Add(SwitchCommands.Make());
        root.Subcommands.Add(ErasureCommands.Make());
        root.Subcommands.Add(NameCommands.Make());
        root.Subcommands.Add(AuditCommands.Make(settings));
        root.Subcommands.Add(KeyCommands.Make(settings));
        root.Subcommands.Add(TenantCommands.Make(settings));
        root.Subcommands.Add(TaskCommands.Make());
        root.Subcommands.Add(TaskCommands.MakeWorkers());
        root.Subcommands.Add(ConnectCommands.Make());
        root.Subcommands.Add(ImportCommand.Make());
        root.Subcommands.Add(UploadCommands.Make());
        root.Subcommands.Add(LabelCommands.Make());
        root.Subcommands.Add(ExportCommand.Make());
        root.Subcommands.Add(BackupCommands.MakeBackup(settings));
        root.Subcommands.Add(BackupCommands.MakeRestore(settings));
        root.Subcommands.Add(DeployCommands.Make());
        root.Subcommands.Add(CompletionCommand.Make());
        return root;
    }
}
