using System.Text.RegularExpressions;
using Pipeline.Cli.Deploy.Reading;
using Pipeline.Hosting;
using Pipeline.Hosting.Settings;
using Pipeline.Ingest;
using Pipeline.Processors;

namespace Pipeline.Cli.Deploy.Checks;

/// <summary>
/// Runs the hosts' own validation on the settings of each service. Secrets and files exist only where the service runs,
/// so they are replaced by placeholders or left out. The environment of this process is ignored.
/// </summary>
static partial class SettingChecks
{
    static readonly string PlaceholderKey = new('0', 64);

    public static void Run(Deployment deployment, Problems problems)
    {
        foreach (var service in deployment.Services)
        {
            List<HostProgram> hosts = [];
            if (service.RunsIngest)
                hosts.Add(IngestHost.Program(service.Name));
            if (service.RunsProcessors)
                hosts.Add(ProcessorsHost.Program(service.Name));
            foreach (
                var setting in service.Settings.Where(s => !s.IsShared && s.IsInSection(PipelineConfiguration.Root))
            )
                if (!hosts.SelectMany(h => h.Sections).Any(setting.IsInSection))
                    problems.Add(
                        setting.Line,
                        "invalid_setting",
                        $"{setting.Name} has no effect on {service.Name}. Move it to {(service.RunsIngest ? "a processors" : "an Ingest")} service."
                    );
            if (service.Settings.Count == 0)
                continue;
            foreach (var error in hosts.SelectMany(host => Validate(host, BuildConfiguration(deployment, service))))
                problems.Add(FindLine(error, service), "invalid_setting", error);
        }
    }

    /// <summary>Pods listen on a network address, so they need keys or <c>AllowAnonymous</c>.</summary>
    public static void CheckAnonymousPods(Deployment deployment, Problems problems)
    {
        foreach (var service in deployment.Services)
            if (
                service.Find("Pipeline:Auth:Mode") is { } mode
                && mode.Value.Equals("None", StringComparison.OrdinalIgnoreCase)
                && !(bool.TryParse(service.Find("Pipeline:Auth:AllowAnonymous")?.Value, out var isAllowed) && isAllowed)
            )
                problems.Add(
                    mode.Line,
                    "invalid_setting",
                    "Pipeline:Auth:Mode is None, so anything in the cluster could read and change data. Set it to Keys. "
                        + "If a proxy or a network policy restricts access, set Pipeline:Auth:AllowAnonymous: true."
                );
    }

    static List<string> Validate(HostProgram host, Dictionary<string, string?> settings)
    {
        var builder = WebApplication.CreateEmptyBuilder(new() { ContentRootPath = AppContext.BaseDirectory });
        builder.Configuration.AddInMemoryCollection(settings);
        host.Add(builder);
        using var services = builder.Services.BuildServiceProvider();
        // Treat warnings as errors, because they indicate an ambiguous duration or a setting that has no effect.
        return
        [
            .. PipelineConfiguration.Errors(services, builder.Configuration),
            .. PipelineConfiguration.Warnings(services, builder.Configuration),
        ];
    }

    static Dictionary<string, string?> BuildConfiguration(Deployment deployment, Service service)
    {
        var settings = new Dictionary<string, string?>(StringComparer.OrdinalIgnoreCase);
        foreach (var setting in service.Settings)
        {
            if (!MachineSpecificSetting().IsMatch(setting.Name))
                settings[setting.Name] = setting.Value;
            if (ItemWithSecret().Match(setting.Name) is { Success: true } item)
                settings[item.Value + (item.Groups["keys"].Success ? "Key" : "Token")] = PlaceholderKey;
        }
        if (settings.ContainsKey($"{SettingsReader.KafkaClient}:security_protocol"))
            foreach (var name in (string[])["sasl_mechanism", "sasl_username", "sasl_password"])
                settings[$"{SettingsReader.KafkaClient}:{name}"] = "PLAIN";
        settings["Pipeline:Kafka:BootstrapServers"] = "127.0.0.1:9092";
        settings["Pipeline:Postgres:ConnectionString"] = "Host=127.0.0.1";
        settings["Pipeline:Processors:Roles"] = string.Join(',', service.Roles.DefaultIfEmpty(Roles.EventsPostgres));
        if (service.Settings.Any(s => s.IsInSection("Pipeline:RabbitMq")))
            settings["Pipeline:RabbitMq:Uri"] = "amqp://127.0.0.1";
        if (service.Settings.Any(s => s.IsInSection("Pipeline:Influx")))
            settings["Pipeline:Influx:Url"] = deployment.Find(Server.Influx)?.Address ?? "http://127.0.0.1";
        return settings;
    }

    /// <summary>Finds an error's line from the setting, list or section name at the start of its message.</summary>
    static int FindLine(string error, Service service)
    {
        var subject = error.Split(' ', ',')[0].TrimEnd(':');
        var candidates = service
            .Settings.OrderByDescending(s => error.Contains(s.Value, StringComparison.Ordinal) ? s.Value.Length : 0)
            .ToList();
        var setting = candidates.Find(s => s.HasName(subject))
            ?? candidates.Find(s => error.Contains(s.Name, StringComparison.Ordinal));
        for (var parts = subject.Split(':'); setting is null && parts.Length > 1; parts = parts[..^1])
            setting = candidates.Find(s => s.IsInSection(string.Join(':', parts)));
        return setting?.Line ?? service.Lines["settings"];
    }

    [GeneratedRegex("^Pipeline:((?<keys>Privacy:DeadLetterKeys)|Connectors:Sources):[^:]+:")]
    private static partial Regex ItemWithSecret();

    /// <summary>Matches path settings, and those that make librdkafka open files or start programs.</summary>
    [GeneratedRegex(
        "File$|:Python(Folder|Algorithms)$|^Pipeline:Kafka:Client:(ssl|sasl|plugin)",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex MachineSpecificSetting();
}
