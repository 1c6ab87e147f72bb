using System.Text.RegularExpressions;
using Pipeline.Pipeline.Tests.Commands;
using Pipeline.Support;
using static Pipeline.Pipeline.Tests.Scaling.ReplicatedPipeline;

namespace Pipeline.Pipeline.Tests.Scaling;

[Release]
public sealed class ReadReplicaTests
{
    const string Window = "from=2024-06-10T00:00:00Z&to=2024-06-16T00:00:00Z",
        Export = $"stats/export?{Window}&columns=user_id,project_id,events,user_name";

    [Fact]
    public async Task The_standby_serves_statistics_and_gives_the_same_responses_as_the_primary()
    {
        await using var setup = new ReplicatedPipeline();
        await setup.StartAsync();
        await setup.Processors.AbortAsync();
        // A standby rejects every query of a session that keeps this default.
        await setup.Primary.ExecuteAsync("ALTER DATABASE work SET default_transaction_isolation = serializable");
        await setup.Primary.ExecuteAsync("ALTER DATABASE work SET TimeZone = 'Asia/Jakarta'");
        var (ingest, plain) = (await setup.StartIngestAsync(setup.StandbyUri), await setup.StartIngestAsync(""));
        Assert.DoesNotContain("postgres_replica", await GetAsync(plain, "health"));
        var (user, project, task) = (
            await setup.Database.RowsAsync(
                "SELECT user_id, project_id, task_id FROM pipeline.task_outcomes WHERE user_id IS NOT NULL ORDER BY 1, 2, 3 LIMIT 1",
                row => (row.GetString(0), row.GetString(1), row.GetString(2))
            )
        ).Single();
        string[] windowed =
        [
            $"events/stats/{user}",
            $"events/raw-stats/{user}",
            $"events/analysis/user-behavior/{user}",
            $"events/analysis/operation-patterns/{user}",
            $"events/analysis/efficiency-trends/{user}",
            $"events/analysis/comparison/{user}",
            $"events/analysis/recommendations/{user}",
            $"stats/projects/{project}",
            $"stats/projects/{project}/users",
            $"stats/projects/{project}/users/{user}/tasks",
            $"stats/projects/{project}/leaderboard",
            $"stats/projects/{project}/throughput",
            $"stats/users/{user}/summary",
            "stats/efficiency",
            "stats/people",
            "stats/people/summary",
            "stats/timesheet",
            "stats/export",
            "stats/quality",
        ];
        string[] routes =
        [
            .. windowed.Select(route => $"{route}?{Window}"),
            $"stats/users/{user}/timeline?from=2024-06-13T00:00:00Z&to=2024-06-14T00:00:00Z",
            $"projects/{project}/tasks",
            $"projects/{project}/tasks/{task}",
            $"projects/{project}/forecast",
            $"users/{user}/open-tasks",
            "stats/projects",
            "stats/attention",
            "users",
            "projects",
        ];
        await Assert.AllAsync(routes, async route =>
        {
            // A response may change at midnight, so the primary is read before and after.
            var before = WithoutClock(await GetAsync(plain, route));
            var ofStandby = WithoutClock(await setup.ReadOnStandbyAsync(ingest, route));
            if (ofStandby != before)
                Assert.Equal(WithoutClock(await GetAsync(plain, route)), ofStandby);
        });
        Assert.True(await setup.TraceAsync(ingest, $"stats/timesheet/summary?{Window}") is (_, true, false));
    }

