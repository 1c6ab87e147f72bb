using Microsoft.Extensions.Logging.Abstractions;
using Npgsql;
using Pipeline.Ingest.Events;
using Pipeline.Sinks.IngestCounts;
using Pipeline.Support.Http;
using static Pipeline.Helpers.Samples.Bodies;

namespace Pipeline.Ingest.Tests.Events;

/// <summary>Rejected and dropped events are counted, and the counts are saved outside the request path.</summary>
public sealed class IngestCountsTests
{
    [Fact]
    [Release]
    public async Task Counts_of_rejected_and_dropped_events_appear_once_saved_and_are_flushed_at_shutdown()
    {
        await using var host = await StatisticsHost.StartAsync();
        // While the table is locked, requests are still served and the counts stay in memory.
        var locked = await host.Database!.LockAsync("control.ingest_counts");
        (
            await host.PostAsync("""{"batch_id":"b","metadata":{"dropped":7,"tool":"t"},"events":[{},[]]}""")
        ).AssertProblem(422, "nothing_valid");
        (await host.PostAsync("{")).AssertProblem(400, "malformed_json");
        await host.Process.WaitForLogAsync(
            "Saving the counts of rejected and dropped events failed",
            TimeSpan.FromSeconds(30)
        );
        await locked.DisposeAsync();
        await Until.TrueAsync("the counts are shown", TimeSpan.FromSeconds(30), async () =>
            (await host.GetAsync("/api/v1/stats/quality")).Json.GetProperty("client_dropped").GetInt32() > 0
        );
        var quality = (await host.GetAsync("/api/v1/stats/quality")).Json;
        Assert.Equal(
            (7, """{"missing_field":1,"not_an_object":1}""", """{"malformed_json":1}"""),
            (
                quality.GetProperty("client_dropped").GetInt32(),
                quality.GetProperty("rejected").GetRawText(),
                quality.GetProperty("refused_batches").GetRawText()
            )
        );
        Assert.Contains("crash", quality.GetProperty("notes").GetRawText(), StringComparison.Ordinal);

        // A dropped count that isn't a whole number in range is ignored. So is that of a batch that must be retried,
        // because the retry carries it again.
        foreach (var dropped in (string[])["-1", "1.5", "1e30", "\"3\"", "null", "[5]", "{\"a\":1}", "1000000001"])
            (
                await host.PostAsync($$"""{"batch_id":"b","metadata":{"dropped":{{dropped}}},"events":[{}]}""")
            ).AssertProblem(422, "nothing_valid");
        (
            await host.PostAsync($$"""{"batch_id":"b","metadata":{"dropped":1000},"events":[{{Performance}}]}""")
        ).AssertProblem(503, "broker_unavailable");
        (await host.PostAsync("""{"batch_id":"b","metadata":{"dropped":1},"events":[{}]}""")).AssertProblem(
            422,
            "nothing_valid"
        );
        // A client that gives each batch a unique id resends one. Its dropped count is added only once.
        for (var attempt = 0; attempt < 3; attempt++)
            (
                await host.PostAsync(
                    $$"""{"batch_id":"0190a2c4-5b1e-7c3d-8a5f-0123456789ab","metadata":{"dropped":20},"sent_at":"2026-12-10T10:00:0{{attempt}}Z","events":[{}]}"""
                )
            ).AssertProblem(422, "nothing_valid");
        Assert.Equal(0, await host.Process.StopAsync(TimeSpan.FromSeconds(60)));
        Assert.Equal(
            (28, 13),
            (await SumAsync(host, "client_dropped", ""), await SumAsync(host, "rejected", "missing_field"))
        );
    }

    [Fact]
    public async Task Counts_that_cannot_be_saved_are_kept_up_to_a_limit()
    {
        await using var unreachable = NpgsqlDataSource.Create("Host=127.0.0.1;Port=1;Username=nobody;Timeout=1");
        using var counts = new IngestCounts(
            new IngestCountWriter(unreachable),
            TimeProvider.System,
            NullLogger<IngestCounts>.Instance
        );
        for (var i = 0; i < IngestCounts.MaxPendingEntries + 10; i++)
            counts.Add("tenant", IngestCount.Rejected, $"reason-{i}", 1);
        await Assert.ThrowsAnyAsync<NpgsqlException>(counts.FlushAsync);
        Assert.Equal(IngestCounts.MaxPendingEntries, counts.PendingEntries);
    }

    static Task<int> SumAsync(IngestUnderTest host, string kind, string reason) =>
        host.Database!.ValueAsync<int>(
            "SELECT coalesce(sum(n), 0)::int FROM control.ingest_counts WHERE tenant = 'default' AND kind = $1 AND reason = $2",
            kind,
            reason
        );
}
