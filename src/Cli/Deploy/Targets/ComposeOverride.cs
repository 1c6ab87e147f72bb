using Pipeline.Cli.Deploy.Checks;

namespace Pipeline.Cli.Deploy.Targets;

/// <summary>
/// Writes an override for compose/compose.yaml. Each replica is a Compose service, so that it has a fixed port, and a
/// name by which Ingest and Prometheus reach it.
/// </summary>
sealed class ComposeOverride(Deployment deployment, Problems problems)
{
    const string Ingest = "ingest",
        Processors = "processors";

    /// <summary>Hosts that bypass the HTTP proxy, in addition to the replicas. See compose/pipeline.sh.</summary>
    const string NoProxyHosts = "localhost,127.0.0.1,influx,rabbitmq,alertmanager";

    /// <summary>Disables a service by assigning it to an inactive profile.</summary>
    const string Disabled = "    profiles: [unused]";

    static readonly Dictionary<int, string> MonitoringPorts = new()
    {
        [3000] = "Grafana",
        [9090] = "Prometheus",
        [9093] = "Alertmanager",
    };

    /// <summary>The one-shot setup service of each server.</summary>
    static readonly Dictionary<string, string> SetupServices = new()
    {
        [Server.Postgres] = "grafana-role",
        [Server.RabbitMq] = "rabbitmq-upgrade",
        [Server.Influx] = "grafana-token",
    };

    static readonly string[] OtherServices =
    [
        "secrets",
        "prometheus",
        "alertmanager",
        "node-exporter",
        "grafana",
        "grafana-files",
    ];

    readonly IReadOnlyList<Replica> _replicas = new PortPlan(deployment, MonitoringPorts, problems).Replicas;
    readonly StringBuilder _text = new();

    public string Render()
    {
        Check();
        Write(
            Rendering.Header,
            "# Use it after compose/compose.yaml, with Docker Compose 2.24.4 or later.",
            "services:"
        );
        foreach (var replica in _replicas)
            WriteHost(replica);
        foreach (var server in Server.Ports.Keys)
            WriteServer(server);
        if (!IsBundled(Server.Postgres) || !IsBundled(Server.Influx))
        {
            Write("  grafana:", "    depends_on:");
            foreach (var server in ((string[])[Server.Postgres, Server.Influx]).Where(s => !IsBundled(s)))
                Write($"      {SetupServices[server]}: !reset null");
        }
        Write(
            "  prometheus:",
            "    environment:",
            $"      INGEST_HOSTS: {Quote(string.Join(' ', _replicas.Where(r => r.Service.RunsIngest).Select(GetName)))}",
            $"      PROCESSORS_HOSTS: {Quote(string.Join(' ', _replicas.Where(r => r.Service.RunsProcessors).Select(GetName)))}"
        );
        return _text.ToString();
    }

    void Check()
    {
        Rendering.RejectHostAll(deployment, "Compose", problems);
        ConsistencyChecks.CheckReplication(deployment, problems);
        HashSet<string> names = [.. Server.Ports.Keys, .. SetupServices.Values, .. OtherServices];
        foreach (var replica in _replicas.OrderByDescending(r => IsMain(r.Service)).Where(r => !names.Add(GetName(r))))
            problems.AddUnsupported(
                replica.Service.Lines.Start,
                $"Compose already has a service {GetName(replica)}. Rename {replica.Service.Name}."
            );
        foreach (var server in deployment.Servers)
            if (server is { IsExternal: true, Address: null, Name: Server.Kafka or Server.Influx })
                problems.AddUnsupported(
                    server.Lines.Start,
                    $"The external server {server.Name} has no address. Add address."
                );
            else if (server is { IsExternal: false, PoolSize: not (null or Server.DefaultPoolSize) })
                problems.AddUnsupported(
                    server.Lines["pool"],
                    $"With Compose's own PostgreSQL, the pool size is {Server.DefaultPoolSize}. Remove pool."
                );
            else if (PortPlan.GetLoopbackPorts(server).Any())
                problems.AddUnsupported(
                    server.Lines["address"],
                    "In a container, a loopback address is the container itself. Use the machine's name, or remove address to use Compose's own server."
                );
    }

