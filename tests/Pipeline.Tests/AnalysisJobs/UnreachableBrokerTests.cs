using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.AnalysisJobs;

/// <summary>Submits analysis jobs while Ingest's broker accepts connections but never responds.</summary>
[Release]
public sealed class UnreachableBrokerTests
{
    const string Request = """{"request_id":"a","algorithm":"sum","input":{"values":[1,1]}}""";

    static readonly TimeSpan DeliveryTimeout = TimeSpan.FromSeconds(2),
        Within = TimeSpan.FromSeconds(60);

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Submit_returns_503_without_a_row_while_Kafka_hangs_and_a_later_retry_completes_once()
    {
        await using var queues = RabbitQueues.Create(consumer: "analysis");
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(1);
        var broker = TestServers.Kafka.Split(',')[0].Split(':');
        await using var relay = new TcpProxy(broker[0], int.Parse(broker[1], CultureInfo.InvariantCulture));
        relay.Pause();
        await pipeline.StartProcessorsAsync([
            .. queues.Settings,
            ("Pipeline__Processors__Roles", "analysis,results-postgres,failures"),
            ("Pipeline__Analysis__Python", "off"),
        ]);
        var api = (
            await pipeline.LaunchIngestAsync(
                ("Pipeline__Kafka__BootstrapServers", $"127.0.0.1:{relay.Port}"),
                ("Pipeline__Kafka__DeliveryTimeout", $"{DeliveryTimeout}")
            )
        ).Url;
        await Until.TrueAsync("the schema exists", Within, pipeline.Database.HasSchemaAsync);

        // Submit twice, to show that a rejected request doesn't block its retry.
        for (var i = 0; i < 2; i++)
        {
            var started = Stopwatch.GetTimestamp();
            var (status, problem) = await ComputeAsync(api);
            Assert.Equal((503, "broker_unavailable"), (status, problem.GetProperty("code").GetString()));
            Assert.Contains("timed out", problem.GetProperty("detail").GetString(), StringComparison.Ordinal);
            Assert.True(Stopwatch.GetElapsedTime(started) >= DeliveryTimeout / 2, "rejected before the timeout");
            Assert.Equal(0, await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM control.tasks"));
        }

        relay.Resume();
        await Until.TrueAsync(
            "the request is accepted",
            Within,
            async () => (await ComputeAsync(api)).Status,
            status => status == 202
        );
        var task = await PipelineUnderTest.Http.GetFromJsonAsync<JsonElement>(
            new Uri(api, "api/v1/task/a?wait=30"),
            Cancellation
        );
        Assert.Equal(
            ("completed", 2),
            (task.GetProperty("status").GetString(), task.GetProperty("result").GetProperty("value").GetInt32())
        );
        await queues.WaitUntilEmptyAsync();
        Assert.Equal(
            ["a|7|1|1"],
            await pipeline.Database.RowsAsync(
                "SELECT concat_ws('|', request_id, state, attempts, (SELECT count(*) FROM unnest(states) s WHERE s >= 7)) FROM control.tasks",
                r => r.GetString(0)
            )
        );
        Assert.Equal(0, await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.dead_letters"));
    }

    static async Task<(int Status, JsonElement Body)> ComputeAsync(Uri api)
    {
        using var response = await PipelineUnderTest.Http.PostAsync(
            new Uri(api, "api/v1/compute"),
            new StringContent(Request, Encoding.UTF8, "application/json"),
            Cancellation
        );
        return ((int)response.StatusCode, await response.Content.ReadFromJsonAsync<JsonElement>(Cancellation));
    }
}
