using YamlDotNet.RepresentationModel;

namespace Pipeline.Deploy.Tests.Descriptions;

/// <summary>Helm renders the real chart with the rendered values.</summary>
[Slow]
public sealed class HelmValuesTests : IDisposable
{
    readonly Workspace _work = new();

    [Fact]
    public async Task The_cluster_example_becomes_Deployments()
    {
        var objects = await TemplateAsync(Workspace.Example("cluster"));
        Assert.Equal(
            ["analysis 2 4000m 6Gi", "ingest 3 2000m 1Gi", "points 2 1000m 512Mi", "processors 4 2000m 1Gi"],
            from name in objects.Keys.Order()
            where name.StartsWith("Deployment ")
            let resources = Container(objects[name])["resources"]
            select $"{name["Deployment ".Length..]} {objects[name]["spec"]["replicas"]} {resources["requests"]["cpu"]} {resources["limits"]["memory"]}"
        );
        var (ingest, points, analysis) = (
            Variables(objects["Deployment ingest"]),
            Variables(objects["Deployment points"]),
            Variables(objects["Deployment analysis"])
        );
        Assert.Equal("Keys", ingest["Pipeline__Auth__Mode"]);
        Assert.Equal("pipeline-engines", new Uri(ingest["ENGINES_DNS_URL"]).Host);
        Assert.Equal("https://influx.example:8086", ingest["Pipeline__Influx__Url"]);
        Assert.Equal(
            "kafka-1.example:9092,kafka-2.example:9092,kafka-3.example:9092",
            points["Pipeline__Kafka__BootstrapServers"]
        );
        Assert.Equal(
            ("events-influx", "24", "3"),
            (
                points["Pipeline__Processors__Roles"],
                points["Pipeline__Kafka__Partitions"],
                points["Pipeline__Kafka__ReplicationFactor"]
            )
        );
        Assert.Equal(
            ("analysis", "4"),
            (analysis["Pipeline__Processors__Roles"], analysis["Pipeline__Analysis__PythonWorkersMax"])
        );
        Assert.Contains("Pipeline__RabbitMq__Uri_FILE", analysis.Keys);
        await _work.ValidateAsync("ingest", ingest);
        await _work.ValidateAsync("process", points);
        await _work.ValidateAsync("process", analysis);
    }

    [Fact]
    public async Task The_one_machine_example_needs_only_the_address_of_Kafka()
    {
        var yaml = Workspace
            .Example("one-machine")
            .Replace("partitions: 12", "address: kafka.example:9092")
            .Replace("port: 8080", "port: 80")
            .Replace("connections: 100", "secret: database");
        var objects = await TemplateAsync(yaml + Workspace.AwkwardSettings);
        Assert.Equal(
            ["Deployment ingest", "Deployment processors"],
            objects.Keys.Where(k => k.StartsWith("Deployment ")).Order()
        );
        Assert.Equal("80", $"{objects["Service ingest"]["spec"]["ports"][0]["port"]}");
        Assert.Contains(objects["Deployment ingest"]["spec"]["template"]["spec"]["volumes"].AllNodes, n =>
            n is YamlScalarNode { Value: "database" }
        );
        var processors = Variables(objects["Deployment processors"]);
        Assert.Equal(Workspace.AwkwardText, processors["NOTE"]);
        Assert.Equal(
            "events-postgres,events-influx,failures,analysis,results-postgres,schedules",
            processors["Pipeline__Processors__Roles"]
        );
        Assert.DoesNotContain(processors.Keys, name => name.Contains("Influx") || name.Contains("RabbitMq"));
        await _work.ValidateAsync("process", processors);
    }

    /// <returns>The objects by their kind and name, without the release's prefix.</returns>
    async Task<Dictionary<string, YamlNode>> TemplateAsync(string yaml)
    {
        (await _work.DeployAsync(yaml, "render", "helm", "--output", "values.yaml")).Succeeded();
        var chart = Path.Combine(Repository.Root, "deploy", "helm", "pipeline");
        var manifests = new YamlStream();
        manifests.Load(
            new StringReader(
                (
                    await _work.RunAsync(DeployTools.Helm, ["template", "pipeline", chart, "-f", "values.yaml"])
                ).Succeeded()
            )
        );
        return manifests
            .Select(d => d.RootNode)
            .OfType<YamlMappingNode>()
            .ToDictionary(o => $"{o["kind"]} {o["metadata"]["name"]}".Replace(" pipeline-", " "), YamlNode (o) => o);
    }

    static YamlNode Container(YamlNode deployment) => deployment["spec"]["template"]["spec"]["containers"][0];

    /// <summary>Kubernetes reads two dollar signs as one.</summary>
    static Dictionary<string, string> Variables(YamlNode deployment) =>
        ((YamlSequenceNode)Container(deployment)["env"]).ToDictionary(
            v => $"{v["name"]}",
            v => $"{v["value"]}".Replace("$$", "$")
        );

    public void Dispose() => _work.Dispose();
}
