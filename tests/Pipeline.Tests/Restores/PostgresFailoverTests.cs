using Npgsql;
using Pipeline.Pipeline.Tests.AnalysisJobs;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Restores;

[Release]
public sealed class PostgresFailoverTests
{
    const string JobsSql = "SELECT coalesce(string_agg(concat(request_id, ' ', state), ', '), '') FROM control.tasks";

    [Fact]
    public async Task Idle_consumers_store_the_records_again_that_a_promoted_replica_is_missing()
    {
        await using var primary = await OwnPostgres.StartAsync();
        await using var replica = await primary.StartStandbyAsync();
        await using var relay = new TcpProxy("127.0.0.1", primary.Port);
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(1);
        Task StartAsync(string roles) =>
            pipeline.StartProcessorsAsync(
                ("Pipeline__Postgres__ConnectionString", OwnPostgres.UriAt(relay.Port, "postgres")),
                ("Pipeline__Processors__Roles", roles),
                ("Pipeline__Analysis__Python", "off")
            );
        await StartAsync("events-postgres,analysis");
        await pipeline.Topic.PublishAsync(NumberedEvents.Of("early", 5));
        await pipeline.Requests.PublishAsync([JobCalls.Record("job", JobCalls.Sum("job", 1))]);
        await ReturnsAsync(replica, "SELECT (to_regclass('pipeline.events') IS NOT NULL)::text", "true");
        await ReturnsAsync(replica, NumberedEvents.CountsSql, "early 5/5");
        await ReturnsAsync(replica, JobsSql, "job 4");

        await replica.StopAsync();
        await StartAsync("results-postgres");
        await pipeline.Topic.PublishAsync(NumberedEvents.Of("late", 10));
        await ReturnsAsync(primary, NumberedEvents.CountsSql, "early 5/5, late 10/10");
        await ReturnsAsync(primary, JobsSql, "job 7");

        await primary.StopAsync();
        await replica.EnsureRunningAsync();
        await replica.ExecuteAsync("SELECT pg_promote()");
        await ReturnsAsync(replica, NumberedEvents.CountsSql, "early 5/5");
        relay.RedirectTo(replica.Port);

        await ReturnsAsync(replica, NumberedEvents.CountsSql, "early 5/5, late 10/10");
        await ReturnsAsync(replica, JobsSql, "job 7");
        await ReturnsAsync(replica, "SELECT count(*)::text FROM control.incidents", "0");
    }

    static Task ReturnsAsync(OwnPostgres server, string sql, string expected) =>
        Until.DoneAsync(
            $"the query returns {expected}",
            async () =>
            {
                await using var connection = server.NewConnection("postgres");
                await connection.OpenAsync();
                await using var command = new NpgsqlCommand(sql, connection);
                return (string?)await command.ExecuteScalarAsync();
            },
            result => result == expected
        );
}
