using System.Text.Json.Nodes;
using Pipeline.Support;

namespace Pipeline.Deploy.Tests.Systemd;

/// <summary>One server through upgrades, failures and restores, while a client keeps sending events.</summary>
[Slow]
[Collection(Builds.Collection)]
public sealed class UpgradeTests
{
    const string Deploy = SystemdHost.Deploy,
        OpenMonth = "/api/v1/pay/months/2026-12",
        Release = "readlink /opt/pipeline/current",
        HasNextSchema = "SELECT to_regclass('control.next_release') IS NOT NULL";

    [Fact(Explicit = true)]
    public async Task No_accepted_event_is_lost_or_duplicated_from_the_previous_release_to_the_next()
    {
        var archive = Builds.CurrentArchive;
        await using var host = await SystemdHost.StartAsync("postgresql-client");
        await host.CopyAsync(archive, "current");
        await host.CopyAsync(Builds.NextArchive, "next");
        await InstallPreviousAsync(host);
        await using var sender = new SteadySender(await host.AddressAsync(SystemdHost.ProxyPort));

        Func<SystemdHost, Task>[] steps =
        [
            UpgradeAsync,
            KillAsync,
            RollBackABrokenBuildAsync,
            RollBackABrokenUnitAndSettingAsync,
            RestoreANightlyBackupAsync,
            RestoreAfterAFailedMigrationAsync,
            SeparateTheHostsOverSshAsync,
            FinishAnInterruptedUpgradeAsync,
            RebootAsync,
        ];
        foreach (var step in steps)
        {
            await sender.WaitForProgressAsync();
            await step(host);
        }

        await host.AssertAllStoredAsync(sender);
        await AssertRecordedResponsesAsync(host);
        await AssertTotalGrewByAsync(host, await sender.StopAsync());
    }

    static async Task InstallPreviousAsync(SystemdHost host)
    {
        await host.CopyAsync(Builds.PreviousArchive, "previous");
        await host.CopyAsync(Repository.Fixture($"{Builds.PreviousFormat}/postgres.dump"), "previous");
        await host.RunAsync(
            $"pg_restore --no-owner --no-privileges --single-transaction -d {host.Postgres} previous/postgres.dump"
        );
        await DeployAsync(host, "Install", "previous", Builds.PreviousVersion);
        await host.RunAsync(
            "sudo -u pipeline sh -c 'head -c 32 /dev/urandom | base64 > /var/lib/pipeline/connector.key'"
        );
        // Without keys, the recorded routes for people, pay and imports are served only with the operations API.
        await host.RunAsync("echo Pipeline__Ingest__Operations=true | sudo tee -a /etc/pipeline/pipeline.env");
        await host.RunAsync("sudo pipeline-service restart");
    }

    static async Task UpgradeAsync(SystemdHost host)
    {
        await DeployAsync(host, "Upgrade", "current", Builds.CurrentVersion);
        await AssertRecordedResponsesAsync(host);
    }

    static async Task DeployAsync(SystemdHost host, string heading, string folder, string version)
    {
        Assert.Contains("Wrote /var/backups/pipeline/before-deploy-", await host.FollowGuideAsync(heading, folder));
        Assert.Contains(
            $"/releases/{version}-",
            await host.RunAsync("sudo readlink /proc/$(systemctl show --value -p MainPID pipeline)/exe")
        );
    }

    static async Task AssertRecordedResponsesAsync(SystemdHost host)
    {
        using var http = new HttpClient { BaseAddress = await host.AddressAsync(SystemdHost.ProxyPort) };
        // The sender adds to the three lists and to the tenant's total of events, and the job's result expires.
        string[] changing =
        [
            "/api/v1/users?",
            "/api/v1/projects?",
            "/api/v1/team/people?",
            $"{OpenMonth}/incomplete_reasons/0/total",
            "/api/v1/task/",
        ];
        await RecordedResponses.AssertAsync(async path => JsonNode.Parse(await http.GetStringAsync(path))!, changing);
    }

    /// <summary>The tenant's total of events can be compared only after the sender has stopped.</summary>
    static async Task AssertTotalGrewByAsync(SystemdHost host, int accepted)
    {
        static long Total(JsonNode? statement) => (long)statement!["incomplete_reasons"]![0]!["total"]!;

        using var http = new HttpClient { BaseAddress = await host.AddressAsync(SystemdHost.ProxyPort) };
        var recorded = await File.ReadAllTextAsync(Repository.Fixture($"{Builds.PreviousFormat}/answers.json"));
        Assert.Equal(
            Total(JsonNode.Parse(recorded)!["answers"]![OpenMonth]) + accepted,
            Total(JsonNode.Parse(await http.GetStringAsync(OpenMonth)))
        );
    }

