using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration.EnvironmentVariables;
using Microsoft.Extensions.Configuration.Memory;
using Microsoft.Extensions.DependencyInjection;
using Pipeline.Cli;
using Pipeline.Hosting.Lifetime;
using Pipeline.Ingest;
using Pipeline.Processors;

namespace Pipeline.Support;

/// <summary>
/// Runs a host or command inside the test process, from its real entry point and on real sockets. It has its own
/// variables, output, exit code and process id.
/// </summary>
sealed partial class InProcessRun : ProcessContext, IProgramRun, IStartupFilter
{
    static readonly Dictionary<string, Func<string[], Task<int>>> EntryPoints = new()
    {
        ["Ingest"] = args => IngestHost.Program("pipeline-ingest").MainAsync(args),
        ["Processors"] = args => ProcessorsHost.Program("pipeline-processors").MainAsync(args),
        ["Cli"] = CommandLine.RunAsync,
    };

    /// <summary>Starts above Linux's highest process id, so that no id belongs to a real process.</summary>
    static int _lastId = 1 << 22;

    readonly IReadOnlyDictionary<string, string> _variables;
    readonly ConcurrentQueue<WebApplication> _apps = [];
    readonly CancellationTokenSource _terminate = new();
    readonly ShutdownClock _shutdownClock = new();
    readonly TaskCompletionSource<int> _exited = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public InProcessRun(
        string program,
        IReadOnlyDictionary<string, string> variables,
        string[] arguments,
        TextWriter output,
        TextWriter error
    )
    {
        (_variables, Output, Error) = (variables, output, error);
        RoutedConsole.Install();
        TestCosts.CountInProcessRun();
        _ = Task.Run(() => RunAsync(EntryPoints[program], arguments)).ContinueWith(_exited.TrySetFromTask);
    }

    public TextWriter Output { get; }

    public TextWriter Error { get; }

    public IServiceProvider Services => _apps.Single().Services;

    public override int Id { get; } = Interlocked.Increment(ref _lastId);

    public override int ExitCode { get; set; }

    public bool HasExited => Exited.IsCompleted;

    public Task<int> Exited => _exited.Task;

    /// <summary>Variables that the runtime or a library reads, such as <c>PATH</c>, need a child process.</summary>
    public static bool Supports(string program, IEnumerable<string> variables) =>
        EntryPoints.ContainsKey(program) && variables.All(OwnVariable().IsMatch);

    [GeneratedRegex("^(Pipeline_|Logging__|(ASPNETCORE_URLS|INGEST_URL|PROCESSORS_URL|PIPELINE_API_KEY(_FILE)?)$)")]
    private static partial Regex OwnVariable();

    public void Signal(int signal)
    {
        if (signal != HostProcess.SigTerm)
            throw new InvalidOperationException(
                $"Signal {signal} needs a real process. Add [ChildProcess] to the test."
            );
        _terminate.Cancel();
    }

    public void Abort()
    {
        _shutdownClock.SkipsWaits = true;
        _terminate.Cancel();
    }

    /// <summary>Only a real process can end abruptly, so this fails the test.</summary>
    public override void Exit(int code)
    {
        // After an abort, this is the shutdown watchdog: the test is over, and may have left a server hanging.
        if (_shutdownClock.SkipsWaits && _exited.TrySetResult(code))
            return;
        _exited.TrySetException(
            new InvalidOperationException(
                $"A host tried to end the test process with code {code}. If that is expected, add [ChildProcess]."
            )
        );
        Abort();
    }

    public override void Kill() => Exit(128 + HostProcess.SigKill);

    public override string? GetEnvironmentVariable(string name) => _variables.GetValueOrDefault(name);

    public override Stream OpenStandardOutput() => RoutedConsole.AsStream(Output);

    public override WebApplicationBuilder CreateBuilder(string[] args)
    {
        // File watchers are limited per user, and commands don't dispose theirs.
        var builder = base.CreateBuilder(["--hostBuilder:reloadConfigOnChange=false", .. args]);
        var sources = builder.Configuration.Sources;
        var settings = _variables.ToDictionary(
            v => v.Key.Replace("ASPNETCORE_", "").Replace("__", ":"),
            v => (string?)v.Value
        );
        // A developer's own Pipeline__ variables must not point a test at their servers.
        var environment = sources.OfType<EnvironmentVariablesConfigurationSource>().Last();
        environment.Prefix = "IGNORED_BY_TESTS_";
        sources.Insert(sources.IndexOf(environment), new MemoryConfigurationSource { InitialData = settings });
        return builder;
    }

    public override WebApplication Build(WebApplicationBuilder builder)
    {
        builder.Services.AddSingleton<IStartupFilter>(this);
        builder.Services.AddSingleton(p => ActivatorUtilities.CreateInstance<GracefulStop>(p, _shutdownClock));
        var app = builder.Build();
        _apps.Enqueue(app);
        _terminate.Token.Register(app.Lifetime.StopApplication);
        return app;
    }

    /// <summary>Kestrel doesn't pass the execution context on to requests.</summary>
    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) =>
        app =>
        {
            var costs = TestCosts.Current;
            app.Use(
                async (context, inner) =>
                {
                    (Current, TestCosts.Current) = (this, costs);
                    await inner(context);
                }
            );
            next(app);
        };

    public void Dispose() { }

    async Task<int> RunAsync(Func<string[], Task<int>> main, string[] arguments)
    {
        Current = this;
        var exitCode = await main(arguments);
        // Commands such as --migrate leave their connections to the end of the process.
        while (_apps.TryDequeue(out var app))
            await app.DisposeAsync();
        await Output.FlushAsync();
        await Error.FlushAsync();
        return exitCode;
    }

    /// <summary>Lets an aborted host skip its shutdown delay and budget.</summary>
    sealed class ShutdownClock : TimeProvider
    {
        public bool SkipsWaits { get; set; }

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            base.CreateTimer(callback, state, SkipsWaits ? TimeSpan.Zero : dueTime, period);
    }
}
