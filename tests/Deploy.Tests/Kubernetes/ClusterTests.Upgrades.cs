using System.Text.RegularExpressions;
using Pipeline.Support;

namespace Pipeline.Deploy.Tests.Kubernetes;

/// <summary>Follows docs/install/kubernetes.md on a real cluster.</summary>
[Slow]
[Collection(Builds.Collection)]
public sealed partial class ClusterTests(Cluster cluster) : IClassFixture<Cluster>
{
    [Fact(Explicit = true)]
    public async Task No_event_is_lost_through_upgrades_crashes_rollbacks_and_a_restore()
    {
        await using var site = new Installation();
        await site.StartServersAsync(cluster, withOptional: false);
        await InstallPreviousAsync(site);
        // The load has its own tenant, so that it doesn't change the recorded responses.
        await site.RunAsync("pipeline keys add load --role producer --tenant load > load.key");
        await using var sender = await site.StartSenderAsync("load.key");
        await site.WaitUntilStoredAsync(sender);

        await UpgradeAsync(site, sender, Builds.CurrentVersion);
        await RecordedResponses.AssertAsync(path => site.RequestAsync(path));
        await AssertEnginesAsync(site, 1);
        await KillHostsAsync(site, sender);
        await RollBackBrokenProcessorsAsync(site, sender);

        await site.FollowAsync("Back up");
        var backup = BackupName().Match(await site.FollowAsync("Back up", 1)).Value;
        await site.RunAsync(
            """
            kubectl create job erasures-now --from=cronjob/pipeline-erasures
            kubectl wait --for=condition=complete --timeout=5m job/erasures-now
            kubectl logs job/erasures-now | grep /backups/erasures.json
            """
        );
        await UpgradeAsync(site, sender, Builds.NextVersion);
        Assert.Equal("t", await site.SqlAsync("SELECT to_regclass('control.next_release') IS NOT NULL"));
        await FailToRollBackAMigrationAsync(site, sender);

        await site.SqlAsync("CREATE DATABASE restored");
        await site.UseChartAsync(Builds.CurrentVersion);
        await site.DefineAsync($"FILE={backup}", "sed 's/pipeline$/restored/' postgres-uri.txt > restored-uri.txt");
        await site.FollowAsync("Restore");
        await site.FollowAsync("Restore", 1);
        await site.WaitForPodsAsync("the old build runs", pods => pods.All(p => p.Tag == Builds.CurrentVersion));
        Assert.Equal("t", await site.SqlAsync("SELECT to_regclass('control.next_release') IS NULL", "restored"));
        await site.AssertStoredOnceAsync(sender, "restored");
        await RecordedResponses.AssertAsync(path => site.RequestAsync(path));
    }

    static async Task InstallPreviousAsync(Installation site)
    {
        await site.RunAsync(
            $"kubectl -n {site.Servers} exec -i postgres -- pg_restore -U pipeline -d pipeline --no-owner --no-privileges"
                + $" < '{Repository.Fixture(Builds.PreviousFormat + "/postgres.dump")}'"
        );
        await site.UsePreviousChartAsync();
        await site.FollowAsync("Install");
        // The store's analysis job must not expire, whatever today's date is.
        const string Settings = "settings: { BROKEN_HOST: processors, Pipeline__Analysis__TasksFor: 3650.00:00:00 }";
        await site.RunAsync(
            site.Commands("Install", 1).Replace("\nEND", $"\n{Settings}\nEND", StringComparison.Ordinal)
        );
        // The store has an admin key already.
        await site.RunAsync(
            site.Commands("Create keys")
                .Replace("keys init", "keys init --again", StringComparison.Ordinal)
                .Replace("pipeline doctor", "", StringComparison.Ordinal)
        );
    }

    static async Task UpgradeAsync(Installation site, SteadySender sender, string tag)
    {
        await site.UseChartAsync(tag);
        var (retries, accepted, hasWaited) = (sender.Retries, sender.Accepted, false);
        var upgrade = site.FollowAsync("Upgrade");
        await site.WaitForPodsAsync($"only {tag} runs", pods =>
        {
            var newIngest = pods.FindAll(p => p.IsIngest && p.Tag == tag);
            if (pods.Any(p => !p.IsIngest && p.Tag != tag && p.IsRunning))
            {
                Assert.DoesNotContain(newIngest, p => p.HasStarted);
                hasWaited |= newIngest.Count > 0;
            }
            return upgrade.IsFaulted || pods.All(p => p.Tag == tag);
        });
        await upgrade;
        Assert.True(hasWaited, "No new Ingest pod was seen waiting for the processors.");
        site.Log($"Upgrade to {tag}: {sender.Retries - retries} retries, {sender.Accepted - accepted} events");
        await site.WaitUntilStoredAsync(sender);
    }

    static async Task KillHostsAsync(Installation site, SteadySender sender)
    {
        site.Log("SIGKILL");
        var before = await site.PodsAsync();
        Pod[] killed = [before.First(p => p.IsIngest), before.First(p => p.Deployment == "processors")];
        // The command may die with its container, so the restart count shows whether it worked.
        foreach (var pod in killed)
            await site.TryAsync(
                $"kubectl exec {pod.Name} -- sh -c 'kill -9 $(grep -lx dotnet /proc/[0-9]*/comm | cut -d/ -f3)'"
            );
        await site.WaitForPodsAsync("the killed hosts are back", pods =>
            killed.All(k => pods.Any(p => p.Name == k.Name && p.Restarts > k.Restarts && p.IsReady))
        );
        await site.WaitUntilStoredAsync(sender);
    }

    static async Task RollBackBrokenProcessorsAsync(Installation site, SteadySender sender)
    {
        await site.UseChartAsync(Cluster.BrokenTag);
        await site.FailAsync(site.Commands("Upgrade").Replace("15m", "15s", StringComparison.Ordinal));
        var pods = await site.WaitForPodsAsync("the new processors crash", pods =>
            pods.Any(p => p is { Tag: Cluster.BrokenTag, IsIngest: false, Restarts: > 1 })
        );
        Assert.False(Assert.Single(pods, p => p is { Tag: Cluster.BrokenTag, IsIngest: true }).HasStarted);

        // An Ingest pod of the old build can still be replaced, as after the loss of a node.
        await site.RunAsync($"kubectl delete pod {pods.First(p => p.IsIngest && p.IsReady).Name}");
        await site.WaitForPodsAsync("two old Ingest pods are ready", pods =>
            pods.Count(p => p.IsIngest && p.IsReady && p.Tag == Builds.CurrentVersion) == 2
        );
        await site.WaitUntilStoredAsync(sender);

        await site.FollowAsync("Roll back");
        await site.WaitForPodsAsync("the broken build is gone", pods => pods.All(p => p.Tag == Builds.CurrentVersion));
        await site.UseChartAsync(Builds.CurrentVersion);
    }

    static async Task FailToRollBackAMigrationAsync(Installation site, SteadySender sender)
    {
        await site.FailAsync($"{site.Commands("Roll back").Trim()} --timeout 15s");
        await Installation.WaitAsync(
            "the old processors reject the database",
            () => site.TryAsync("kubectl logs -l pipeline/deployment=processors --tail 20"),
            logs => logs.Output.Contains("The database is newer than the program", StringComparison.Ordinal)
        );
        await site.WaitUntilStoredAsync(sender);
        Assert.All((await site.PodsAsync()).Where(p => p.IsReady), p => Assert.Equal(Builds.NextVersion, p.Tag));
    }

    [GeneratedRegex(@"pipeline-\w+\.dump")]
    private static partial Regex BackupName();
}
