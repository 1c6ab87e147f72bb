using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Pipeline.Deploy.Tests.Packages;
using Pipeline.Support;

namespace Pipeline.Deploy.Tests.Kubernetes;

[Slow]
public sealed class ChartTests
{
    public static TheoryData<string> ValuesFiles => ["minimal", "everything", "restore"];

    [Theory]
    [MemberData(nameof(ValuesFiles))]
    public Task The_chart_passes_lint(string file) =>
        PassAsync($"'{DeployTools.Helm}' lint --strict '{Chart.Folder}' -f '{Chart.Folder}/ci/{file}-values.yaml'");

    [Theory]
    [MemberData(nameof(ValuesFiles))]
    public Task The_objects_match_the_schemas_of_Kubernetes(string file)
    {
        var check = $"{Repository.Toolbox}/deploy/deploy-check";
        // Without the toolbox, kubeconform downloads the schemas.
        var validate = File.Exists(check)
            ? $"'{check}' k8s"
            : "kubeconform -strict -summary -kubernetes-version 1.34.0";
        return PassAsync($"set -o pipefail; {Chart.Template(file)} | {validate} -skip ServiceMonitor,PrometheusRule -");
    }

    [Fact]
    public async Task Every_pod_is_restricted_and_reads_secrets_from_files()
    {
        var objects = await Chart.ObjectsAsync("everything", "restore: { file: a.dump }");
        var pods = objects.Values.Select(o => o.PodSpec()).OfType<JsonNode>().ToList();
        Assert.Equal(10, pods.Count);
        foreach (var pod in pods)
        {
            Assert.Equal("true", (string?)pod["securityContext"]!["runAsNonRoot"]);
            Assert.Equal("RuntimeDefault", (string?)pod["securityContext"]!["seccompProfile"]!["type"]);
            Assert.Equal("false", (string?)pod["automountServiceAccountToken"]);
            Assert.DoesNotMatch("secretKeyRef|hostPath|hostNetwork|hostPID|hostPort", pod.ToJsonString());
            foreach (var container in pod["containers"]!.AsArray().Concat(pod["initContainers"]?.AsArray() ?? []))
                Assert.Equal(
                    """{"allowPrivilegeEscalation":"false","readOnlyRootFilesystem":"true","capabilities":{"drop":["ALL"]}}""",
                    container!["securityContext"]!.ToJsonString()
                );
        }
    }

