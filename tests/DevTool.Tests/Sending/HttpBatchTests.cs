using System.Globalization;
using System.Text;
using System.Text.Json;
using Pipeline.Cli.Demo.Simulation;
using Pipeline.Contracts.Events;
using Pipeline.DevTool.Sending;

namespace Pipeline.DevTool.Tests.Sending;

public sealed class HttpBatchTests
{
    static readonly DateTimeOffset Now = new(2026, 11, 20, 12, 0, 0, TimeSpan.Zero);

    static HttpBatch Batch(long skewMs = 0)
    {
        var batch = new HttpBatch("sim-1-1", skewMs);
        for (var i = 0; i < 3; i++)
            batch.Add(
                new SimulatedEvent(
                    EventType.Error,
                    0,
                    0,
                    0,
                    skewMs,
                    IsDuplicate: false,
                    Encoding.UTF8.GetBytes($$"""{"n":{{i}}}""")
                )
            );
        return batch;
    }

    [Fact]
    public void The_body_has_a_sent_at_from_the_senders_skewed_clock()
    {
        using var body = JsonDocument.Parse(Batch(skewMs: -90_000).Body(Now));
        Assert.Equal("sim-1-1", body.RootElement.GetProperty("batch_id").GetString());
        Assert.Equal(3, body.RootElement.GetProperty("events").GetArrayLength());
        Assert.Equal(
            Now.AddSeconds(-90),
            DateTimeOffset.Parse(body.RootElement.GetProperty("sent_at").GetString()!, CultureInfo.InvariantCulture)
        );
    }

    [Fact]
    public void Events_missing_from_the_results_count_as_accepted_and_retryable_events_stay_pending()
    {
        var (batch, tally) = (Batch(), new SendCounts());
        batch.Settle(
            new Dictionary<int, (string, string)>
            {
                [0] = ("rejected", "missing_field"),
                [2] = ("retry", "not_acknowledged"),
            },
            tally
        );
        Assert.Equal((1, 1, 1), (tally.Accepted, tally.Rejected, batch.Pending));
        Assert.Equal("""[{"n":2}]""", Events(batch));
        batch.Settle(new Dictionary<int, (string, string)>(), tally);
        Assert.Equal((2, 1, 0), (tally.Accepted, tally.Rejected, batch.Pending));
    }

    [Fact]
    public void Rejecting_the_whole_batch_counts_every_event_as_rejected()
    {
        var (batch, tally) = (Batch(), new SendCounts());
        batch.RefuseAll("nothing_valid", tally);
        Assert.Equal((0, 3, 0), (tally.Accepted, tally.Rejected, batch.Pending));
    }

    static string Events(HttpBatch batch)
    {
        using var body = JsonDocument.Parse(batch.Body(Now));
        return body.RootElement.GetProperty("events").GetRawText();
    }
}