    static async Task KillAsync(SystemdHost host)
    {
        await host.RunAsync("sudo systemctl kill --kill-whom=main --signal=KILL pipeline");
        await host.WaitForAsync(
            "[ $(systemctl show --value -p NRestarts pipeline) = 1 ] && sudo pipeline-service health"
        );
    }

    static async Task RollBackABrokenBuildAsync(SystemdHost host)
    {
        var before = await host.RunAsync(Release);
        var installed = await host.RunAsync("ls -d /opt/pipeline/releases/*");
        await BreakAsync(host, "current");

        var output = await host.RunAsync("sudo broken/systemd/deploy", exitCode: 1);

        Assert.Contains("This build is broken", output);
        Assert.Contains("The previous version is running", output);
        Assert.Equal(before, await host.RunAsync(Release));
        Assert.Equal(installed, await host.RunAsync("ls -d /opt/pipeline/releases/*"));
        await host.RunAsync("! grep 'Broken unit' /etc/systemd/system/pipeline.service");
    }

    static async Task RollBackABrokenUnitAndSettingAsync(SystemdHost host)
    {
        const string Settings = "/etc/pipeline/pipeline.env",
            DropIns = "/etc/systemd/system/pipeline.service.d";
        // A change that was applied without deploy is part of the previous version too.
        await host.RunAsync($"echo BACKUPS_KEPT=9 | sudo tee -a {Settings}; sudo pipeline-service restart");
        var settings = await host.RunAsync($"sudo cat {Settings}");
        string[] changes =
        [
            $@"sudo mkdir {DropIns}; printf '[Service]\nExecStartPre=/bin/false\n' | sudo tee {DropIns}/override.conf",
            $"echo Pipeline__Kafka__BootstrapServers=127.0.0.1:1 | sudo tee -a {Settings}",
        ];

        foreach (var change in changes)
            Assert.Contains(
                "The previous version is running",
                await host.RunAsync($"{change}; {Deploy} --timeout 3", exitCode: 1)
            );

        Assert.Equal(settings, await host.RunAsync($"test ! -e {DropIns}; sudo cat {Settings}"));
        Assert.Contains("127.0.0.1:1", await host.RunAsync($"sudo cat /var/lib/pipeline-deploy/rejected{Settings}"));
    }

    static async Task RestoreANightlyBackupAsync(SystemdHost host)
    {
        Assert.Contains("is healthy", await host.FollowGuideAsync("Back up and restore"));
        Assert.Equal("1", await host.QueryAsync("SELECT count(*) FROM control.audit WHERE path = 'restore'"));
    }

    static async Task RestoreAfterAFailedMigrationAsync(SystemdHost host)
    {
        var before = await host.RunAsync(Release);
        await BreakAsync(host, "next");

        var output = await host.RunAsync("sudo broken/systemd/deploy", exitCode: 1);
        Assert.Contains("nothing was rolled back", output);
        Assert.Equal("t", await host.QueryAsync(HasNextSchema));
        // A second attempt must still name the backup from before the migration.
        var command = output.Split('\n').Single(line => line.StartsWith("  sudo ", StringComparison.Ordinal));
        Assert.Contains(command, await host.RunAsync("sudo broken/systemd/deploy", exitCode: 1));
        await host.RunAsync(command);

        Assert.Equal("f", await host.QueryAsync(HasNextSchema));
        Assert.Equal(before, await host.RunAsync(Release));
    }