    [Fact]
    public async Task A_standby_that_lags_fails_or_stops_never_changes_a_response()
    {
        await using var setup = new ReplicatedPipeline();
        await setup.StartAsync();
        var ingest = await setup.StartIngestAsync(setup.StandbyUri);
        var user = await setup.Database.ValueAsync<string>("SELECT min(user_id) FROM pipeline.members");
        Assert.Contains(user, await setup.ReadOnStandbyAsync(ingest, Export));

        // A write is visible at once, before any probe has noticed the lag.
        await setup.Standby.ExecuteAsync("SELECT pg_wal_replay_pause()");
        await setup.Database.ValueAsync<string>(
            "INSERT INTO control.names (tenant, kind, id, name) VALUES ('default', 'user', $1, 'Ada') RETURNING name",
            user
        );
        Assert.Contains("Ada", await GetAsync(ingest, "users"));
        await ReportsAsync(ingest, "behind");
        var (_, findings) = await CommandLineTests.RunAsync(
            ingest.Url,
            "doctor",
            "--processors-url",
            $"{setup.Processors.Url}"
        );
        Assert.Matches("postgres_replica.*statistics use the primary", findings);

        // The paused standby still has an erased person.
        Assert.Equal(
            0,
            (await CommandLineTests.RunAsync(ingest.Url, "erasure", "start", user, "--yes", "--wait")).Code
        );
        var expected = await GetAsync(ingest, Export);
        Assert.DoesNotContain(user, expected);
        await setup.Standby.ExecuteAsync("SELECT pg_wal_replay_resume()");
        Assert.Equal(expected, await setup.ReadOnStandbyAsync(ingest, Export));
        await ReportsAsync(ingest, null);

        await setup.Standby.StopAsync();
        Assert.Equal(expected, await GetAsync(ingest, Export));
        await ReportsAsync(ingest, "");
        await GetAsync(ingest, "health/ready");
        await setup.Standby.EnsureRunningAsync();
        Assert.Equal(expected, await setup.ReadOnStandbyAsync(ingest, Export));

        // A standby that has stopped replaying is detected even if no event arrives.
        await setup.Processors.AbortAsync();
        await ReportsAsync(ingest, null);
        await setup.Standby.ExecuteAsync("SELECT pg_wal_replay_pause()");
        await ReportsAsync(ingest, "behind");
        await setup.Standby.ExecuteAsync("SELECT pg_promote()");
        await ReportsAsync(ingest, "not a standby");
        Assert.True(await setup.TraceAsync(ingest, Export) is (_, true, false));
    }

    [Fact]
    public async Task A_wrong_or_hanging_replica_is_reported_and_the_primary_responds()
    {
        await using var setup = new ReplicatedPipeline();
        await setup.StartAsync();
        await setup.Processors.AbortAsync();
        var (relay, uri) = TcpProxy.InFrontOf(setup.StandbyUri);
        await using var _ = relay;
        var ingest = await setup.StartIngestAsync(uri.Replace("postgres@", "reader@"));
        await setup.Primary.ExecuteAsync("CREATE ROLE reader LOGIN");
        await ReportsAsync(ingest, null);

        // A query that fails on the standby, here for lack of privileges, runs again on the primary.
        var expected = await GetAsync(ingest, Export);
        await Until.DoneAsync(
            "/health shows the query's error",
            async () =>
            {
                Assert.Equal(expected, await GetAsync(ingest, Export));
                return await GetAsync(ingest, "health");
            },
            health => health.Contains("permission denied")
        );
        await setup.Primary.ExecuteAsync("GRANT pg_read_all_data TO reader");
        Assert.Equal(expected, await setup.ReadOnStandbyAsync(ingest, Export));

        relay.Pause();
        Assert.Equal(expected, await GetAsync(ingest, Export));
        await ReportsAsync(ingest, "");
        relay.Resume();
        await ReportsAsync(ingest, null);

        await setup.Primary.ExecuteAsync("INSERT INTO control.panel_roles VALUES ('reader', 'acme')", "work");
        await ReportsAsync(ingest, "one tenant");
        Assert.Equal(expected, await GetAsync(ingest, Export));

        await ReportsAsync(await setup.StartIngestAsync(setup.Standby.Uri("postgres")), "not a copy");
    }

    [Theory]
    [InlineData("postgres://pipeline:the-password@127.0.0.1:1/pipeline?target_session_attrs=standby", "valid")]
    [InlineData(
        "postgres://pipeline:the-password@127.0.0.1:1" + ",127.0.0.1:2/pipeline",
        "ReplicaConnectionString.*several hosts"
    )]
    [InlineData("Host=127.0.0.1;Password=the-password;Colour", "ReplicaConnectionString is not valid")]
    public async Task Both_hosts_validate_the_replica_connection_string_without_printing_its_password(
        string replica,
        string expected
    )
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        foreach (var host in (string[])["Ingest", "Processors"])
        {
            var (exitCode, output) = await pipeline.CommandAsync(host, ["--validate"], (ReplicaSetting, replica));
            Assert.Matches(expected, output);
            Assert.Equal(expected == "valid" ? 0 : 1, exitCode);
            Assert.DoesNotContain("the-password", output);
        }
    }

    /// <summary>Removes the time of the request from the raw statistics.</summary>
    static string WithoutClock(string body) => Regex.Replace(body, "\"last_updated\":[^,}]*", "");
}
