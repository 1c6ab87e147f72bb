using System.Globalization;
using Npgsql;
using Pipeline.Analysis.Jobs;
using Pipeline.Ingest.Tests.Host;
using Pipeline.Support;

namespace Pipeline.Ingest.Tests.Tasks;

/// <summary>A client resubmits a job that was abandoned because no processor had read its record.</summary>
public sealed class AbandonedJobResubmitTests
{
    const string Body = """{"request_id":"again","algorithm":"sum","input":{"values":[1,1]}}""";

    static readonly TimeSpan Within = TimeSpan.FromSeconds(30);

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_resubmitted_job_restarts_with_a_new_record_and_a_different_request_with_its_id_gets_409()
    {
        TestServers.NeedsRealKafka("how many records a topic has");
        var name = $"again-{Guid.NewGuid():N}";
        await using var topic = await TestTopic.CreateAsync(name, 1);
        await using var database = await TestDatabase.CreateAsync(name.Replace('-', '_'));
        await using var host = await IngestInProcess.StartAsync(
            TestServers.Kafka,
            topic.Name,
            database,
            TimeSpan.FromSeconds(10)
        );
        Assert.Equal(202, (await host.PostAsync("/api/v1/compute", Body)).Status);
        await AbandonAsync(database);
        (await host.PostAsync("/api/v1/compute", Body.Replace("1,1", "1,2", StringComparison.Ordinal))).AssertProblem(
            409,
            "request_conflict"
        );

        var again = await host.PostAsync("/api/v1/compute", Body);
        Assert.Equal((202, "submitted"), (again.Status, again.Json.GetProperty("status").GetString()));
        Assert.Equal(2, (await topic.EndOffsetsAsync()).Values.Sum());
        Assert.Equal(["{1}|0|f"], await RowsAsync(database));
        Assert.Equal("submitted", (await host.GetAsync("/api/v1/task/again")).Json.GetProperty("status").GetString());
    }

    /// <summary>
    /// A processor doesn't execute the record of an abandoned job, so that record alone must not lead to a 202.
    /// </summary>
    [Fact]
    public async Task A_job_abandoned_while_waiting_for_the_broker_is_produced_again_before_the_response()
    {
        TestServers.NeedsRealKafka("how many records a topic has");
        var name = $"again-{Guid.NewGuid():N}";
        await using var topic = await TestTopic.CreateAsync(name, 1);
        await using var database = await TestDatabase.CreateAsync(name.Replace('-', '_'));
        var broker = TestServers.Kafka.Split(',')[0].Split(':');
        await using var relay = new TcpProxy(broker[0], int.Parse(broker[1], CultureInfo.InvariantCulture));
        relay.Pause();
        var clock = new ManualClock(TimeProvider.System.GetUtcNow());
        await using var host = await IngestInProcess.StartAsync(
            $"127.0.0.1:{relay.Port}",
            topic.Name,
            database,
            TimeSpan.FromMinutes(2),
            clock
        );

        var submitting = host.PostAsync("/api/v1/compute", Body);
        await Until.TrueAsync("the job has a row", Within, async () => (await RowsAsync(database)).Count == 1);
        await AbandonAsync(database);
        clock.Advance(TimeSpan.FromSeconds(1));
        relay.Resume();
        var response = await submitting;
        Assert.Equal((202, "submitted"), (response.Status, response.Json.GetProperty("status").GetString()));
        Assert.Equal(2, (await topic.EndOffsetsAsync()).Values.Sum());
        Assert.Equal(["{1}|0|f"], await RowsAsync(database));
    }

    static async Task AbandonAsync(TestDatabase database)
    {
        await using var store = NpgsqlDataSource.Create(
            TestServers.PostgresSettings(new Uri(database.Uri).AbsolutePath.Trim('/'))
        );
        await Until.TrueAsync("the job is abandoned", Within, async () =>
            await new JobResultStore(store).AbandonUnreadAsync(TimeSpan.Zero, Cancellation) == 1
        );
        Assert.Equal(["{1,8}|0|not_read|t"], await RowsAsync(database));
    }

    static Task<List<string>> RowsAsync(TestDatabase database) =>
        database.RowsAsync(
            "SELECT concat_ws('|', states, attempts, error_code, finished_at IS NOT NULL) FROM control.tasks",
            r => r.GetString(0)
        );
}
