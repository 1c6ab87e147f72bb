using System.Text.Json.Nodes;

namespace Pipeline.Deploy.Tests.Descriptions;

/// <summary>Compose itself merges the rendered override with compose/compose.yaml.</summary>
[Slow]
public sealed class ComposeOverrideTests : IDisposable
{
    readonly Workspace _work = new();

    [Fact]
    public async Task The_team_example_has_a_service_for_each_replica()
    {
        var services = await MergeAsync(Workspace.Example("team"));
        string[] hosts = ["ingest", "ingest-2", "processors", "processors-2", "analysis"];
        Assert.Equal(
            ["8080:8080", "8081:8080", "8090:8080", "8091:8080", "8100:8080 50051:50051"],
            hosts.Select(h => Ports(services[h]!))
        );
        Assert.Equal(["2 1024", "2 1024", "2 1024", "2 1024", "2 3072"], hosts.Select(h => Limits(services[h]!)));
        Assert.Equal(["processors"], services.Where(s => s.Value!["build"] is not null).Select(s => s.Key));
        foreach (var field in (string[])["image", "volumes", "read_only", "restart", "command"])
            Assert.Equal(services["processors"]![field]!.ToJsonString(), services["analysis"]![field]!.ToJsonString());
        Assert.Equal(
            "analysis influx kafka postgres processors processors-2 secrets",
            DependsOn(services["ingest-2"]!)
        );
        Assert.Equal("kafka postgres processors rabbitmq secrets", DependsOn(services["analysis"]!));
        Assert.Equal("grafana-role influx kafka postgres rabbitmq secrets", DependsOn(services["processors"]!));

        var (ingest, processors, analysis) = (
            Variables(services["ingest-2"]!),
            Variables(services["processors-2"]!),
            Variables(services["analysis"]!)
        );
        Assert.Equal("analysis:8080", new Uri(ingest["Pipeline__Analysis__Engines__0"]).Authority);
        Assert.Empty(hosts.Except(ingest["DIRECT_HOSTS"].Split(',')));
        Assert.Equal("https://label.example", ingest["Pipeline__Ingest__AllowedOrigins__0"]);
        Assert.Equal(
            "events-postgres,events-influx,failures,results-postgres,schedules",
            processors["Pipeline__Processors__Roles"]
        );
        Assert.Equal("400d", processors["Pipeline__Retention__Rows"]);
        Assert.Equal("analysis", analysis["Pipeline__Processors__Roles"]);
        Assert.Equal("2", analysis["Pipeline__Analysis__PythonWorkersMax"]);
        await _work.ValidateAsync("ingest", ingest);
        await _work.ValidateAsync("process", processors);
        await _work.ValidateAsync("process", analysis);

        var unchanged = await ConfigAsync([]);
        Assert.Equal(
            unchanged["postgres"]!["command"]!.ToJsonString().Replace("max_connections=200", "max_connections=250"),
            services["postgres"]!["command"]!.ToJsonString()
        );
        Assert.Empty(
            Variables(unchanged["ingest"]!)["DIRECT_HOSTS"].Split(',').Except(ingest["DIRECT_HOSTS"].Split(','))
        );
        Assert.Equal(" 4096", Limits(services["postgres"]!));
        var targets = await PrometheusConfigAsync(Variables(services["prometheus"]!));
        Assert.Contains("""targets: ["ingest:8080", "ingest-2:8080"]""", targets);
        Assert.Contains("""targets: ["processors:8080", "processors-2:8080", "analysis:8080"]""", targets);
    }

    [Fact]
    public async Task The_one_machine_example_runs_without_RabbitMQ_and_InfluxDB()
    {
        var services = await MergeAsync(Workspace.Example("one-machine") + Workspace.AwkwardSettings);
        Assert.Equal(
            ["grafana-token", "influx", "rabbitmq", "rabbitmq-upgrade"],
            (await ConfigAsync([])).Select(s => s.Key).Except(services.Select(s => s.Key)).Order()
        );
        foreach (var (service, host) in ((string, string)[])[("ingest", "ingest"), ("processors", "process")])
        {
            var variables = Variables(services[service]!);
            Assert.DoesNotContain(variables.Keys, name => name.Contains("Influx") || name.Contains("RabbitMq"));
            Assert.Equal(Workspace.AwkwardText, variables["NOTE"]);
            await _work.ValidateAsync(host, variables);
        }
    }

