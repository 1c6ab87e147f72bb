namespace Pipeline.Cli.Hosts;

/// <summary>A subcommand that passes its arguments to one or both hosts.</summary>
sealed record HostSubcommand(string Name, string Description, Func<string[], Task<int>> RunAsync);

static class HostSubcommands
{
    public static IReadOnlyList<HostSubcommand> All { get; } =
    [
        new(
            "ingest",
            "Runs the Ingest host, which accepts events and serves the HTTP API. See pipeline ingest --help",
            args => Ingest.IngestHost.Program("pipeline ingest").MainAsync(args)
        ),
        new(
            "process",
            "Runs the processors host, which consumes the topics. Choose its roles with --roles. See pipeline process --help",
            args => Processors.ProcessorsHost.Program("pipeline process").MainAsync(ExpandRoles(args))
        ),
        new(
            "all",
            "Runs both hosts in one process, for a single machine. --processors-urls sets the processors' listen address",
            AllHosts.RunAsync
        ),
        new("migrate", "Updates the PostgreSQL schema. Uses the hosts' settings", args =>
            Processors
                .ProcessorsHost.Program("pipeline migrate")
                .MainAsync([.. args, Hosting.Lifetime.HostCommands.Migrate])
        ),
    ];

    public static HostSubcommand? Find(string name) => All.FirstOrDefault(command => command.Name == name);

    /// <summary>Expands the shorthand <c>--roles</c> to the setting's full name.</summary>
    public static string[] ExpandRoles(string[] args) =>
        [
            .. args.Select(a =>
                a == "--roles" || a.StartsWith("--roles=", StringComparison.Ordinal)
                    ? $"--{Processors.ProcessorsOptions.Section}:{nameof(Processors.ProcessorsOptions.Roles)}{a["--roles".Length..]}"
                    : a
            ),
        ];
}
