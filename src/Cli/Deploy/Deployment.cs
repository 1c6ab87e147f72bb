using Pipeline.Processors;

namespace Pipeline.Cli.Deploy;

/// <summary>The content of a <c>pipeline.yaml</c> (docs/install/deployment-file.md).</summary>
/// <param name="Capacity">The total cores and memory of the machine or cluster.</param>
sealed record Deployment(
    IReadOnlyList<Service> Services,
    IReadOnlyList<Server> Servers,
    Resources Capacity,
    bool IsCluster,
    Lines Lines
)
{
    public Server? Find(string server) => Servers.FirstOrDefault(s => s.Name == server);

    /// <summary>The service that becomes <c>ingest</c> in Compose and in the chart.</summary>
    public Service? MainIngest =>
        Services.Where(s => s.Host == HostKind.Ingest).OrderByDescending(s => s.Name == "ingest").FirstOrDefault();

    /// <summary>The service that becomes <c>processors</c> in Compose and in the chart.</summary>
    public Service? MainProcessors =>
        Services
            .Where(s => s.Host == HostKind.Processors)
            .OrderByDescending(s => s.Name == "processors")
            .ThenByDescending(s => s.Roles.Contains(Roles.EventsPostgres))
            .FirstOrDefault();

    public int Partitions => Find(Server.Kafka)?.Partitions ?? Server.DefaultPartitions;

    /// <summary>Returns the servers that must start before the service.</summary>
    public IEnumerable<Server> GetDependencies(Service service) =>
        Servers.Where(s => service.DependsOn?.Contains(s.Name) ?? service.Uses(s.Name));
}

enum HostKind
{
    Ingest,
    Processors,
    All,
}

/// <param name="Settings">The service's own settings, plus the shared settings that it doesn't override.</param>
sealed record Service(
    string Name,
    HostKind Host,
    IReadOnlyList<string> Roles,
    int Replicas,
    int? Port,
    Resources Resources,
    IReadOnlyList<string>? DependsOn,
    IReadOnlyList<Setting> Settings,
    Lines Lines
)
{
    public bool RunsIngest => Host != HostKind.Processors;

    public bool RunsProcessors => Host != HostKind.Ingest;

    public bool RunsEngine => Roles.Contains(Processors.Roles.Analysis) || Roles.Contains(Processors.Roles.Engine);

    public Setting? Find(string setting) => Settings.FirstOrDefault(s => s.HasName(setting));

    public bool Uses(string server) =>
        server is Server.Postgres or Server.Kafka || Roles.Any(role => Server.GetOptionalServer(role) == server);
}

/// <param name="IsExternal">Whether the server runs outside this deployment.</param>
/// <param name="Secret">The name of a Kubernetes Secret.</param>
sealed record Server(string Name, string? Address, string? Secret, bool IsExternal, Resources Resources, Lines Lines)
{
    public const string Postgres = "postgres",
        Kafka = "kafka",
        RabbitMq = "rabbitmq",
        Influx = "influx";

    public const int DefaultPartitions = 12,
        DefaultConnections = 100,
        DefaultPoolSize = 20;

    public static readonly Dictionary<string, int> Ports = new()
    {
        [Postgres] = 5432,
        [Kafka] = 9092,
        [RabbitMq] = 5672,
        [Influx] = 8086,
    };

    public int? Partitions { get; init; }

    public int? Connections { get; init; }

    public int? PoolSize { get; init; }

    /// <summary>Returns the optional server that a role can use, or null if there is none.</summary>
    public static string? GetOptionalServer(string role) =>
        role switch
        {
            Roles.EventsInflux => Influx,
            Roles.Failures or Roles.Analysis => RabbitMq,
            _ => null,
        };
}

/// <param name="Memory">In MiB.</param>
sealed record Resources(decimal? Cpu, long? Memory, Lines Lines)
{
    public static string Format(long memory) => memory % 1024 == 0 ? $"{memory / 1024}Gi" : $"{memory}Mi";
}

/// <param name="Name">The colon-separated name, as in docs/reference/settings.md.</param>
sealed record Setting(string Name, string Value, int Line, bool IsShared)
{
    public string VariableName => Name.Replace(":", "__", StringComparison.Ordinal);

    public bool HasName(string name) => Name.Equals(name, StringComparison.OrdinalIgnoreCase);

    public bool IsInSection(string section) =>
        HasName(section) || Name.StartsWith($"{section}:", StringComparison.OrdinalIgnoreCase);
}

/// <summary>The line numbers of a mapping and its fields. A missing field gets the mapping's line.</summary>
sealed record Lines(int Start, IReadOnlyDictionary<string, int> Fields)
{
    public int this[string field] => Fields.GetValueOrDefault(field, Start);
}
