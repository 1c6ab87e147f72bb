namespace Pipeline.Deploy.Tests.Kubernetes;

public sealed partial class ClusterTests
{
    const string Canary = "Release a canary",
        BlueGreen = "Release blue-green";

    [Fact(Explicit = true)]
    public async Task Canary_and_blue_green_releases_let_only_a_healthy_build_through()
    {
        await using var site = new Installation();
        await site.StartServersAsync(cluster, withOptional: false);
        await site.UsePreviousChartAsync();
        await site.FollowAsync("Install");
        const string Values = """
            settings: { BROKEN_HOST: ingest }
            ingest: { replicas: 1, release: { healthySeconds: 5, timeoutSeconds: 600 } }
            processors: { replicas: 1, roles: [events-postgres] }
            analysis: { enabled: false }
            """;
        await site.RunAsync(site.Commands("Install", 1).Replace("\nEND", $"\n{Values}\nEND", StringComparison.Ordinal));
        await site.RunAsync(site.Commands("Create keys").Replace("pipeline doctor", "", StringComparison.Ordinal));
        await using var sender = await site.StartSenderAsync("producer.key");
        await site.DefineAsync($"OLD={Builds.PreviousVersion}");
        var stable = Assert.Single(await site.PodsAsync(), p => p.IsIngest).Name;

        await site.UseChartAsync(Cluster.BrokenTag);
        await FailGateAsync(site, Canary, 0, "is not healthy", stable);
        await FailGateAsync(site, BlueGreen, 0, "is not healthy", stable);
        await FailGateAsync(site, BlueGreen, 1, "has 0 of 1 pods", stable);

        await site.UseChartAsync(Builds.CurrentVersion);
        await site.DefineAsync($"NEW={Builds.CurrentVersion}");
        await site.FollowAsync(BlueGreen);
        await AssertServingAsync(site, Builds.PreviousVersion);
        Assert.Equal(0, await AcceptedByCandidateAsync(site));
        await site.FollowAsync(BlueGreen, 1);
        await AssertServingAsync(site, Builds.CurrentVersion);
        await Installation.WaitAsync("the candidate has traffic", () => AcceptedByCandidateAsync(site), n => n > 0);
        // Pinning never replaced the stable pod.
        Assert.Contains(await site.PodsAsync(), p => p.Name == stable);
        await site.FollowAsync(BlueGreen, 2);
        await AssertServingAsync(site, Builds.CurrentVersion);

        // This build migrates the database.
        await site.UseChartAsync(Builds.NextVersion);
        await site.DefineAsync($"OLD={Builds.CurrentVersion}");
        await site.FollowAsync(Canary);
        await AssertServingAsync(site, Builds.CurrentVersion, Builds.NextVersion);
        await Installation.WaitAsync("the canary has traffic", () => AcceptedByCandidateAsync(site), n => n > 0);
        await site.FollowAsync(Canary, 2);
        await AssertServingAsync(site, Builds.CurrentVersion);
        await site.FollowAsync(Canary);
        await site.FollowAsync(Canary, 1);
        await AssertServingAsync(site, Builds.NextVersion);
        await site.AssertStoredOnceAsync(sender);
    }

    static async Task FailGateAsync(Installation site, string heading, int block, string reason, string stablePod)
    {
        site.Log($"{heading}, block {block}, with a broken build");
        var upgrade = site.FailAsync($"{site.Commands(heading, block).Trim()} --set ingest.release.timeoutSeconds=25");
        await Installation.WaitAsync(
            "the upgrade ends",
            () => ServingPodsAsync(site),
            serving =>
            {
                Assert.All(serving, pod => Assert.Equal(stablePod, pod));
                return upgrade.IsCompleted;
            }
        );
        Assert.Contains("pipeline-health-gate", await upgrade, StringComparison.Ordinal);
        Assert.Contains(reason, await site.RunAsync("kubectl logs job/pipeline-health-gate"), StringComparison.Ordinal);
        await site.WaitForPodsAsync("the candidate is gone", pods => pods.Count(p => p.IsIngest) == 1);
        await AssertServingAsync(site, Builds.PreviousVersion);
    }

    static async Task<string[]> ServingPodsAsync(Installation site) =>
        (
            await site.RunAsync(
                "kubectl get endpointslices -l kubernetes.io/service-name=pipeline-ingest"
                    + " -o jsonpath='{.items[*].endpoints[?(@.conditions.ready==true)].targetRef.name}'"
            )
        ).Split(' ', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Waits until Ingest's Service has exactly one ready pod of each tag.</summary>
    static Task<string> AssertServingAsync(Installation site, params string[] tags) =>
        Installation.WaitAsync(
            $"the Service has {string.Join(" and ", tags)}",
            async () =>
            {
                var serving = await ServingPodsAsync(site);
                return string.Join(
                    ' ',
                    (await site.PodsAsync()).Where(p => serving.Contains(p.Name)).Select(p => p.Tag).Order()
                );
            },
            serving => serving == string.Join(' ', tags.Order())
        );

    static async Task<long> AcceptedByCandidateAsync(Installation site) =>
        (await site.GetFromPodAsync("deploy/pipeline-ingest-candidate", "/metrics"))
            .Split('\n')
            .Where(line => line.StartsWith("pipeline_ingest_events_total", StringComparison.Ordinal))
            .Sum(line => long.Parse(line[(line.LastIndexOf('}') + 2)..].Split(' ')[0], provider: null));
}