    [Theory]
    [InlineData("ingest: { replica: 3 }", "'replica' not allowed")]
    [InlineData("image: { tag: 1.10 }", "/image/tag")]
    [InlineData("processors: { roles: [events-postgress] }", "/processors/roles/0")]
    [InlineData("extraProcessors: { ingest: { roles: [failures] } }", "'ingest'")]
    [InlineData("kafka: { bootstrapServers: '' }", "kafka.bootstrapServers is empty")]
    [InlineData("influx: { existingSecret: a }", "influx.url is empty")]
    [InlineData("processors: { roles: [results-postgres] }", "No processor has the role events-postgres")]
    [InlineData("processors: { roles: [events-postgres] }", "No processor has the role results-postgres")]
    [InlineData("analysis: { enabled: false }", "No processor has the role analysis")]
    [InlineData("extraProcessors: { more: { replicas: 11, roles: [events-postgres] } }", "Up to 13 pods")]
    [InlineData("processors: { autoscaling: { enabled: true, maxReplicas: 13 } }", "only 12 partitions")]
    [InlineData("ingest: { autoscaling: { enabled: true, maxReplicas: 1 } }", "Raise maxReplicas")]
    [InlineData("settings: { Pipeline__Postgres__ConnectionString: a }", "Use postgres.existingSecret")]
    [InlineData(
        "{ ingress: { enabled: true, host: a }, settings: { Pipeline__Auth__Mode: None } }",
        "without authentication"
    )]
    [InlineData(
        "ingest: { serviceType: NodePort, settings: { Pipeline__Auth__Mode: None } }",
        "without authentication"
    )]
    [InlineData("settings: { Pipeline__Auth__Mode: None }", "without authentication")]
    [InlineData("analysis: { settings: { Pipeline__Auth__Mode: None } }", "without authentication")]
    [InlineData("serviceMonitor: { enabled: true }", "Prometheus needs an API key")]
    [InlineData("ingest: { release: { strategy: canary } }", "needs ingest.release.stableTag")]
    [InlineData("ingest: { release: { promoted: true } }", "only for the strategy blueGreen")]
    [InlineData("backup: { enabled: true }", "backup.existingClaim is empty")]
    [InlineData("restore: { file: a.dump, postgresKey: postgres }", "name an empty database")]
    [InlineData("fullnameOverride: 1st", "Set fullnameOverride")]
    public async Task Values_that_cannot_work_are_rejected(string values, string message)
    {
        var (exitCode, output) = await Chart.RenderAsync("minimal", values);
        Assert.NotEqual(0, exitCode);
        Assert.Contains(message, output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Settings_keep_their_text_and_a_group_overrides_them()
    {
        var objects = await Chart.ObjectsAsync(
            "minimal",
            """
            settings: { TEXT: "a: \"ü\" #\n{{ .Values }} $(HOME)", NUMBER: 1073741824, FLAG: true }
            ingest: { settings: { FLAG: false, Pipeline__Kafka__EventsTopic: ours } }
            """
        );
        var (ingest, processors) = (
            objects["Deployment/pipeline-ingest"].Variables(),
            objects["Deployment/pipeline-processors"].Variables()
        );
        Assert.Equal("a: \"ü\" #\n{{ .Values }} $$(HOME)", ingest["TEXT"]);
        Assert.Equal("1073741824", ingest["NUMBER"]);
        Assert.Equal(("false", "true"), (ingest["FLAG"], processors["FLAG"]));
        Assert.Equal("ours", processors["Pipeline__Kafka__EventTopics__0__Name"]);
    }

    [Fact]
    public async Task Without_keys_the_hosts_accept_the_names_of_the_Services_and_the_Ingress()
    {
        var objects = await Chart.ObjectsAsync(
            "minimal",
            """
            ingress: { enabled: true, host: pipeline.example }
            settings:
              Pipeline__Auth__Mode: None
              Pipeline__Auth__AllowAnonymous: true
              Pipeline__Auth__HostNames: own.example
            """
        );
        HashSet<string> expected =
        [
            "pipeline-ingest.default",
            "pipeline-engines.default",
            "*.default.svc.cluster.local",
            "pipeline.example",
            "own.example",
        ];
        foreach (var name in (string[])["ingest", "processors", "analysis"])
            Assert.Superset(
                expected,
                objects[$"Deployment/pipeline-{name}"].Variables()["Pipeline__Auth__HostNames"]!.Split(',').ToHashSet()
            );
    }

    [Fact]
    public async Task Only_the_topic_that_Ingest_writes_to_is_trusted_by_default()
    {
        var objects = await Chart.ObjectsAsync(
            "minimal",
            "settings: { Pipeline__Kafka__EventTopics__0__Name: theirs }"
        );
        var variables = objects["Deployment/pipeline-processors"].Variables();
        Assert.DoesNotContain("Pipeline__Kafka__EventTopics__0__TrustHeaders", variables);
        Assert.Equal("true", variables["Pipeline__Kafka__RequestTopics__0__TrustHeaders"]);
    }

    [Theory]
    [InlineData("1Gi", "1")]
    [InlineData("3071Mi", "1")]
    [InlineData("3Gi", "2")]
    [InlineData("5.5G", "3")]
    [InlineData("8589934592", "6")]
    public async Task The_number_of_Python_workers_follows_the_memory_limit(string limit, string workers)
    {
        var objects = await Chart.ObjectsAsync(
            "minimal",
            $"analysis: {{ resources: {{ limits: {{ memory: {limit} }} }} }}"
        );
        Assert.Equal(
            workers,
            objects["Deployment/pipeline-analysis"].Variables()["Pipeline__Analysis__PythonWorkersMax"]
        );
    }

    [Fact]
    public async Task Ingest_finds_the_engines_of_all_groups_through_one_headless_Service()
    {
        var objects = await Chart.ObjectsAsync(
            "everything",
            "extraProcessors: { more: { replicas: 3, roles: [engine] } }"
        );
        var (stable, candidate) = (
            objects["Deployment/pipeline-ingest"].Variables(),
            objects["Deployment/pipeline-ingest-candidate"].Variables()
        );
        Assert.Equal(stable, candidate);
        Assert.DoesNotContain("Pipeline__Analysis__Engines__0", stable.Keys);

        var service = objects[$"Service/{new Uri(stable["ENGINES_DNS_URL"]!).Host}"]["spec"]!;
        Assert.Equal(("None", "true"), ((string?)service["clusterIP"], (string?)service["publishNotReadyAddresses"]));
        Assert.Equal(
            ["Deployment/pipeline-analysis", "Deployment/pipeline-more"],
            from item in objects
            let labels = item.Value["spec"]?["template"]?["metadata"]?["labels"]
            where service["selector"]!.AsObject().All(s => (string?)labels?[s.Key] == (string?)s.Value)
            orderby item.Key
            select item.Key
        );
        Assert.Equal("3", (string?)objects["Deployment/pipeline-more"]["spec"]!["replicas"]);
        Assert.Null(objects["Deployment/pipeline-analysis"]["spec"]!["replicas"]);
        Assert.Contains("HorizontalPodAutoscaler/pipeline-analysis", objects);
    }

    [Fact]
    public async Task Scaling_the_engines_does_not_restart_Ingest() =>
        Assert.Equal(
            $"{(await Chart.ObjectsAsync("minimal"))["Deployment/pipeline-ingest"]}",
            $"{(await Chart.ObjectsAsync("minimal", "analysis: { replicas: 3 }"))["Deployment/pipeline-ingest"]}"
        );

    [Fact]
    public async Task Without_engines_Ingest_expects_none() =>
        Assert.DoesNotContain(
            (await Chart.ObjectsAsync("restore"))["Deployment/pipeline-ingest"].Variables().Keys,
            name => name.Contains("engines", StringComparison.OrdinalIgnoreCase)
        );

    [Fact]
    public async Task The_dashboards_are_included_unchanged()
    {
        var objects = await Chart.ObjectsAsync("everything");
        var dashboards = Directory.GetFiles(
            $"{Repository.Root}/ops/grafana/dashboards",
            "*.json",
            SearchOption.AllDirectories
        );
        Assert.NotEmpty(dashboards);
        foreach (var file in dashboards)
        {
            var name = Path.GetFileNameWithoutExtension(file)["pipeline-".Length..];
            var data = objects[$"ConfigMap/pipeline-dashboard-{name}"]["data"]!;
            Assert.Equal(await File.ReadAllTextAsync(file), (string?)data[Path.GetFileName(file)]);
        }
    }

    /// <summary>Flux drops symbolic links, and Git for Windows writes them as text files.</summary>
    [Theory]
    [InlineData("rules", ":")]
    [InlineData("dashboards", ":")]
    [InlineData("dashboards", "echo ../../../../ops/grafana/dashboards >")]
    public async Task A_copy_of_the_chart_without_a_link_is_rejected(string link, string replace)
    {
        var (exitCode, output) = await Bash.RunAsync(
            $"""
            (cd "$(mktemp -d)" && trap 'rm -r "$PWD"' EXIT && cp -rL '{Chart.Folder}' chart &&
            rm -r chart/files/{link} && {replace} chart/files/{link} &&
            '{DeployTools.Helm}' template pipeline chart -f chart/ci/everything-values.yaml)
            """,
            Chart.Deadline
        );
        Assert.NotEqual(0, exitCode);
        Assert.Contains($"files/{link} is missing", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_alerts_fire_for_Pipeline_and_not_for_the_rest_of_the_cluster()
    {
        var rules = (await Chart.ObjectsAsync("everything"))["PrometheusRule/pipeline"]["spec"]!.ToJsonString();
        Assert.DoesNotMatch("node_|alertmanager_|docs/alerts.md", rules);
        var folder = Directory.CreateTempSubdirectory("pipeline-rules").FullName;
        try
        {
            await File.WriteAllTextAsync($"{folder}/rules.yml", rules);
            File.Copy($"{Repository.Root}/tests/Deploy.Tests/Kubernetes/alerts.yml", $"{folder}/test.yml");
            await PassAsync($"cd '{folder}' && promtool check rules rules.yml && promtool test rules test.yml");
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    [Fact]
    public async Task The_values_in_the_guide_are_valid()
    {
        var guide = await File.ReadAllTextAsync($"{Repository.Root}/docs/install/kubernetes.md");
        var values = guide.Split("```yaml\n").Skip(1).Select(block => block.Split("```")[0]);
        Assert.Contains("ServiceMonitor/pipeline", await Chart.ObjectsAsync("minimal", string.Concat(values)));
    }

    [Fact]
    public async Task The_default_image_has_the_version_of_the_build()
    {
        var objects = await Chart.ObjectsAsync("minimal");
        Assert.Equal(
            $"pipeline:{VersionTests.Version}",
            (string?)objects["ConfigMap/pipeline-image"]["data"]!["image"]
        );
    }

    [Fact]
    [Lint]
    public async Task The_plain_manifests_are_the_rendered_chart()
    {
        // The same run may not have written a new version to Chart.yaml yet.
        var version = VersionTests.Version;
        var (exitCode, output) = await Chart.RenderAsync("minimal", "", $"--no-hooks --set-string image.tag={version}");
        Assert.True(exitCode == 0, output);
        var lines = output
            .Split('\n')
            .Select(line => line.TrimEnd())
            .Where(line => !Regex.IsMatch(line, "^$|^# Source|managed-by"));
        var expected = $"""
            # Generated from deploy/helm/pipeline by: PIPELINE_WRITE_PAGES=1 ./dev test --slow plain_manifests
            # See "Install without Helm" in docs/install/kubernetes.md.
            {string.Join('\n', lines)}

            """;
        var file = $"{Repository.Root}/deploy/kubernetes/pipeline.yaml";
        if (Environment.GetEnvironmentVariable("PIPELINE_WRITE_PAGES") == "1")
            await File.WriteAllTextAsync(file, expected);
        Assert.Equal(expected, await File.ReadAllTextAsync(file));
        Assert.Contains($"image: \"pipeline:{version}\"", expected, StringComparison.Ordinal);
    }

    static async Task PassAsync(string command)
    {
        var (exitCode, output) = await Bash.RunAsync($"({command})", Chart.Deadline);
        Assert.SkipWhen(
            exitCode == 127,
            $"A program is missing. Put kubeconform on PATH, or for promtool, run apt-get install prometheus. {output}"
        );
        Assert.True(exitCode == 0, output);
    }
}
