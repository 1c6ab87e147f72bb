using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration.Memory;
using Pipeline.Hosting;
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
    const string ProcessorsUrls = "--processors-urls",
        DefaultProcessorsUrls = "http://127.0.0.1:8081",
        RolesSetting = "Pipeline:Processors:Roles",
        Roles = "events-postgres,events-influx,failures,analysis,results-postgres,schedules";

    static readonly string[] Everywhere = ["*", "+", "0.0.0.0", "[::]"],
        Addresses = ["urls", "http_ports", "https_ports"],
        EngineSources = ["Pipeline:Analysis:Engines", "Pipeline:Discovery:Dns"];

    public static Task<int> RunAsync(string[] args) =>
        CommandErrors.RunAsync("pipeline all", PostgresErrors.Describe, () => RunBothAsync(args));

    static async Task<int> RunBothAsync(string[] args)
    {
        var (others, urls) = Take(HostWords.WithRoles(args));
        using var stop = new CancellationTokenSource();
        var notifier = new ServiceNotifier(hosts: 2);
        var ingest = WithDefaults(IngestHost.Program("pipeline ingest"), settings => [
                new("urls", Addresses.All(a => settings[a] is null) ? Api.IngestApi.Default : null),
                new("Pipeline:Analysis:Engines:0", Executes(settings) ? Callable(urls) : null),
                // Keep discovery on, which the default engine above would otherwise disable.
                new(
                    "Pipeline:Discovery:UseRegistered",
                    EngineSources.Any(s => settings.GetSection(s).Exists()) ? null : "true"
                ),
            ]) with { Notifier = notifier };
        var processors = WithDefaults(ProcessorsHost.Program("pipeline process"), _ => [new(RolesSetting, Roles)]) with
        {
            SharesProcess = true,
            Notifier = notifier,
            AddressSettings = $"{ProcessorsUrls} and Pipeline:Analysis:GrpcAddress",
        };
        if (ingest.Answered(others) is { } answered)
            return answered == 0 ? processors.Answered(others) ?? 0 : answered;
        // The processors come first, so that their address is checked before Ingest uses it.
        var processorsApp = processors.Build([.. others, $"--urls={urls}"]);
        var ingestApp = ingest.Build(others);
        var report = ingest.Check(ingestApp, others).Union(processors.Check(processorsApp, others));
        if (report.Print(others.Contains(HostCommands.Validate)) is { } exitCode)
            return exitCode;
        Task<int>[] hosts =
        [
            Task.Run(() => ingest.RunAsync(ingestApp, others, stop.Token)),
            Task.Run(() => processors.RunAsync(processorsApp, others, stop.Token)),
        ];
        await Task.WhenAny(hosts);
        await stop.CancelAsync();
        return (await Task.WhenAll(hosts)).Max();
    }

    static (string[] Others, string Urls) Take(string[] args)
    {
        var at = Array.FindIndex(args, a =>
            a == ProcessorsUrls || a.StartsWith(ProcessorsUrls + "=", StringComparison.Ordinal)
        );
        if (at < 0)
            return (args, DefaultProcessorsUrls);
        return args[at].Length > ProcessorsUrls.Length
            ? ([.. args[..at], .. args[(at + 1)..]], args[at][(ProcessorsUrls.Length + 1)..])
            : (
                [.. args[..at], .. args[Math.Min(at + 2, args.Length)..]],
                args.ElementAtOrDefault(at + 1) ?? DefaultProcessorsUrls
            );
    }

    /// <summary>Returns true if the processors run an analysis engine that Ingest can forward requests to.</summary>
    static bool Executes(IConfiguration settings) =>
        (settings[RolesSetting] ?? Roles).Split(',').Any(r => r.Trim() is "analysis" or "engine");

    /// <summary>
    /// Returns the local URL of the first listen address, or null if its port is assigned dynamically.
    /// </summary>
    static string? Callable(string urls)
    {
        var address = BindingAddress.Parse(urls.Split(';')[0]);
        return address.Port == 0
            ? null
            : $"{address.Scheme}://{(Everywhere.Contains(address.Host) ? "127.0.0.1" : address.Host)}:{address.Port}";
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
                var given = defaults(builder.Configuration).Where(d => d.Value is not null).ToList();
                ((IConfigurationBuilder)builder.Configuration).Sources.Insert(
                    0,
                    new MemoryConfigurationSource { InitialData = given }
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
