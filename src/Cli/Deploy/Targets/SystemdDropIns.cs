using System.Net;
using Pipeline.Cli.Deploy.Checks;

namespace Pipeline.Cli.Deploy.Targets;

/// <summary>Renders one systemd drop-in per replica, for the units in deploy/systemd.</summary>
sealed class SystemdDropIns(Deployment deployment, Problems problems)
{
    const string FileName = "50-pipeline-yaml.conf",
        GrpcSetting = "Pipeline:Analysis:GrpcAddress";

    /// <summary>The usual unit names. systemd ignores <c>After=</c> for a unit that doesn't exist.</summary>
    static readonly Dictionary<string, string> ServerUnits = new()
    {
        [Server.Postgres] = "postgresql.service",
        [Server.Kafka] = "kafka.service",
        [Server.RabbitMq] = "rabbitmq-server.service",
        [Server.Influx] = "influxdb.service",
    };

    readonly PortPlan _ports = new(deployment, new Dictionary<int, string>(), problems);

    /// <returns>The files by their relative paths.</returns>
    public Dictionary<string, string> Render()
    {
        Check();
        return _ports
            .Replicas.DistinctBy(UnitName)
            .ToDictionary(replica => $"{UnitName(replica)}.d/{FileName}", RenderDropIn);
    }

    /// <summary>Replaces all existing drop-ins from this command, because a stale one would start a unit.</summary>
    public static void Save(Dictionary<string, string> files, string folder)
    {
        Directory.CreateDirectory(folder);
        var existingFolders = Directory
            .GetDirectories(folder, "pipeline*.service.d")
            .Where(d => File.Exists(Path.Combine(d, FileName)))
            .ToList();
        foreach (var unit in existingFolders)
            Rendering.EnsureReplaceable(Path.Combine(unit, FileName));
        foreach (var unit in existingFolders)
        {
            File.Delete(Path.Combine(unit, FileName));
            if (!Directory.EnumerateFileSystemEntries(unit).Any())
                Directory.Delete(unit);
        }
        foreach (var (name, text) in files)
        {
            Directory.CreateDirectory(Path.Combine(folder, Path.GetDirectoryName(name)!));
            File.WriteAllText(Path.Combine(folder, name), text);
        }
    }

    void Check()
    {
        foreach (var service in deployment.Services)
        {
            if (
                service.Host == HostKind.All
                && (service.Replicas > 1 || service != deployment.Services.First(s => s.Host == HostKind.All))
            )
                problems.AddUnsupported(
                    service.Lines["replicas"],
                    "systemd runs only one process with host: all. Use the services ingest and processors instead."
                );
            if (service.Port < 1024)
                problems.AddUnsupported(
                    service.Lines["port"],
                    "The units may not use ports below 1024. Use a higher port, with a proxy in front of it."
                );
            foreach (var setting in service.Settings.Where(s => s.Name.Contains('.') || s.Name.Contains('-')))
                problems.AddUnsupported(
                    setting.Line,
                    $"systemd allows no dots or hyphens in the name {setting.Name}. Remove the setting."
                );
        }
        foreach (
            var server in deployment.Servers.Where(s =>
                s is { IsExternal: true, Address: null, Name: Server.Kafka or Server.Influx }
            )
        )
            problems.AddUnsupported(
                server.Lines.Start,
                $"The external server {server.Name} has no address. Add address."
            );
    }

    string RenderDropIn(Replica replica)
    {
        var service = replica.Service;
        var engines = _ports
            .Replicas.Where(r => r.Service.RunsEngine)
            .Select(r => $"http://127.0.0.1:{r.ProcessorsPort}");
        var variables = Rendering.BuildEnvironment(deployment, service, engines);
        variables.TryAdd("Pipeline__Kafka__BootstrapServers", $"127.0.0.1:{Server.Ports[Server.Kafka]}");
        if (deployment.Find(Server.Influx) is not null)
            variables.TryAdd("Pipeline__Influx__Url", $"http://127.0.0.1:{Server.Ports[Server.Influx]}");
        if (service.Host == HostKind.All)
            (variables["INGEST_PORT"], variables["PROCESSORS_PORT"]) = ($"{replica.Port}", $"{replica.ProcessorsPort}");
        if (service.RunsEngine)
            variables["Pipeline__Analysis__GrpcAddress"] = AssignGrpcAddress(replica);

        List<string> after =
        [
            .. deployment.GetDependencies(service).Where(s => !s.IsExternal).Select(s => ServerUnits[s.Name]),
            .. _ports.Replicas.Where(r => service.Host == HostKind.Ingest && r.Service.RunsProcessors).Select(UnitName),
        ];
        List<string> lines = [Rendering.Header, $"# Replica {replica.Number} of the service {service.Name}."];
        if (after.Count > 0)
            lines.AddRange(["[Unit]", $"After={string.Join(' ', after)}", ""]);
        lines.Add("[Service]");
        if (CapacityChecks.GetMemoryLimit(service) is { } memory)
            lines.Add($"MemoryMax={memory}M");
        if (service.Resources.Cpu is { } cores)
            lines.Add($"CPUQuota={cores * 100:0}%");
        foreach (var (name, value) in variables)
            lines.Add($"Environment={Rendering.Quote($"{name}={value.Replace("%", "%%", StringComparison.Ordinal)}")}");
        return string.Join('\n', lines) + "\n";
    }

    /// <summary>Gives the engine the next free gRPC port, so that engines on one machine don't conflict.</summary>
    string AssignGrpcAddress(Replica replica)
    {
        var configured = replica.Service.Find(GrpcSetting)?.Value ?? $"127.0.0.1:{PortPlan.GrpcPort}";
        if (!IPEndPoint.TryParse(configured, out var address) || address.Port == 0)
            return configured;
        address.Port = _ports.ReserveGrpcPort(address.Port);
        return address.ToString();
    }

    static string UnitName(Replica replica) =>
        replica.Service.Host switch
        {
            HostKind.Ingest => $"pipeline-ingest@{replica.Port}.service",
            HostKind.Processors => $"pipeline-processors@{replica.Port}.service",
            _ => "pipeline.service",
        };
}
