using System.Text.RegularExpressions;
using Pipeline.Hosting.Yaml;
using Pipeline.Processors;

namespace Pipeline.Cli.Deploy.Reading;

/// <summary>Turns the YAML tree into a <see cref="Deployment"/>, and fills in the defaults.</summary>
sealed partial class DeploymentReader(Problems problems)
{
    const int MaxServices = 50,
        MaxReplicas = 250;

    static readonly string[] ServiceFields =
    [
        "host",
        "roles",
        "replicas",
        "port",
        "resources",
        "depends_on",
        "settings",
    ];

    static readonly Dictionary<string, string[]> ServerFields = new()
    {
        [Server.Postgres] = ["connections", "pool"],
        [Server.Kafka] = ["address", "partitions"],
        [Server.RabbitMq] = [],
        [Server.Influx] = ["address"],
    };

    /// <returns>Null if the <c>services</c> mapping is missing or invalid.</returns>
    public Deployment? Read(Node root)
    {
        // Ignore x- fields. As in Compose, they only hold YAML anchors.
        if (root.Fields is { } all)
            root = root with { Fields = new(all.Where(f => !f.Key.StartsWith("x-", StringComparison.Ordinal))) };
        var file = new Fields("The file", root, ["services", "servers", "settings", "machine", "cluster"], problems);
        var servers = new Fields("servers", file["servers"], Server.Ports.Keys, problems, "server");
        var shared = SettingsReader.Read(file["settings"], isShared: true, problems);
        if (file.Has("machine") && file.Has("cluster"))
            problems.Add(file.Lines["cluster"], "duplicate", "machine and cluster are both given. Remove one of them.");
        if (file["services"].Fields is not { Count: > 0 and <= MaxServices } services)
        {
            problems.Add(
                file.Lines["services"],
                "invalid_value",
                $"The file needs 1 to {MaxServices} services by name. Write, for example, services: {{ ingest: {{}}, processors: {{}} }}."
            );
            return null;
        }
        return new Deployment(
            [.. services.Select(s => ReadService(s.Key, s.Value, shared))],
            [.. Server.Ports.Keys.Where(servers.Has).Select(name => ReadServer(name, servers[name]))],
            file.ReadResources(file.Has("cluster") ? "cluster" : "machine"),
            file.Has("cluster"),
            file.Lines
        );
    }

    Service ReadService(string name, Node node, List<Setting> shared)
    {
        if (!ServiceName().IsMatch(name))
            problems.Add(
                node.Line,
                "invalid_value",
                $"{Problems.Quote(name)} is not a valid service name. Use up to 20 lowercase letters, digits and hyphens, starting with a letter."
            );
        var fields = new Fields(name, node, ServiceFields, problems);
        var hostName = fields.ReadText("host", "ingest, processors or all", _ => true) is { } text
            ? problems.ResolveName(fields.Lines["host"], "host", text, ["ingest", "processors", "all"])
            : null;
        var host = (hostName ?? name) switch
        {
            "ingest" => HostKind.Ingest,
            "all" => HostKind.All,
            _ => HostKind.Processors,
        };
        if (!fields.Has("host") && !fields.Has("roles") && name is not ("ingest" or "processors" or "all"))
            problems.Add(
                node.Line,
                "invalid_value",
                $"It is unclear what {Problems.Quote(name)} runs. Add roles, or host: ingest, processors or all."
            );
        if (host == HostKind.Ingest && fields.Has("roles"))
            problems.Add(
                fields.Lines["roles"],
                "invalid_value",
                "Ingest has no roles. Move them to a processors service."
            );
        var own = SettingsReader.Read(fields["settings"], isShared: false, problems);
        return new Service(
            name,
            host,
            host == HostKind.Ingest
                ? []
                : fields.ReadNames("roles", "role", Roles.All) ?? [.. Roles.All.Except([Roles.Engine])],
            fields.ReadNumber("replicas", MaxReplicas) ?? 1,
            fields.ReadNumber("port", ushort.MaxValue),
            fields.ReadResources("resources"),
            fields.ReadNames("depends_on", "server", Server.Ports.Keys),
            [.. shared.ExceptBy(own.Select(s => s.Name), s => s.Name, StringComparer.OrdinalIgnoreCase), .. own],
            fields.Lines
        );
    }

    Server ReadServer(string name, Node node)
    {
        var fields = new Fields(name, node, [.. ServerFields[name], "external", "secret", "resources"], problems);
        var address = ReadAddress(name, fields);
        var secret = fields["secret"].Text;
        if (fields.Has("secret") && !SecretName().IsMatch(secret ?? ""))
            problems.Add(
                fields.Lines["secret"],
                "secret",
                "secret is not a valid name. Write the name of a Kubernetes Secret, such as pipeline, and not its content."
            );
        var external = fields.ReadText("external", "true or false", t => bool.TryParse(t, out _));
        var isExternal = external is null ? (address ?? secret) is not null : bool.Parse(external);
        if (!isExternal && (address ?? secret) is not null)
            problems.Add(
                fields.Lines["external"],
                "invalid_value",
                "A server with an address or a secret is external. Remove external."
            );
        return new Server(name, address, secret, isExternal, fields.ReadResources("resources"), fields.Lines)
        {
            Partitions = fields.ReadNumber("partitions", 1000),
            Connections = fields.ReadNumber("connections", 262_143),
            PoolSize = fields.ReadNumber("pool", 1000),
        };
    }

    string? ReadAddress(string server, Fields fields)
    {
        if (fields["address"].Text is { } address && (address.Contains('@') || address.Contains('?')))
        {
            problems.AddSecretError(fields.Lines["address"], "address");
            return null;
        }
        return server == Server.Kafka
            ? fields.ReadText("address", "host:port pairs with commas, such as kafka.example:9092", Brokers().IsMatch)
            : fields.ReadText("address", "a URL such as https://influx.example:8086", t =>
                Uri.TryCreate(t, UriKind.Absolute, out var url) && url.Scheme is "http" or "https"
            );
    }

    [GeneratedRegex(@"^[a-z]([a-z0-9-]{0,18}[a-z0-9])?\z")]
    private static partial Regex ServiceName();

    [GeneratedRegex(@"^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?\z")]
    private static partial Regex SecretName();

    [GeneratedRegex(@"^(?:(?:[\w.-]+|\[[0-9a-fA-F:]+\]):[0-9]{1,5}(?:, ?(?!\z)|\z))+\z")]
    private static partial Regex Brokers();
}
