using System.Text.RegularExpressions;

namespace Pipeline.Deploy.Tests.Descriptions;

/// <summary>systemd loads the real units with the rendered drop-ins, and prints what it understood.</summary>
[Slow]
public sealed class SystemdDropInTests : IDisposable
{
    readonly Workspace _work = new();

    [Fact]
    public async Task The_team_example_has_a_unit_for_each_replica()
    {
        Assert.Equal(
            [
                "pipeline-ingest@8080",
                "pipeline-ingest@8081",
                "pipeline-processors@8090",
                "pipeline-processors@8091",
                "pipeline-processors@8100",
                "pipeline-processors@8101",
            ],
            await RenderAsync(
                Workspace
                    .Example("team")
                    .Replace("roles: [analysis]", "roles: [analysis]\n    replicas: 2")
                    .Replace("16Gi", "20Gi")
            )
        );
        var (ingestUnit, ingest) = await LoadAsync("pipeline-ingest@8081");
        Assert.Contains("MemoryMax: 1073741824", ingestUnit);
        Assert.Contains("After: pipeline-processors@8091.service", ingestUnit);
        Assert.Equal(
            ("http://127.0.0.1:8100", "http://127.0.0.1:8101"),
            (ingest["Pipeline__Analysis__Engines__0"], ingest["Pipeline__Analysis__Engines__1"])
        );
        Assert.Equal("https://label.example", ingest["Pipeline__Ingest__AllowedOrigins__0"]);
        Assert.Equal("http://127.0.0.1:8086", ingest["Pipeline__Influx__Url"]);

        var (analysisUnit, analysis) = await LoadAsync("pipeline-processors@8101");
        Assert.Contains("MemoryMax: 3221225472", analysisUnit);
        Assert.Contains("CPUQuotaPerSecSec: 2s", analysisUnit);
        Assert.Contains("After: rabbitmq-server.service", analysisUnit);
        Assert.Equal("analysis", analysis["Pipeline__Processors__Roles"]);
        Assert.Equal("127.0.0.1:50052", analysis["Pipeline__Analysis__GrpcAddress"]);
        Assert.Equal("400d", analysis["Pipeline__Retention__Rows"]);
        await _work.ValidateAsync("ingest", ingest);
        await _work.ValidateAsync("process", analysis);
    }

    [Fact]
    public async Task The_one_machine_example_keeps_special_characters()
    {
        Assert.Equal(
            ["pipeline-ingest@8080", "pipeline-processors@8081"],
            await RenderAsync(Workspace.Example("one-machine") + Workspace.AwkwardSettings)
        );
        var (_, processors) = await LoadAsync("pipeline-processors@8081");
        Assert.Equal(Workspace.AwkwardText, processors["NOTE"]);
        Assert.Equal("1", processors["Pipeline__Analysis__PythonWorkersMax"]);
        Assert.DoesNotContain("Pipeline__Influx__Url", processors.Keys);
        await _work.ValidateAsync("process", processors);
    }

    [Fact]
    public async Task Both_hosts_can_share_one_unit()
    {
        Assert.Equal(
            ["pipeline"],
            await RenderAsync(
                """
                services:
                  all: { port: 9000, resources: { cpu: 250m }, settings: { Pipeline:Analysis:PythonWorkersMax: 4 } }
                servers: { postgres: , kafka: { address: "kafka.example:9092" } }
                """
            )
        );
        var (unit, variables) = await LoadAsync("pipeline");
        Assert.Contains("CPUQuotaPerSecSec: 250ms", unit);
        Assert.Contains($"MemoryMax: {(1024 + 4 * 1152L) << 20}", unit);
        Assert.Equal(("9000", "9001"), (variables["INGEST_PORT"], variables["PROCESSORS_PORT"]));
        Assert.Equal("http://127.0.0.1:9001", variables["Pipeline__Analysis__Engines__0"]);
        Assert.Equal("kafka.example:9092", variables["Pipeline__Kafka__BootstrapServers"]);
        await _work.ValidateAsync("all", variables);
    }

    /// <returns>The names of the units that have a drop-in.</returns>
    async Task<List<string>> RenderAsync(string yaml)
    {
        (await _work.DeployAsync(yaml, "render", "systemd", "--output", "units")).Succeeded();
        // systemd-analyze rejects a unit whose program is not installed.
        foreach (var unit in Directory.GetFiles(Path.Combine(Repository.Root, "deploy", "systemd"), "*.service"))
            File.WriteAllText(
                _work[$"units/{Path.GetFileName(unit)}"],
                Regex.Replace(File.ReadAllText(unit), @"/opt/pipeline/\S+", "/bin/true")
            );
        return
        [
            .. Directory
                .GetDirectories(_work["units"])
                .Select(d => Path.GetFileName(d)[..^".service.d".Length])
                .Order(),
        ];
    }

    async Task<(string Dump, Dictionary<string, string> Variables)> LoadAsync(string unit)
    {
        string[] arguments = ["verify", "--man=no", $"{unit}.service"];
        var environment = new Dictionary<string, string>
        {
            ["SYSTEMD_UNIT_PATH"] = $"{_work["units"]}:",
            ["SYSTEMD_LOG_LEVEL"] = "debug",
        };
        var result = await _work.RunAsync(DeployTools.SystemdAnalyze, arguments, environment);
        var dump = result.Succeeded();
        // A line that systemd ignores is only a warning, which starts with the file's name and the line.
        Assert.DoesNotMatch(@"50-pipeline-yaml\.conf:\d", result.Error);
        var variables = new Dictionary<string, string>
        {
            ["Pipeline__Postgres__ConnectionString_FILE"] = "a credential",
        };
        foreach (Match variable in Regex.Matches(dump, @"(?s)\tEnvironment: (\w+)=(.*?)\n(?=\t)"))
            variables[variable.Groups[1].Value] = variable.Groups[2].Value;
        return (dump, variables);
    }

    public void Dispose() => _work.Dispose();
}
