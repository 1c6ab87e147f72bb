using System.Text.Json;
using Pipeline.Contracts.Events;
using Pipeline.Helpers.Samples;
using Pipeline.Hosting.Http;
using Pipeline.Ingest.Events;
using static Pipeline.Helpers.Samples.Bodies;

namespace Pipeline.Unit.Tests.Ingest.Events;

public sealed class BatchAnswerTests
{
    const string Id = "0190a2c4-5b1e-7c3d-8a5f-0123456789ab";
    static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch.AddYears(54);

    [Fact]
    public async Task A_fully_accepted_batch_returns_success_without_results()
    {
        var json = await SerializeResponseAsync([Performance, Performance], Verdict.Accepted, Verdict.Accepted);
        Assert.Equal(
            """{"status":"success","message":"2 events accepted. Some have no event_id; they count once if the same body is sent again","batch_id":"b-1","timestamp":"2024-01-01T00:00:00Z","processed_count":2,"total_count":2,"results":[],"warnings":[]}""",
            json
        );
    }

    [Fact]
    public async Task Events_that_were_not_accepted_are_listed_with_their_index_id_and_reason()
    {
        string[] events = [Performance, Event("u", Id), Performance, Event("", Id), "{}"];
        using var response = JsonDocument.Parse(
            await SerializeResponseAsync(
                events,
                Verdict.Accepted,
                Verdict.Retry,
                Verdict.Retry,
                Verdict.Rejected,
                Verdict.Rejected
            )
        );
        Assert.Equal(
            ("partial", 1, 5),
            (
                response.RootElement.GetProperty("status").GetString(),
                response.RootElement.GetProperty("processed_count").GetInt32(),
                response.RootElement.GetProperty("total_count").GetInt32()
            )
        );
        var results = response
            .RootElement.GetProperty("results")
            .EnumerateArray()
            .Select(r =>
                (
                    r.GetProperty("index").GetInt32(),
                    r.GetProperty("event_id").GetString(),
                    r.GetProperty("verdict").GetString(),
                    r.GetProperty("reason").GetString()
                )
            )
            .ToList();
        Assert.Equal(
            [
                (1, Id, "retry", "not_acknowledged"),
                (2, EventIdentity.FromBatch("b-1", 2, Performance.Bytes()).ToString(), "retry", "not_acknowledged"),
                (3, null, "rejected", "invalid_length"),
                (4, null, "rejected", "missing_field"),
            ],
            results
        );
        Assert.All(response.RootElement.GetProperty("results").EnumerateArray(), r =>
            Assert.NotEmpty(r.GetProperty("detail").GetString()!)
        );
    }

    [Fact]
    public async Task Timestamps_are_validated_after_the_whole_envelope_is_read()
    {
        const long received = 1_704_067_200_000_000;
        using var batch = await BatchAsync([
            Performance.Replace("2024-01-01T00:00:00Z", "2024-01-02T00:00:00.000001Z", StringComparison.Ordinal),
            Performance,
            Performance.Replace("2024", "1999", StringComparison.Ordinal),
            Performance.Replace("2024", "0001", StringComparison.Ordinal),
            Performance.Replace("2024", "9999", StringComparison.Ordinal),
        ]);
        batch.ValidateTimestamps(received);
        Assert.Equal(
            [Verdict.Rejected, Verdict.Pending, Verdict.Rejected, Verdict.Rejected, Verdict.Rejected],
            Enumerable.Range(0, 5).Select(i => batch[i].Verdict)
        );
        Assert.Equal(new EventFault(FaultReason.TimestampOutOfRange, "timestamp"), batch[4].Fault);
    }

    static async Task<string> SerializeResponseAsync(string[] events, params Verdict[] verdicts)
    {
        using var batch = await BatchAsync(events);
        for (var i = 0; i < verdicts.Length; i++)
            batch[i].Verdict = verdicts[i];
        return JsonSerializer.Serialize(BatchAnswer.Create(batch, Now, null), ApiJson.Options);
    }

    static async Task<EventBatch> BatchAsync(string[] events)
    {
        var body = new RequestBody(new InFlightBytes(1 << 20), 1 << 20);
        Assert.Null(
            await body.ReadAsync(
                Request(new MemoryStream(Batch(events).Bytes())).Request,
                TestContext.Current.CancellationToken
            )
        );
        var batch = new EventBatch(body);
        Assert.Null(BatchReader.Read(batch));
        return batch;
    }
}