    static async Task SeparateTheHostsOverSshAsync(SystemdHost host)
    {
        await File.WriteAllTextAsync(
            Path.Combine(host.LocalFolder, "pipeline.yaml"),
            """
            services:
              ingest: { port: 8080, depends_on: [postgres, kafka] }
              processors: { port: 8081, roles: [events-postgres, results-postgres], depends_on: [postgres, kafka] }
              analysis: { port: 8082, roles: [analysis], resources: { memory: 3Gi }, depends_on: [postgres, kafka] }
            servers:
              postgres: { connections: 200 }
              kafka: {}
            """
        );
        await host.FollowGuideAsync("Run the hosts separately");
        Assert.Equal(
            ["pipeline-ingest@8080.service", "pipeline-processors@8081.service"],
            await host.RunningUnitsAsync()
        );

        await host.LocalAsync(
            $"""
            mkdir pipeline && tar -xzf {SystemdHost.Quote(Builds.CurrentArchive)} -C pipeline --strip-components=1
            pipeline/app/pipeline deploy render systemd --output "the team's drop-ins"
            {SystemdHost.Guide("Deploy over SSH").Trim().Replace(
                "server.example",
                host.Name,
                StringComparison.Ordinal
            )} --drop-ins "the team's drop-ins"
            """
        );

        Assert.Equal(
            ["pipeline-ingest@8080.service", "pipeline-processors@8081.service", "pipeline-processors@8082.service"],
            await host.RunningUnitsAsync()
        );
        Assert.Equal(
            $"{3L << 30}",
            await host.RunAsync("systemctl show --value -p MemoryMax pipeline-processors@8082")
        );
        await host.WaitForAsync(
            """curl -sf http://127.0.0.1:8080/api/v1/analyze --json '{"algorithm":"median","input":{"values":[3,1,2]}}'"""
        );
        Assert.Equal("", await host.RunAsync("find /var/tmp -maxdepth 1 -name 'pipeline.*'"));
    }

    static async Task FinishAnInterruptedUpgradeAsync(SystemdHost host)
    {
        var key = await host.RunAsync("sudo cat /var/lib/pipeline/connector.key");
        await host.RunAsync($"sudo systemd-run --unit interrupted {Deploy["sudo ".Length..]} \"$PWD\"/next/*.tar.gz");
        await host.WaitForAsync("sudo journalctl --unit interrupted | grep 'Starting pipeline-processors'");
        await host.RunAsync("sudo systemctl stop interrupted || true");

        Assert.Contains($"Pipeline {Builds.NextVersion}", await host.FollowGuideAsync("Upgrade", "next"));

        Assert.Equal("t", await host.QueryAsync(HasNextSchema));
        var starts = await host.RunAsync(
            """
            for unit in pipeline-{processors@8081,processors@8082,ingest@8080}; do
              sudo readlink "/proc/$(systemctl show --value -p MainPID $unit)/exe" | grep -q /77.0.0-
              systemctl show --value -p ExecMainStartTimestampMonotonic $unit
            done
            """
        );
        var times = starts.Split('\n').Select(long.Parse).ToList();
        Assert.Equal(times.Max(), times[^1]);
        Assert.Equal(key, await host.RunAsync("sudo cat /var/lib/pipeline/connector.key"));
        Assert.Equal("3", await host.RunAsync("sudo find /var/backups/pipeline -name 'before-deploy-*.dump' | wc -l"));
    }

    static async Task RebootAsync(SystemdHost host)
    {
        var units = await host.RunningUnitsAsync();

        await host.RebootAsync();

        await host.WaitForAsync("sudo pipeline-service health && systemctl is-active pipeline-backup.timer");
        var invocations = await host.InvocationsAsync();
        Assert.Equal(units, await host.RunningUnitsAsync());
        // From a checkout, with the archive as an argument.
        var checkout = SystemdHost.Quote(Path.Combine(Repository.Root, "deploy/systemd/deploy"));
        Assert.Contains(
            "already running",
            await host.LocalAsync($"{checkout} --remote-host {host.Name} {SystemdHost.Quote(Builds.NextArchive)}")
        );
        Assert.Equal(invocations, await host.InvocationsAsync());
    }

    /// <summary>Makes a copy of a release that passes the checks and migrates, but exits when it should serve.</summary>
    static Task<string> BreakAsync(SystemdHost host, string release) =>
        host.RunAsync(
            $$"""
            rm -rf broken && mkdir broken && tar -xzf {{release}}/*.tar.gz -C broken --strip-components=1
            echo '# Broken unit' >> broken/systemd/pipeline.service
            mv broken/app/pipeline broken/app/working
            cat > broken/app/pipeline <<'END'
            #!/bin/sh
            case "$*" in *--validate*) ;; *--urls*) echo 'This build is broken.'; exit 1 ;; esac
            exec "${0%/*}/working" "$@"
            END
            chmod +x broken/app/pipeline
            """
        );
}
