namespace Pipeline.Cli.Deploy.Checks;

/// <summary>One replica of a service on a machine.</summary>
/// <param name="Number">Starts at 1.</param>
sealed record Replica(Service Service, int Number, int Port)
{
    /// <summary>The processors' port. With <c>pipeline all</c>, it follows Ingest's port.</summary>
    public int ProcessorsPort => Service.Host == HostKind.All ? Port + 1 : Port;
}

/// <summary>Assigns the ports of one machine. The replicas of a service get consecutive ports.</summary>
sealed class PortPlan
{
    public const int GrpcPort = 50051;

    const int FirstPort = 8080;
    const string Grpc = "gRPC";

    readonly Dictionary<int, string> _owners;
    readonly List<Replica> _replicas = [];

    /// <param name="reserved">The ports that the target itself uses, with their owners.</param>
    public PortPlan(Deployment deployment, IReadOnlyDictionary<int, string> reserved, Problems problems)
    {
        _owners = new(reserved);
        foreach (var server in deployment.Servers)
        foreach (var port in server.IsExternal ? GetLoopbackPorts(server) : [Server.Ports[server.Name]])
            _owners[port] = $"the server {server.Name}";
        if (deployment.Services.Any(s => s.RunsEngine))
            _owners[GrpcPort] = Grpc;
        List<(Service, string)> conflicts = [];
        foreach (var service in deployment.Services.Where(s => s.Port is not null))
            if (FindConflict(service, service.Port!.Value) is { } conflict)
                conflicts.Add((service, conflict));
            else
                Reserve(service, service.Port.Value);
        foreach (var service in deployment.Services.Where(s => s.Port is null).OrderByDescending(s => s.RunsIngest))
            Reserve(service, FindFreePort(service));
        foreach (var (service, conflict) in conflicts)
        {
            var (count, free) = (CountPorts(service), FindFreePort(service));
            var ports =
                count == 1 ? $"port {service.Port}" : $"{count} ports, {service.Port} to {service.Port + count - 1}";
            problems.Add(
                service.Lines["port"],
                "port",
                $"{service.Name} needs {ports}, but {conflict}. Set port: {free}."
            );
            Reserve(service, free);
        }
    }

    public IReadOnlyList<Replica> Replicas => _replicas;

    /// <summary>Reserves the given port or, if it is taken, the next free port.</summary>
    public int ReserveGrpcPort(int port)
    {
        while (port < ushort.MaxValue && _owners.GetValueOrDefault(port, Grpc) != Grpc)
            port++;
        _owners[port] = "an engine";
        return port;
    }

    /// <summary>Returns the ports in a server's address that are on this machine.</summary>
    public static IEnumerable<int> GetLoopbackPorts(Server server) =>
        from address in server.Address?.Split(',', StringSplitOptions.TrimEntries) ?? []
        let url = Uri.TryCreate(
            server.Name == Server.Kafka ? $"tcp://{address}" : address,
            UriKind.Absolute,
            out var parsed
        )
            ? parsed
            : null
        where url is { IsLoopback: true }
        select url.Port;

    static int CountPorts(Service service) => service.Replicas * (service.Host == HostKind.All ? 2 : 1);

    string? FindConflict(Service service, int first) =>
        first + CountPorts(service) - 1 > ushort.MaxValue
            ? $"the last port is {ushort.MaxValue}"
            : Enumerable
                .Range(first, CountPorts(service))
                .Where(_owners.ContainsKey)
                .Select(p => $"{p} is used by {_owners[p]}")
                .FirstOrDefault();

    int FindFreePort(Service service) =>
        Enumerable.Range(FirstPort, ushort.MaxValue).First(port => FindConflict(service, port) is null);

    void Reserve(Service service, int first)
    {
        foreach (var port in Enumerable.Range(first, CountPorts(service)))
            _owners[port] = $"{service.Name} (line {service.Lines["port"]})";
        var step = CountPorts(service) / service.Replicas;
        _replicas.AddRange(
            Enumerable.Range(0, service.Replicas).Select(i => new Replica(service, i + 1, first + i * step))
        );
    }
}
