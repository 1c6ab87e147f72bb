using Npgsql;
using Pipeline.Pipeline.Tests.AnalysisJobs;
using Pipeline.Pipeline.Tests.ServerSettings;
using Pipeline.Support;
using static Pipeline.Pipeline.Tests.Schedules.AlertingHosts;

namespace Pipeline.Pipeline.Tests.Schedules;

[Slow]
public sealed class FailingRunTests
{
    const string Frames = "'name':'frame','metric':'max','value':'data.ms'";

    [Fact]
    [ChildProcess]
    public async Task A_hanging_algorithm_gets_one_job_and_a_killed_processor_loses_no_run()
    {
        await using var hosts = await StartAsync(
            ("endless", "time.sleep(1000)"),
            ("as_mask", "return {'anomalies': [value > 1000 for value in data]}"),
            ("no_module", "import not_installed"),
            ("slow", "time.sleep(3); return {'anomalies': [i for i, value in enumerate(data) if value > 1000]}")
        );
        await hosts.SendAsync(Enumerable.Range(0, 7).Select(i => Event("frame", 1, $"'ms':9000,'sensor':'s{i}'")));
        await JobCalls.PythonAsync(hosts.Processors);
        await hosts.PutAsync("hangs", Limit($"{Frames},'each':'data.sensor'", "endless", "'timeout_seconds':4,"));
        await hosts.PutAsync("mask", Limit(Frames, "as_mask"));
        await hosts.PutAsync("import", Limit(Frames, "no_module"));

        await hosts.AlertsAreAsync("ScheduleFailing hangs", "ScheduleFailing mask", "ScheduleFailing import");
        Assert.Equal(1, await hosts.Pipeline.CountAsync("pipeline.scheduled_results WHERE schedule = 'hangs'"));
        await Steps.DoctorReportsAsync(hosts.Ingest, hosts.Processors, "endless");

        await hosts.PutAsync("removed", Limit(Frames, "endless"));
        await HasJobAsync("removed", "running");
        await hosts.CallAsync(HttpMethod.Delete, "schedules/removed");
        await HasJobAsync("removed", "cancelled");

        await hosts.PutAsync("killed", Limit(Frames, "slow"));
        await HasJobAsync("killed", "running");
        await hosts.Processors.KillAsync();
        await hosts.StartProcessorsAsync();
        Assert.Equal("firing", await hosts.StateAsync("killed"));
        Assert.Equal(1, await hosts.Pipeline.CountAsync("pipeline.scheduled_results WHERE schedule = 'killed'"));

        Task HasJobAsync(string schedule, string state) =>
            Until.TrueAsync($"the job of {schedule} is {state}", Within, async () =>
                await hosts.Pipeline.CountAsync(
                    $"pipeline.scheduled_results WHERE schedule = '{schedule}' AND state = '{state}'"
                ) == 1
            );
    }

    [Fact]
    public async Task A_run_that_loses_its_connection_is_tried_again_without_RabbitMQ()
    {
        await using var hosts = await StartAsync();
        await hosts.SendAsync(Event("frame", 1, "'ms':9000"));
        await hosts.Pipeline.WaitUntilStoredAsync();
        await using (
            var blocker = new NpgsqlConnection(
                TestServers.PostgresSettings(new Uri(hosts.Pipeline.Database.Uri).AbsolutePath[1..]).ConnectionString
            )
        )
        {
            await blocker.OpenAsync(TestContext.Current.CancellationToken);
            await using var command = new NpgsqlCommand("BEGIN; LOCK control.readable_interactions", blocker);
            await command.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
            await hosts.PutAsync("blip", Limit(Frames));
            await Until.TrueAsync("the job's connection is ended", Within, () =>
                hosts.Pipeline.Database.ValueAsync<bool>(
                    """
                    SELECT count(pg_terminate_backend(pid)) > 0 FROM pg_stat_activity
                    WHERE datname = current_database() AND wait_event_type = 'Lock' AND query LIKE '%internal_event%'
                    """
                )
            );
            command.CommandText = "ROLLBACK";
            await command.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
        }

        await hosts.AlertsAreAsync("AnalysisAnomaly blip");
        Assert.Equal(
            ["unavailable", "completed"],
            await hosts.Pipeline.Database.RowsAsync(
                "SELECT coalesce(error_code, state) FROM pipeline.scheduled_results ORDER BY finished_at",
                r => r.GetString(0)
            )
        );
    }
}
