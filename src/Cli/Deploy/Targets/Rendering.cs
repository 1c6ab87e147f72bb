using Pipeline.Cli.Deploy.Checks;

namespace Pipeline.Cli.Deploy.Targets;

/// <summary>What the three targets have in common.</summary>
static class Rendering
{
    public const string Header =
        "# Written by \"pipeline deploy render\". Edit the deployment file instead, and render it again.";

    public const string PartitionsVariable = "Pipeline__Kafka__Partitions",
        WorkersVariable = "Pipeline__Analysis__PythonWorkersMax";

    /// <summary>The setting with each server's secret, and its variable for an external server in Compose.</summary>
    public static readonly (string Server, string Setting, string Variable)[] ServerSecrets =
    [
        (Server.Postgres, "Pipeline__Postgres__ConnectionString", "POSTGRES_URL"),
        (Server.RabbitMq, "Pipeline__RabbitMq__Uri", "RABBITMQ_URL"),
        (Server.Influx, "Pipeline__Influx__Token", "INFLUX_TOKEN"),
    ];

    /// <exception cref="IOException">The file has content that an earlier rendering didn't write.</exception>
    public static void EnsureReplaceable(string path)
    {
        // Pipes and devices such as /dev/stdout have no length, and reading them would block.
        if (
            File.Exists(path)
            && (File.ResolveLinkTarget(Path.GetFullPath(path), returnFinalTarget: true) ?? new FileInfo(path))
                is FileInfo { Exists: true, Length: > 0 }
            && File.ReadLines(path).FirstOrDefault() != Header
        )
            throw new IOException(
                $"{path} wasn't written by pipeline deploy render, so nothing was changed. Choose another --output, or move the file."
            );
    }

    /// <summary>A double-quoted string. YAML and systemd have the same escapes.</summary>
    public static string Quote(string text) =>
        $"\"{Shown.Line(text.Replace(@"\", @"\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal))}\"";

    /// <summary>The environment variables of a service in Compose and systemd. The chart has values for most.</summary>
    public static OrderedDictionary<string, string> Environment(
        Deployment deployment,
        Service service,
        IEnumerable<string> engines
    )
    {
        var variables = new OrderedDictionary<string, string>();
        if (service.RunsProcessors)
        {
            variables["Pipeline__Processors__Roles"] = string.Join(',', service.Roles);
            variables[PartitionsVariable] = $"{deployment.Partitions}";
        }
        if (CapacityChecks.PythonWorkers(deployment, service) is { } workers)
            variables[WorkersVariable] = $"{workers}";
        if (deployment.Find(Server.Kafka)?.Address is { } brokers)
            variables["Pipeline__Kafka__BootstrapServers"] = brokers;
        if (deployment.Find(Server.Influx)?.Address is { } url)
            variables["Pipeline__Influx__Url"] = url;
        foreach (var (index, engine) in engines.Where(_ => service.RunsIngest).Index())
            variables[$"Pipeline__Analysis__Engines__{index}"] = engine;
        foreach (var setting in service.Settings)
            variables[setting.Variable] = setting.Value;
        return variables;
    }

    public static void Unsupported(this Problems problems, int line, string message) =>
        problems.Add(line, "unsupported", message);

    public static void RejectHostAll(Deployment deployment, string target, Problems problems)
    {
        foreach (var service in deployment.Services.Where(s => s.Host == HostKind.All))
            problems.Unsupported(
                service.Lines["host"],
                $"{target} runs the two hosts separately. Replace {service.Name} with the services ingest and processors."
            );
    }
}