    [Fact]
    public async Task External_servers_replace_the_bundled_ones_for_every_replica()
    {
        File.WriteAllText(
            _work["test.env"],
            "POSTGRES_URL=postgres://db.example/p\nRABBITMQ_URL=amqp://mq.example\nINGEST_PORT=9000\n"
        );
        var services = await MergeAsync(
            """
            services:
              api: { host: ingest, replicas: 2 }
              store: { roles: [events-postgres, failures], replicas: 2 }
            servers:
              postgres: { external: true, connections: 200 }
              kafka: { address: "kafka.example:9092", partitions: 6 }
              rabbitmq: { external: true }
            """
        );
        Assert.DoesNotContain(services, s =>
            s.Key is "postgres" or "kafka" or "rabbitmq" or "influx" or "grafana-role"
        );
        Assert.Equal(
            ["9000:8080", "8081:8080", "8082:8080", "8083:8080"],
            ((string[])["ingest", "ingest-2", "processors", "processors-2"]).Select(h => Ports(services[h]!))
        );
        var (ingest, processors) = (Variables(services["ingest-2"]!), Variables(services["processors-2"]!));
        Assert.DoesNotContain(ingest.Keys.Concat(processors.Keys), name =>
            name.EndsWith("_FILE") || name.Contains("Engines") || name.Contains("Influx")
        );
        Assert.Equal("postgres://db.example/p", ingest["Pipeline__Postgres__ConnectionString"]);
        Assert.Equal("kafka.example:9092", ingest["Pipeline__Kafka__BootstrapServers"]);
        Assert.Equal("amqp://mq.example", processors["Pipeline__RabbitMq__Uri"]);
        Assert.Equal("6", processors["Pipeline__Kafka__Partitions"]);
        await _work.ValidateAsync("ingest", ingest);
        await _work.ValidateAsync("process", processors);
    }

    [Fact]
    public async Task Every_service_that_keeps_running_rotates_its_log()
    {
        var services = await MergeAsync(Workspace.Example("team"));
        var lasting = services.Where(s => s.Value!["restart"] is not null).ToList();
        Assert.NotEmpty(lasting);
        Assert.All(lasting, service =>
        {
            var logging = service.Value!["logging"];
            Assert.Equal("json-file", $"{logging?["driver"]}");
            Assert.Equal(["max-file", "max-size"], logging!["options"]!.AsObject().Select(o => o.Key).Order());
        });
    }

    [Theory]
    [InlineData("GRAFANA_PORT=3001", "http://localhost:3001/")]
    [InlineData("GRAFANA_URL=https://example.com/grafana/", "https://example.com/grafana/")]
    public async Task Processors_send_alerts_with_links_unless_a_setting_turns_them_off(string variable, string grafana)
    {
        File.WriteAllText(_work["test.env"], variable);
        var services = await MergeAsync(
            """
            services:
              api: { host: ingest }
              store: { roles: [events-postgres, failures], replicas: 2 }
              quiet: { roles: [failures], settings: { "Pipeline:Advisor:AlertmanagerUrl": "" } }
            servers:
              postgres: { connections: 200 }
              rabbitmq: {}
              kafka: {}
            """
        );
        foreach (var name in (string[])["processors", "processors-2"])
        {
            var variables = Variables(services[name]!);
            Assert.Equal("alertmanager:9093", new Uri(variables["Pipeline__Advisor__AlertmanagerUrl"]).Authority);
            Assert.Equal(grafana, variables["Pipeline__Advisor__GrafanaUrl"]);
            Assert.DoesNotContain("Pipeline__Advisor__AlertOnUsers", variables.Keys);
        }
        Assert.Equal("", Variables(services["quiet"]!)["Pipeline__Advisor__AlertmanagerUrl"]);
    }

    async Task<JsonObject> MergeAsync(string yaml)
    {
        (await _work.DeployAsync(yaml, "render", "compose", "--output", "override.yaml")).Succeeded();
        return await ConfigAsync(["-f", "override.yaml"]);
    }

    async Task<JsonObject> ConfigAsync(string[] files)
    {
        File.AppendAllText(_work["test.env"], "");
        var compose = Path.Combine(Repository.Root, "compose", "compose.yaml");
        var result = await _work.RunAsync(
            DeployTools.Compose,
            ["--env-file", "test.env", "-f", compose, .. files, "config", "--format", "json"]
        );
        return JsonNode.Parse(result.Succeeded())!["services"]!.AsObject();
    }

    /// <summary>Runs Prometheus' start script in the workspace, up to the point where it starts the server.</summary>
    async Task<string> PrometheusConfigAsync(Dictionary<string, string> variables)
    {
        var source = Path.Combine(Repository.Root, "ops", "prometheus");
        var script = File.ReadAllText(Path.Combine(source, "start.sh")).Replace("/tmp/", "./").Split("exec prometheus")[
            0
        ];
        (await _work.RunAsync("sh", ["-c", script, Path.Combine(source, "start.sh")], variables)).Succeeded();
        return File.ReadAllText(_work["prometheus.yml"]);
    }

    /// <summary><c>config</c> prints a Compose file, in which a dollar sign is doubled.</summary>
    static Dictionary<string, string> Variables(JsonNode service) =>
        service["environment"]!.AsObject().ToDictionary(v => v.Key, v => $"{v.Value}".Replace("$$", "$"));

    static string Ports(JsonNode service)
    {
        Assert.All(service["ports"]!.AsArray(), p => Assert.Equal("127.0.0.1", $"{p!["host_ip"]}"));
        return string.Join(' ', service["ports"]!.AsArray().Select(p => $"{p!["published"]}:{p["target"]}"));
    }

    static string Limits(JsonNode service) => $"{service["cpus"]} {long.Parse($"{service["mem_limit"]}") >> 20}";

    static string DependsOn(JsonNode service) =>
        string.Join(' ', service["depends_on"]!.AsObject().Select(d => d.Key).Order());

    public void Dispose() => _work.Dispose();
}