    void WriteHost(Replica replica)
    {
        var (service, name) = (replica.Service, GetName(replica));
        var host = service.RunsIngest ? Ingest : Processors;
        Write($"  {name}:");
        if (name != host)
            Write($"    extends: {{ file: compose.yaml, service: {host} }}");
        // Only one service may build the image.
        if (name != host && host == Processors)
            Write("    build: !reset null", "    pull_policy: never");
        var port =
            name == host && service.Port is null
                ? $"${{{host.ToUpperInvariant()}_PORT:-{replica.Port}}}"
                : $"{replica.Port}";
        Write("    ports: !override", $"      - \"127.0.0.1:{port}:8080\"");
        if (replica == _replicas.FirstOrDefault(r => r.Service.RunsEngine))
            Write($"      - \"127.0.0.1:${{GRPC_PORT:-{PortPlan.GrpcPort}}}:{PortPlan.GrpcPort}\"");
        WriteLimits(service.Resources);
        WriteEnvironment(service);
        WriteStartOrder(service, name);
    }

    void WriteEnvironment(Service service)
    {
        var engines = _replicas.Where(r => r.Service.RunsEngine).Select(r => $"http://{GetName(r)}:8080").ToList();
        var variables = new OrderedDictionary<string, string>
        {
            { "DIRECT_HOSTS", Quote(string.Join(',', _replicas.Select(GetName).Prepend(NoProxyHosts))) },
        };
        if (service.RunsIngest && engines.Count == 0)
            variables["Pipeline__Analysis__Engines__0"] = "!reset null";
        if (deployment.Find(Server.Influx) is null)
            variables["Pipeline__Influx__Url"] = "!reset null";
        foreach (var (server, setting, variable) in Rendering.ServerSecrets.Where(s => !IsBundled(s.Server)))
        {
            if (server == Server.RabbitMq && service.RunsIngest)
                continue;
            variables[$"{setting}_FILE"] = "!reset null";
            if (deployment.Find(server) is not null && service.Settings.All(s => s.VariableName != $"{setting}_FILE"))
                variables[setting] = $"\"${{{variable}?Set it in compose/.env}}\"";
        }
        foreach (var (variable, value) in Rendering.BuildEnvironment(deployment, service, engines))
            variables[variable] = Quote(value);
        Write(["    environment:", .. variables.Select(v => $"      {v.Key}: {v.Value}")]);
    }

    /// <summary>Ingest starts after the processors, which migrate the schema and create the topics.</summary>
    void WriteStartOrder(Service service, string name)
    {
        const string Healthy = "{ condition: service_healthy }",
            Completed = "{ condition: service_completed_successfully }";
        Write("    depends_on: !override", $"      secrets: {Completed}");
        foreach (var server in deployment.GetDependencies(service).Where(s => !s.IsExternal))
            Write($"      {server.Name}: {Healthy}");
        if (name == Processors && IsBundled(Server.Postgres))
            Write($"      {SetupServices[Server.Postgres]}: {Completed}");
        foreach (var processor in _replicas.Where(r => r.Service.RunsProcessors).Select(GetName))
            if (service.RunsIngest || (processor == Processors && name != Processors))
                Write($"      {processor}: {Healthy}");
    }

    void WriteServer(string name)
    {
        if (deployment.Find(name) is not { IsExternal: false } server)
        {
            Write($"  {name}:", Disabled);
            if (SetupServices.TryGetValue(name, out var setupService))
                Write($"  {setupService}:", Disabled);
            return;
        }
        if (server is { Connections: null, Resources: { Cpu: null, Memory: null } })
            return;
        Write($"  {name}:");
        WriteLimits(server.Resources);
        // Compose can't append arguments, so repeat the whole command from compose.yaml.
        if (server.Connections is { } connections)
            Write(
                "    command: >-",
                $"      postgres -c max_connections={connections} -c shared_buffers=${{POSTGRES_SHARED_BUFFERS:-256MB}}",
                "      -c min_wal_size=1GB -c max_wal_size=4GB -c fsync=on -c synchronous_commit=on -c timezone=UTC"
            );
    }

    void WriteLimits(Resources resources)
    {
        if (resources.Cpu is { } cores)
            Write($"    cpus: {cores:0.##}");
        if (resources.Memory is { } memory)
            Write($"    mem_limit: {memory}m");
    }

    bool IsBundled(string server) => deployment.Find(server) is { IsExternal: false };

    bool IsMain(Service service) => service == deployment.MainProcessors || service == deployment.MainIngest;

    string GetName(Replica replica)
    {
        var name =
            !IsMain(replica.Service) ? replica.Service.Name
            : replica.Service.RunsIngest ? Ingest
            : Processors;
        return replica.Number == 1 ? name : $"{name}-{replica.Number}";
    }

    void Write(params string[] lines) => _text.AppendJoin('\n', lines).Append('\n');

    static string Quote(string text) => Rendering.Quote(text.Replace("$", "$$", StringComparison.Ordinal));
}
