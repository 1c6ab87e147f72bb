using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using OpenTelemetry.Metrics;
using Pipeline.Hosting.Access;
using Pipeline.Hosting.Https;
using Pipeline.Hosting.Settings;

namespace Pipeline.Hosting;

/// <summary>What one host is made of, for the program that both hosts are.</summary>
/// <param name="Sections">Of the settings that it reads, for its usage.</param>
public sealed record HostProgram(string Name, string Version, string[] Sections)
{
    /// <summary>Adds the services.</summary>
    public required Action<WebApplicationBuilder> Add { get; init; }

    /// <summary>Maps what is served.</summary>
    public required Action<WebApplication> Map { get; init; }

    public required Func<IServiceProvider, StopTimes> Stop { get; init; }

    /// <summary>Brings the schema up to date; its exit code.</summary>
    public required Func<IServiceProvider, Task<int>> Migrate { get; init; }

    /// <summary>A command of this host alone: its exit code, or null where the arguments name none.</summary>
    public Func<IServiceProvider, string[], Task<int>?> Command { get; init; } = (_, _) => null;

    /// <summary>The same as its usage shows it.</summary>
    public IReadOnlyList<HostCommand> Commands { get; init; } = [];

    /// <summary>
    /// Errors that only <c>--validate</c> looks for, because a host that has them works all the same.
    /// </summary>
    public Func<IServiceProvider, IEnumerable<string>> LookCloser { get; init; } = _ => [];

    /// <summary>Another host runs in the process; that one sends the spans of both.</summary>
    public bool SharesProcess { get; init; }

    /// <summary>Explains the errors of the host's database; null for other exceptions.</summary>
    internal Func<Exception, string?> DescribeError { get; init; } = _ => null;

    /// <summary>The settings that an error about a listening address refers to.</summary>
    internal string AddressSettings { get; init; } = "--urls or ASPNETCORE_URLS";

    /// <summary>Hosts that share a process share this too.</summary>
    internal ServiceNotifier? Notifier { get; init; }

    /// <summary>
    /// <c>--help</c>, <c>--version</c>, <c>--validate</c>, <c>--migrate</c>, the host's own command, or else the host
    /// until it is stopped.
    /// </summary>
    /// <param name="stop">Stops it in order, as a signal does.</param>
    public async Task<int> RunAsync(string[] args, CancellationToken stop = default)
    {
        if (Answered(args) is { } exitCode)
            return exitCode;
        var app = Build(args);
        return Check(app, args).Print(args.Contains(HostCommands.Validate)) ?? await RunAsync(app, args, stop);
    }

    /// <summary>Runs the host as a program: an exception becomes one line and an exit code.</summary>
    internal Task<int> MainAsync(string[] args) => CommandErrors.RunAsync(Name, DescribeError, () => RunAsync(args));

    internal WebApplication Build(string[] args)
    {
        // .NET would take the argument after a command as that command's value, and so lose a setting.
        var builder = SettingSources.NewBuilder([
            .. args.Skip(OwnCommand(args).Length).Where(a => a is not (HostCommands.Validate or HostCommands.Migrate)),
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

    internal SettingsReport Check(WebApplication app, string[] args)
    {
        List<string> errors =
        [
            .. PipelineConfiguration.Errors(app.Services, app.Configuration),
            .. HttpsServices.Errors(app.Configuration, app.Environment.ContentRootPath),
        ];
        if (args.Contains(HostCommands.Validate))
            errors.AddRange(LookCloser(app.Services));
        return new SettingsReport(
            [.. PipelineConfiguration.Warnings(app.Services, app.Configuration), .. NearMisses.FlagWarnings(args)],
            errors
        );
    }

    internal Task<int> RunAsync(WebApplication app, string[] args, CancellationToken cancellationToken) =>
        args.Contains(HostCommands.Migrate)
            ? Migrate(app.Services)
            : Command(app.Services, OwnCommand(args) is [_, ..] own ? own : args) ?? ServeAsync(app, cancellationToken);

    /// <summary>
    /// The host's own command with its arguments, without the settings that follow. Empty if there is none.
    /// </summary>
    string[] OwnCommand(string[] args) =>
        args is [var word, ..] && Commands.Any(c => c.Word == word)
            ?
            [
                .. args.TakeWhile(a =>
                    !a.StartsWith($"--{PipelineConfiguration.Root}:", StringComparison.OrdinalIgnoreCase)
                ),
            ]
            : [];

    /// <summary>What needs no settings. Null where the host itself is asked for, or what needs them.</summary>
    internal int? Answered(string[] args)
    {
        var commands = new HostCommands(Name, Commands);
        if (HostCommands.AsksForHelp(args))
            Console.WriteLine(commands.Usage(Version, Sections));
        else if (args.Contains(HostCommands.Version))
            Console.WriteLine($"{Name} {Version}");
        else if (commands.Unknown(args) is { } word)
        {
            Console.Error.WriteLine(commands.Refusal(word));
            return 2;
        }
        else
            return null;
        return 0;
    }

    async Task<int> ServeAsync(WebApplication app, CancellationToken stop)
    {
        var times = app.Services.GetRequiredService<StopTimes>();
        // Not where options are configured: the host reads its own while it is built, before ours are known to be
        // valid.
        app.Services.GetRequiredService<IOptions<HostOptions>>().Value.ShutdownTimeout = times.Host;
        // Measuring starts with the provider; made only at the first scrape, it would miss everything before.
        app.Services.GetRequiredService<MeterProvider>();
        app.UseHttpsOnly();
        Map(app);
        app.Lifetime.ApplicationStarted.Register(() =>
        {
            if (app.Services.GetRequiredService<Exposure>().IsOpenToAll)
                app.Logger.OpenToAll(Exposure.Warning);
        });
        (Notifier ?? new ServiceNotifier(hosts: 1)).Watch(app.Lifetime);
        using var watchdog = new ShutdownWatchdog(times.Most, TimeProvider.System, app.Lifetime.ApplicationStopping);
        var gracefulStop = app.Services.GetRequiredService<GracefulStop>();
        await using (app)
            if (await TryStartAsync(app, stop))
                await app.WaitForShutdownAsync(stop);
        return gracefulStop.FollowsCrash ? 1 : ProcessContext.Current.ExitCode;
    }

    /// <returns>False if the host was told to stop while it started.</returns>
    async Task<bool> TryStartAsync(WebApplication app, CancellationToken cancellationToken)
    {
        try
        {
            await app.StartAsync(cancellationToken);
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
            if (ListenAddresses.BindError(e, AddressSettings) is { } bindError)
                throw bindError;
            throw;
        }
    }
}
