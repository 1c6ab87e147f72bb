using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using OpenTelemetry.Metrics;
using Pipeline.Hosting.Access;
using Pipeline.Hosting.Http;
using Pipeline.Hosting.Https;
using Pipeline.Hosting.Lifetime;
using Pipeline.Hosting.Settings;
using Pipeline.Hosting.Telemetry;

namespace Pipeline.Hosting;

/// <summary>The entry point of both hosts. Each host supplies its own services, endpoints and commands.</summary>
/// <param name="Sections">The configuration sections that the host reads, for the help text.</param>
sealed record HostProgram(string Name, string Version, string[] Sections)
{
    /// <summary>Adds the services.</summary>
    public required Action<WebApplicationBuilder> Add { get; init; }

    /// <summary>Adds the middleware and maps the endpoints.</summary>
    public required Action<WebApplication> Map { get; init; }

    /// <summary>Returns the time limits for a graceful shutdown.</summary>
    public required Func<IServiceProvider, StopTimes> Stop { get; init; }

    /// <summary>Migrates the schema and returns the exit code.</summary>
    public required Func<IServiceProvider, Task<int>> Migrate { get; init; }

    /// <summary>Runs a host-specific command and returns its exit code, or null if none was specified.</summary>
    public Func<IServiceProvider, string[], Task<int>?> Command { get; init; } = (_, _) => null;

    /// <summary>The host-specific commands, for the help text and argument parsing.</summary>
    public IReadOnlyList<HostCommand> Commands { get; init; } = [];

    /// <summary>Runs extra checks for <c>--validate</c> only. Their errors don't prevent startup.</summary>
    public Func<IServiceProvider, IEnumerable<string>> LookCloser { get; init; } = _ => [];

    /// <summary>Whether another host runs in the same process and exports the spans of both.</summary>
    public bool SharesProcess { get; init; }

    /// <summary>Describes a database exception. Returns null for other exceptions.</summary>
    internal Func<Exception, string?> DescribeError { get; init; } = _ => null;

    /// <summary>The setting names to show in an error about a listening address.</summary>
    internal string AddressSettings { get; init; } = "--urls or ASPNETCORE_URLS";

    /// <summary>The systemd notifier. Hosts in the same process share one instance.</summary>
    internal ServiceNotifier? Notifier { get; init; }

    /// <summary>
    /// Runs <c>--help</c>, <c>--version</c>, <c>--validate</c>, <c>--migrate</c> or a host-specific command. Without a
    /// command, runs the host until it is stopped.
    /// </summary>
    /// <param name="stop">Starts a graceful shutdown, like SIGTERM.</param>
    public async Task<int> RunAsync(string[] args, CancellationToken stop = default)
    {
        if (HandleUsageCommands(args) is { } exitCode)
            return exitCode;
        var app = Build(args);
        return CheckSettings(app, args).Print(args.Contains(HostCommands.Validate)) ?? await RunAsync(app, args, stop);
    }

    /// <summary>Runs the host, and turns an exception into a one-line error message and an exit code.</summary>
    internal Task<int> MainAsync(string[] args) => CommandErrors.RunAsync(Name, DescribeError, () => RunAsync(args));

    internal WebApplication Build(string[] args)
    {
        // Remove the commands. .NET would read the next argument as a command's value, and so lose a setting.
        var builder = SettingSources.NewBuilder([
            .. args.Skip(GetCommandArgs(args).Length)
                .Where(a => a is not (HostCommands.Validate or HostCommands.Migrate)),
        ]);
        ListenAddresses.Check(builder.Configuration, AddressSettings);
        // This category logs a failed start with its stack trace. CommandErrors reports it instead.
        builder.Logging.AddFilter("Microsoft.Extensions.Hosting.Internal.Host", LogLevel.Critical);
        builder.Services.AddSingleton(typeof(ILogger<>), typeof(RepeatFilterLogger<>));
        builder.Services.TryAddSingleton(TimeProvider.System);
        Add(builder);
        builder.AddHttps();
        builder.Services.AddOtlp(Name, Version, sendsTraces: !SharesProcess);
        builder
            .Services.AddSingleton(Stop)
            .AddSingleton<GracefulStop>()
            .AddSingleton(p => p.GetRequiredService<GracefulStop>().Tokens)
            .AddHostedService(p => p.GetRequiredService<GracefulStop>());
        return ProcessContext.Current.Build(builder);
    }

