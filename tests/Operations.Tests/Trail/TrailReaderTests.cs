using System.Text;
using Pipeline.Contracts;
using Pipeline.Operations.Trail;
using Pipeline.Support;
using static Pipeline.Helpers.Samples.Rows;

namespace Pipeline.Operations.Tests.Trail;

public sealed class TrailReaderTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task An_offset_is_stored_dead_lettered_passed_or_in_flight()
    {
        await using var store = await Store.MigratedAsync();
        var batch = Batch(0, 3, Row(0));
        batch.DeadLetters.Add(DeadLetter(1));
        await (await store.AcquireWriterAsync()).WriteAsync(batch, Cancellation);
        var reader = new TrailReader(store.Pool);
        var trails = await Task.WhenAll(
            Enumerable
                .Range(0, 4)
                .Select(offset => reader.FindAsync(Store.PartitionOf().Topic, 0, offset, Cancellation))
        );
        Assert.Equal(["stored", "dead_letter", "passed", "in_flight"], trails.Select(t => t.State));
        Assert.Equal(1, Assert.Single(trails[1].DeadLetters).Offset);
        Assert.Equal("unknown", (await reader.FindAsync("other", 0, 0, Cancellation)).State);
    }

    [Theory]
    [InlineData("closed_at = NULL", "dead_letter")]
    [InlineData("closed_at = now()", "redriven")]
    [InlineData("closed_at = now(), discarded = true", "discarded")]
    public async Task A_dead_letter_is_found_by_an_upper_case_id_and_by_its_shown_position_with_its_outcome(
        string change,
        string state
    )
    {
        await using var store = await Store.MigratedAsync();
        var (batch, id) = (Batch(0, 1), Id(0xabcdef));
        batch.DeadLetters.Add(DeadLetter(0));
        await (await store.AcquireWriterAsync()).WriteAsync(batch, Cancellation);
        var value = Convert.ToHexString(
            Encoding.ASCII.GetBytes($$"""{"event_id":"{{id.ToString().ToUpperInvariant()}}"}""")
        );
        await store.ExecuteAsync($@"UPDATE rev_1.dead_letters SET value = '\xff00{value}', {change}");
        var (reader, topic) = (new TrailReader(store.Pool), Store.PartitionOf().Topic);

        var byId = await reader.FindAsync("default", id, Cancellation);
        var byOffset = await reader.FindAsync(topic, 0, 0, Cancellation);

        Assert.Equal((state, state), (byId.State, byOffset.State));
        Assert.Equal($"{topic}/0/0", byId.Steps.Single(s => s.Step == "logged").Detail);
    }

    [Theory]
    [InlineData(-1_000_000_000_000_000, false)]
    [InlineData(-62_135_596_800_001, false)]
    [InlineData(-62_135_596_800_000, true)]
    [InlineData(1_700_000_000_000, true)]
    [InlineData(1_000_000_000_000_000, false)]
    public async Task An_event_is_found_whatever_time_the_sender_reported(long sentAtMs, bool isDate)
    {
        await using var store = await Store.MigratedAsync();
        var header = new IngestHeader(1_700_000_000_000, "default", "b", 3, sentAtMs, null, null).Encode();
        await (await store.AcquireWriterAsync()).WriteAsync(Batch(0, 1, Row(0)), Cancellation);
        await store.ExecuteAsync($@"UPDATE rev_1.events SET header = '\x{Convert.ToHexString(header)}'");
        var trail = await new TrailReader(store.Pool).FindAsync("default", Id(0), Cancellation);
        Assert.Equal("stored", trail.State);
        Assert.Contains(trail.Steps, s => s.Detail == "by Ingest, batch b, event 3");
        Assert.Equal(isDate, trail.Steps.Any(s => s.Step == "sent"));
    }
}
