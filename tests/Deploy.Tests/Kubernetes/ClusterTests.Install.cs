using System.Text.Json.Nodes;
using Pipeline.Support;

namespace Pipeline.Deploy.Tests.Kubernetes;

public sealed partial class ClusterTests
{
    [Fact(Explicit = true)]
    public async Task A_fresh_installation_works_with_all_servers_and_survives_an_outage()
    {
        await using var site = new Installation();
        await site.StartServersAsync(cluster, withOptional: true);
        await site.UseChartAsync(Builds.CurrentVersion);
        await site.FollowAsync("Install");
        await AssertServerAcceptsManifestsAsync(site);
        await site.FollowAsync("Install", 1);
        await site.FollowAsync("Create keys");
        Assert.Equal("401", await site.RunAsync($"curl -so /dev/null -w '%{{http_code}}' {site.Ingest}api/v1/users"));
        await using var sender = await site.StartSenderAsync("producer.key");
        await site.WaitUntilStoredAsync(sender);

        await site.FollowAsync("Monitor");
        await site.RunAsync(
            $$"""
            kubectl create secret generic servers --from-literal=influx=secret-token \
              --from-literal=rabbitmq=amqp://{{site.Login("rabbitmq")}}/%2F
            cat >> values.yaml <<'END'
            rabbitmq: { existingSecret: servers }
            influx: { url: "http://{{site.Host("influx")}}:8086", existingSecret: servers }
            analysis: { replicas: 2 }
            settings: { TEXT: {{"\"$(HOME) $$ {{ .Values }} 100%\""}} }
            dashboards: { enabled: true }
            END
            helm upgrade pipeline "$CHART" -f values.yaml --wait --timeout 10m
            """
        );
        await site.WaitForPodsAsync("the old pods are gone", pods => pods.Count == 6);
        await site.RunAsync("helm test pipeline");
        Assert.Equal(
            "$(HOME) $$ {{ .Values }} 100%",
            await site.RunAsync("kubectl exec deploy/pipeline-ingest -- printenv TEXT")
        );
        var dependencies = JsonNode.Parse(await site.GetFromPodAsync("deploy/pipeline-processors", "/health"))![
            "dependencies"
        ]!;
        Assert.All(["postgres", "kafka", "rabbitmq", "influxdb"], name =>
            Assert.True((bool?)dependencies[name]?["healthy"], $"{dependencies}")
        );
        await site.RunAsync(
            """
            key=$(kubectl get secret pipeline-metrics -o jsonpath='{.data.key}' | base64 -d)
            echo "Authorization: Bearer $key" |
              kubectl exec -i deploy/pipeline-processors -- curl -fsS -o /dev/null -H @- http://127.0.0.1:8080/metrics
            """
        );
        await AssertEnginesAsync(site, 2);
        await StartIngestWithoutPostgresAsync(site, sender);
        // The running Ingest pods follow the Service's addresses.
        await site.RunAsync("kubectl scale deploy/pipeline-analysis --replicas 1");
        await AssertEnginesAsync(site, 1);
        await site.AssertStoredOnceAsync(sender);
    }

    /// <summary>The API server warns about any pod template that isn't "restricted".</summary>
    static Task<string> AssertServerAcceptsManifestsAsync(Installation site) =>
        site.RunAsync(
            $"""
            {site.Commands("Install without Helm").Trim()} --dry-run=server --warnings-as-errors
            helm template pipeline "$CHART" -f '{Chart.Folder}/ci/everything-values.yaml' --set priorityClassName= \
              --set serviceMonitor.enabled=false,prometheusRule.enabled=false,restore.file=a.dump |
              kubectl apply -f - --dry-run=server --warnings-as-errors
            """
        );

