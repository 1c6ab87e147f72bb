using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration.Memory;
using Pipeline.Hosting;
using Pipeline.Hosting.Lifetime;
using Pipeline.Ingest;
using Pipeline.Processors;
using Pipeline.Sinks.Postgres;

namespace Pipeline.Cli.Hosts;

/// <summary>
/// Runs Ingest and the processors in one process. They share only their settings, so they can later run separately with
/// the same configuration. If one host stops, the other stops too.
/// </summary>
static class AllHosts
{
    const string ProcessorsUrlsOption = "--processors-urls",
        DefaultProcessorsUrls = "http://127.0.0.1:8081",
        RolesSetting = "Pipeline:Processors:Roles",
        DefaultRoles = "events-postgres,events-influx,failures,analysis,results-postgres,schedules";

    const int StartupThreads = 16;

    static readonly TimeSpan StartupTime = TimeSpan.FromSeconds(5);

    static readonly string[] WildcardHosts = ["*", "+", "0.0.0.0", "[::]"],
        AddressKeys = ["urls", "http_ports", "https_ports"],
        EngineSources = ["Pipeline:Analysis:Engines", "Pipeline:Discovery:Dns"];

    public static Task<int> RunAsync(string[] args) =>
        CommandErrors.RunAsync("pipeline all", PostgresErrors.Describe, () => RunBothAsync(args));

    static async Task<int> RunBothAsync(string[] args)
    {
        var (hostArgs, urls) = ExtractProcessorsUrls(HostSubcommands.ExpandRoles(args));
        using var stopping = new CancellationTokenSource();
        var notifier = new ServiceNotifier(hosts: 2);
        var ingest = WithDefaults(IngestHost.Program("pipeline ingest"), settings => [
                new("urls", AddressKeys.All(a => settings[a] is null) ? Api.IngestApi.DefaultUrl : null),
                new("Pipeline:Analysis:Engines:0", RunsEngine(settings) ? GetLocalUrl(urls) : null),
                // Keep discovery on, which the default engine above would otherwise disable.
                new(
                    "Pipeline:Discovery:UseRegistered",
                    EngineSources.Any(s => settings.GetSection(s).Exists()) ? null : "true"
                ),
            ]) with { Notifier = notifier };
        var processors = WithDefaults(ProcessorsHost.Program("pipeline process"), _ =>
            [new(RolesSetting, DefaultRoles)]
        ) with
        {
            SharesProcess = true,
            Notifier = notifier,
            AddressSettings = $"{ProcessorsUrlsOption} and Pipeline:Analysis:GrpcAddress",
        };
        if (ingest.HandleUsageCommands(hostArgs) is { } infoExitCode)
            return infoExitCode == 0 ? processors.HandleUsageCommands(hostArgs) ?? 0 : infoExitCode;
        // Build the processors first, so that their address is validated before Ingest uses it.
        var processorsApp = processors.Build([.. hostArgs, $"--urls={urls}"]);
        var processorsReport = Task.Run(() => processors.CheckSettings(processorsApp, hostArgs));
        var ingestApp = ingest.Build(hostArgs);
        var report = ingest.CheckSettings(ingestApp, hostArgs).Union(await processorsReport);
        if (report.Print(hostArgs.Contains(HostCommands.Validate)) is { } exitCode)
            return exitCode;
        _ = AddStartupThreadsAsync();
        Task<int>[] hosts =
        [
            Task.Run(() => ingest.RunAsync(ingestApp, hostArgs, stopping.Token)),
            Task.Run(() => processors.RunAsync(processorsApp, hostArgs, stopping.Token)),
        ];
        await Task.WhenAny(hosts);
        await stopping.CancelAsync();
        return (await Task.WhenAll(hosts)).Max();
    }

    /// <summary>
    /// Enlarges the thread pool while about 60 workers compile their code and connect. With one thread per core, each
    /// round trip to a server waits behind that work, and the first probe of RabbitMQ times out on a small machine.
    /// </summary>
    static async Task AddStartupThreadsAsync()
    {
        ThreadPool.GetMinThreads(out var workers, out var completionPorts);
        if (workers >= StartupThreads || !ThreadPool.SetMinThreads(StartupThreads, completionPorts))
            return;
        await Task.Delay(StartupTime, TimeProvider.System);
        ThreadPool.SetMinThreads(workers, completionPorts);
    }

    static (string[] Others, string Urls) ExtractProcessorsUrls(string[] args)
    {
        var index = Array.FindIndex(args, a =>
            a == ProcessorsUrlsOption || a.StartsWith(ProcessorsUrlsOption + "=", StringComparison.Ordinal)
        );
        if (index < 0)
            return (args, DefaultProcessorsUrls);
        return args[index].Length > ProcessorsUrlsOption.Length
            ? ([.. args[..index], .. args[(index + 1)..]], args[index][(ProcessorsUrlsOption.Length + 1)..])
            : (
                [.. args[..index], .. args[Math.Min(index + 2, args.Length)..]],
                args.ElementAtOrDefault(index + 1) ?? DefaultProcessorsUrls
            );
    }

    /// <summary>Returns true if the processors run an analysis engine that Ingest can forward requests to.</summary>
    static bool RunsEngine(IConfiguration settings) =>
        (settings[RolesSetting] ?? DefaultRoles).Split(',').Any(r => r.Trim() is "analysis" or "engine");

    /// <summary>Returns the local URL of the first listen address, or null if its port is dynamic.</summary>
    static string? GetLocalUrl(string urls)
    {
        var address = BindingAddress.Parse(urls.Split(';')[0]);
        return address.Port == 0
            ? null
            : $"{address.Scheme}://{(WildcardHosts.Contains(address.Host) ? "127.0.0.1" : address.Host)}:{address.Port}";
    }

    /// <summary>Adds default settings with the lowest priority, and prints the host's addresses at startup.</summary>
    static HostProgram WithDefaults(
        HostProgram host,
        Func<IConfiguration, IEnumerable<KeyValuePair<string, string?>>> defaults
    ) =>
        host with
        {
            Add = builder =>
            {
                var values = defaults(builder.Configuration).Where(d => d.Value is not null).ToList();
                ((IConfigurationBuilder)builder.Configuration).Sources.Insert(
                    0,
                    new MemoryConfigurationSource { InitialData = values }
                );
                host.Add(builder);
            },
            Map = app =>
            {
                host.Map(app);
                app.Lifetime.ApplicationStarted.Register(() =>
                    Console.WriteLine($"{host.Name}: {string.Join(' ', app.Urls)}")
                );
            },
        };
}