    internal SettingsReport CheckSettings(WebApplication app, string[] args)
    {
        List<string> errors =
        [
            .. PipelineConfiguration.Errors(app.Services, app.Configuration),
            .. HttpsServices.GetErrors(app.Configuration, app.Environment.ContentRootPath),
        ];
        // Commands don't listen.
        if (!args.Contains(HostCommands.Migrate) && GetCommandArgs(args) is [])
            errors.AddRange(Exposure.GetErrors(app));
        if (args.Contains(HostCommands.Validate))
            errors.AddRange(LookCloser(app.Services));
        return new SettingsReport(
            [.. PipelineConfiguration.Warnings(app.Services, app.Configuration), .. NearMisses.GetFlagWarnings(args)],
            errors
        );
    }

    internal Task<int> RunAsync(WebApplication app, string[] args, CancellationToken cancellationToken) =>
        args.Contains(HostCommands.Migrate)
            ? Migrate(app.Services)
            : Command(app.Services, GetCommandArgs(args) is [_, ..] commandArgs ? commandArgs : args)
                ?? ServeAsync(app, cancellationToken);

    /// <summary>Returns the host-specific command, if any, and its arguments, without trailing settings.</summary>
    string[] GetCommandArgs(string[] args) =>
        args is [var first, ..] && Commands.Any(c => c.Word == first)
            ?
            [
                .. args.TakeWhile(a =>
                    !a.StartsWith($"--{PipelineConfiguration.Root}:", StringComparison.OrdinalIgnoreCase)
                ),
            ]
            : [];

    /// <summary>Handles <c>--help</c>, <c>--version</c> and unknown commands, which need no settings.</summary>
    /// <returns>The exit code, or null if the program should continue.</returns>
    internal int? HandleUsageCommands(string[] args)
    {
        var commands = new HostCommands(Name, Commands);
        if (HostCommands.AsksForHelp(args))
            Console.WriteLine(commands.Usage(Version, Sections));
        else if (args.Contains(HostCommands.Version))
            Console.WriteLine($"{Name} {Version}");
        else if (commands.Unknown(args) is { } unknown)
        {
            Console.Error.WriteLine(commands.Refusal(unknown));
            return 2;
        }
        else
            return null;
        return 0;
    }

    async Task<int> ServeAsync(WebApplication app, CancellationToken cancellationToken)
    {
        var times = app.Services.GetRequiredService<StopTimes>();
        // This can't use Configure, because .NET reads HostOptions while building the host, before Pipeline's settings
        // are validated.
        app.Services.GetRequiredService<IOptions<HostOptions>>().Value.ShutdownTimeout = times.Host;
        // Create the provider now. Otherwise, all measurements before the first scrape would be lost.
        app.Services.GetRequiredService<MeterProvider>();
        app.UseHstsOnDefaultPort();
        Map(app);
        app.BuildEndpoints();
        (Notifier ?? new ServiceNotifier(hosts: 1)).Register(app.Lifetime);
        using var watchdog = new ShutdownWatchdog(times.Most, TimeProvider.System, app.Lifetime.ApplicationStopping);
        var gracefulStop = app.Services.GetRequiredService<GracefulStop>();
        await using (app)
            if (await TryStartAsync(app, cancellationToken))
                await gracefulStop.IgnoreServiceCrashAsync(app.WaitForShutdownAsync(cancellationToken));
        return gracefulStop.HasServiceCrashed ? 1 : ProcessContext.Current.ExitCode;
    }

    /// <returns>False if a shutdown was requested during startup.</returns>
    async Task<bool> TryStartAsync(WebApplication app, CancellationToken cancellationToken)
    {
        try
        {
            // Cancel through the lifetime. Otherwise .NET would log each canceled background service as a crash.
            using var registration = cancellationToken.Register(app.Lifetime.StopApplication);
            await app.StartAsync(CancellationToken.None);
            return true;
        }
        catch (Exception e)
        {
            var isStopping =
                cancellationToken.IsCancellationRequested || app.Lifetime.ApplicationStopping.IsCancellationRequested;
            // The web server starts last. The other services are running, and must stop before their clients are
            // disposed.
            await app.StopAsync(CancellationToken.None);
            if (e is OperationCanceledException && isStopping)
                return false;
            if (ListenAddresses.ToBindError(e, AddressSettings) is { } bindError)
                throw bindError;
            throw;
        }
    }
}