    /// <summary>Waits until every Ingest pod has exactly the analysis pods as its engines, all of them from DNS.</summary>
    static async Task AssertEnginesAreFromDnsAsync(Installation site, int count)
    {
        var pods = await site.WaitForPodsAsync($"{count} engines are ready", pods =>
            pods.All(p => p.IsReady) && pods.Count(p => p.Deployment == "analysis") == count
        );
        var addresses = await site.RunAsync(
            "kubectl get pods -l pipeline/deployment=analysis -o jsonpath='{.items[*].status.podIP}'"
        );
        var expected = string.Join(", ", addresses.Split(' ').Select(a => $"http://{a}:8080/ dns ready").Order());
        foreach (var ingest in pods.Where(p => p.IsIngest))
            await Installation.WaitAsync(
                $"{ingest.Name} has the engines {expected}",
                async () =>
                {
                    var response = await site.GetFromPodAsync(ingest.Name, "/api/v1/ops/instances");
                    return JsonNode.Parse(response)!["engines"] is JsonArray engines
                        ? string.Join(", ", engines.Select(e => $"{e!["address"]} {e["source"]} {e["state"]}").Order())
                        : response;
                },
                found => found == expected
            );
    }

    static async Task AssertEnginesAsync(Installation site, int count)
    {
        await AssertEnginesAreFromDnsAsync(site, count);
        await Installation.WaitAsync(
            "Ingest reaches every engine, and Python has started there",
            () => site.RequestAsync("api/v1/ops/workers"),
            workers =>
                workers["engines"]!.AsArray().Count(e => e!["state"]?["python"]?["isolation"] is not null) == count
        );
        var response = await site.RequestAsync(
            "api/v1/analyze",
            """{"algorithm":"kmeans","parameters":{"k":2},"input":{"values":[1,2,101,102]}}"""
        );
        var labels = response["result"]!["labels"]!.AsArray().Select(l => (int)l!).ToList();
        Assert.Equal([labels[0], labels[0], 1 - labels[0], 1 - labels[0]], labels);
        foreach (var engine in (await site.PodsAsync()).Where(p => p.Deployment == "analysis").Select(p => p.Name))
        {
            var health = JsonNode.Parse(await site.GetFromPodAsync(engine, "/health"))!;
            var isolation = health["analysis"]!["python"]!["isolation"]!;
            site.Log($"{engine}: {isolation.ToJsonString()}");
            Assert.Equal("process_group", (string?)isolation["processes"]);
            Assert.Equal("open", (string?)isolation["network"]);
            Assert.Equal("filtered", (string?)isolation["system_calls"]);
        }
    }

    static async Task StartIngestWithoutPostgresAsync(Installation site, SteadySender sender)
    {
        site.Log("PostgreSQL stops");
        var postgres = $"kubectl -n {site.Servers} exec postgres --";
        await site.RunAsync($"{postgres} sh -c 'touch /tmp/stopped; kill -INT $(head -1 $PGDATA/postmaster.pid)'");
        var before = await site.WaitForPodsAsync("no processor is ready", pods =>
            pods.All(p => p.IsReady == p.IsIngest)
        );
        await site.RunAsync($"kubectl delete pod {before.First(p => p.IsIngest).Name}");
        var pods = await site.WaitForPodsAsync("a new Ingest runs", pods =>
            pods.Count(p => p.IsIngest && p.IsRunning) == 2
        );
        var started = pods.Single(p => !before.Exists(b => b.Name == p.Name));
        await Installation.WaitAsync(
            "it lacks only the API keys",
            () => site.TryAsync($"kubectl exec {started.Name} -- curl -s http://127.0.0.1:8080/health/ready"),
            ready => ready.Output.Contains("API keys", StringComparison.Ordinal)
        );
        await sender.WaitForProgressAsync();

        await site.RunAsync($"{postgres} rm /tmp/stopped");
        pods = await site.WaitForPodsAsync("all pods are ready", pods => pods.All(p => p.IsReady));
        Assert.Equal(before.Sum(p => p.Restarts), pods.Sum(p => p.Restarts));
    }
}
