using System.Text;
using System.Text.Json.Nodes;
using Confluent.Kafka;
using Pipeline.Contracts;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Privacy;

/// <summary>
/// A user is erased while their dead letter is being redriven, so the redriven record reaches the topic after the
/// erasure.
/// </summary>
[Slow]
public sealed class RedriveErasureTests
{
    static readonly IngestHeader Received = new(1_714_521_600_000, Topics.DefaultTenant, "b", 0, null, null, null);

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    static byte[] Value(string project) =>
        Encoding.UTF8.GetBytes(
            $$$"""{"event_type":"error","timestamp":"2024-05-01T00:00:00Z","user_id":"ann"{{{project}}},"data":{"type":"t","message":"m"}}"""
        );

    static TopicRecord Record(byte[] value, params (string Name, byte[] Value)[] headers)
    {
        var record = new TopicRecord("ann"u8.ToArray(), value, 0, new Headers { { "ingest", Received.Encode() } });
        foreach (var (name, text) in headers)
            record.Headers!.Add(name, text);
        return record;
    }

    [Fact]
    public async Task A_record_redriven_after_an_erasure_is_dropped_whether_it_is_valid_or_not()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        await pipeline.StartProcessorsAsync();
        var ingest = await pipeline.StartIngestAsync(("Pipeline__Ingest__Operations", "true"));
        await pipeline.Topic.PublishAsync([Record(Value(""))]);
        await pipeline.WaitUntilStoredAsync();
        var redrive = Assert.Single(
            await pipeline.Database.RowsAsync("SELECT topic_id, value FROM pipeline.dead_letters", r =>
                RedriveHeader.Of(r.GetString(0), 0, 0, r.GetFieldValue<byte[]>(1), Received)
            )
        );

        using var accepted = await PipelineUnderTest.Http.DeleteAsync(
            new Uri(ingest.Url, "api/v1/events/events/ann"),
            Cancellation
        );
        var receipt = accepted.Headers.Location!;
        await Until.DoneAsync(
            "the erasure is done",
            async () =>
                (string?)
                    JsonNode.Parse(
                        await PipelineUnderTest.Http.GetStringAsync(
                            new Uri(ingest.Url, receipt.OriginalString),
                            Cancellation
                        )
                    )!["status"],
            status => status == "done"
        );
        Assert.Equal(0, await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.dead_letters"));

        var header = (Topics.RedriveHeaderName, redrive.Encode());
        await pipeline.Topic.PublishAsync([Record(Value(""), header), Record(Value(",\"project_id\":\"p\""), header)]);
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal(
            ["dead_lettered 1", "dropped 2"],
            await pipeline.Database.RowsAsync("SELECT outcome || ' ' || n FROM pipeline.outcomes ORDER BY 1", r =>
                r.GetString(0)
            )
        );
        Assert.Equal(
            0,
            await pipeline.Database.ValueAsync<long>(
                "SELECT (SELECT count(*) FROM pipeline.events) + (SELECT count(*) FROM pipeline.dead_letters)"
            )
        );
        await pipeline.Conservation.AssertAlwaysZeroAsync();
    }
}
