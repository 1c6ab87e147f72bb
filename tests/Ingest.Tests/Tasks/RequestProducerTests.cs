using System.Security.Cryptography;
using System.Text;
using Npgsql;
using Pipeline.Analysis.Jobs;
using Pipeline.Contracts.Analysis;
using Pipeline.Ingest.Tests.Host;
using Pipeline.Sinks.AnalysisJobs;
using Pipeline.Support;
using Pipeline.Support.Http;

namespace Pipeline.Ingest.Tests.Tasks;

/// <summary>A client that submits a job gets a response even if the delivery report never arrives.</summary>
public sealed class RequestProducerTests
{
    const string Id = "owed",
        Body = """{"request_id":"owed","algorithm":"sum","input":{"values":[1,1]}}""";

    /// <summary>Longer than the test, so that the Kafka client itself never reports a timeout.</summary>
    static readonly TimeSpan DeliveryTimeout = TimeSpan.FromMinutes(2),
        Within = TimeSpan.FromSeconds(30);

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>
    /// The broker hangs, and the host's clock runs ahead of the Kafka client's. The deadline therefore passes without a
    /// delivery report, as it does when a producer is being replaced. The new job's row is deleted before the response,
    /// and its record reaches the topic later.
    /// </summary>
    [Fact]
    public async Task Submit_returns_503_without_a_delivery_report_and_the_retried_job_completes_once()
    {
        TestServers.NeedsRealKafka("how many records a topic has");
        var name = $"owed-{Guid.NewGuid():N}";
        await using var topic = await TestTopic.CreateAsync(name, 1);
        await using var database = await TestDatabase.CreateAsync(name.Replace('-', '_'));
        var broker = TestServers.Kafka.Split(',')[0].Split(':');
        await using var relay = new TcpProxy(
            broker[0],
            int.Parse(broker[1], System.Globalization.CultureInfo.InvariantCulture)
        );
        relay.Pause();
        var clock = new ManualClock(TimeProvider.System.GetUtcNow());
        await using var host = await IngestInProcess.StartAsync(
            $"127.0.0.1:{relay.Port}",
            topic.Name,
            database,
            DeliveryTimeout,
            clock
        );
        Task<TestResponse> SubmitAsync() => host.PostAsync("/api/v1/compute", Body);

        // 1. The row is inserted and the record goes to the Kafka client. Twice the delivery timeout passes without a
        // delivery report.
        var submitting = SubmitAsync();
        await Until.TrueAsync("the job has a row", Within, async () => await CountAsync(database, "state = 1") == 1);
        await Until.TrueAsync("the client gets a response", Within, async () =>
        {
            clock.Advance(DeliveryTimeout / 4);
            // Advance slowly. Other services time their PostgreSQL queries by the same clock, and canceling one query
            // can also cancel the next one on its connection.
            await Task.WhenAny(submitting, Task.Delay(TimeSpan.FromMilliseconds(500)));
            return submitting.IsCompleted;
        });
        var response = await submitting;
        response.AssertProblem(503, "broker_unavailable");
        Assert.Contains(
            new TimeoutException().Message,
            response.Json.GetProperty("detail").GetString(),
            StringComparison.Ordinal
        );
        Assert.NotNull(response.Header("Retry-After"));
        Assert.Equal(
            (0, 404),
            (await CountAsync(database, "true"), (await host.GetAsync($"/api/v1/task/{Id}")).Status)
        );

        // 2. The broker responds again and accepts the pending record, although the client got a 503.
        relay.Resume();
        await Until.TrueAsync("the record is in the topic", Within, async () =>
            (await topic.EndOffsetsAsync()).Values.Sum() == 1
        );
        Assert.Equal(0, await CountAsync(database, "true"));

        // 3. A retry is accepted. There are now two records and one row.
        var again = await SubmitAsync();
        Assert.Equal((202, "submitted"), (again.Status, again.Json.GetProperty("status").GetString()));
        Assert.Equal((2, 1), ((await topic.EndOffsetsAsync()).Values.Sum(), await CountAsync(database, "state = 1")));

        // 4. Both records are processed one after the other, as a processor would.
        await AssertCompletesOnceAsync(database);
        Assert.Equal(
            (202, "completed"),
            (await SubmitAsync() is var last ? last.Status : 0, last.Json.GetProperty("status").GetString())
        );
        Assert.Equal(2, (await topic.EndOffsetsAsync()).Values.Sum());
    }

    static async Task AssertCompletesOnceAsync(TestDatabase database)
    {
        await using var store = NpgsqlDataSource.Create(
            TestServers.PostgresSettings(new Uri(database.Uri).AbsolutePath.Trim('/'))
        );
        var (execution, results) = (
            new JobExecutionStore(store, "one", TimeSpan.FromMinutes(1)),
            new JobResultStore(store)
        );
        var job = new NewJob(
            new JobKey("default", Id),
            SHA256.HashData(Encoding.UTF8.GetBytes(Body)),
            "sum",
            AnalysisPriority.Normal
        );
        var result = new JobResult(job.Key, TaskState.Completed, """{"value":2}""", null, null);
        Assert.Equal([Admission.Execute], await execution.AdmitAsync([(job, true)], Cancellation));
        Assert.Equal(1, await results.WriteAsync([result], Cancellation));
        Assert.Equal([Admission.Finished], await execution.AdmitAsync([(job, true)], Cancellation));
        Assert.Equal(0, await results.WriteAsync([result], Cancellation));
        Assert.Equal(
            ["owed|{1,2,4,7}|1"],
            await database.RowsAsync("SELECT concat_ws('|', request_id, states, attempts) FROM control.tasks", r =>
                r.GetString(0)
            )
        );
    }

    static Task<long> CountAsync(TestDatabase database, string condition) =>
        database.ValueAsync<long>($"SELECT count(*) FROM control.tasks WHERE {condition}");
}
