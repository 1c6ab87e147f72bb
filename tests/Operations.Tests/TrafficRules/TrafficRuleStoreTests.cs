using Pipeline.Contracts.Events;
using Pipeline.Operations.TrafficRules;
using Pipeline.Sinks.TrafficRules;
using Pipeline.Support;

namespace Pipeline.Operations.Tests.TrafficRules;

public sealed class TrafficRuleStoreTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Operators_and_consumers_read_a_rule_as_it_was_added_until_it_is_ended()
    {
        await using var store = await Store.MigratedAsync();
        var (rules, reader) = (new TrafficRuleStore(store.Pool), new TrafficRuleReader(store.Pool));
        var filter = new EventFilter("acme", "ann", "atlas", EventType.Performance, "box");
        var sample = await rules.AddAsync(
            new(TrafficRuleKind.Sample, "ben", TimeSpan.FromHours(1)) { Filter = filter, Keep = 0.25 },
            Cancellation
        );
        var pause = await rules.AddAsync(
            new(TrafficRuleKind.Pause, "ben", TimeSpan.FromHours(1))
            {
                Consumer = "analysis",
                Topic = "t",
                Partition = 2,
            },
            Cancellation
        );
        Assert.Equal(("sample", "performance", true, 0L), (sample!.Kind, sample.Type, sample.InForce, sample.Events));
        Assert.Equal([pause!, sample], await rules.ListAsync(all: false, Cancellation));
        var (events, pauses) = await reader.ReadAsync(Cancellation);
        Assert.Equal(new EventRule(sample.Id, TrafficRuleKind.Sample, filter, 0.25), Assert.Single(events).Rule);
        Assert.Equal(new PauseRule(pause!.Id, "analysis", "t", 2), Assert.Single(pauses).Rule);

        Assert.True(await rules.EndAsync(sample.Id, "eve", Cancellation) is { InForce: false, EndedBy: "eve" });
        Assert.Empty((await reader.ReadAsync(Cancellation)).Events);
        Assert.Equal(2, (await rules.ListAsync(all: true, Cancellation)).Count);
    }

    [Fact]
    public async Task A_replay_reads_the_applied_offsets_within_its_range()
    {
        await using var store = await Store.MigratedAsync();
        await store.AcquireWriterAsync();
        var rule = await new TrafficRuleStore(store.Pool).AddAsync(
            new(TrafficRuleKind.Drop, "ben", TimeSpan.FromHours(1)),
            Cancellation
        );
        await store.ExecuteAsync("INSERT INTO rev_1.switched SELECT log_id, $1, 2, 9, 7 FROM rev_1.offsets", rule!.Id);
        var range = Assert.Single(
            await new TrafficRuleReader(store.Pool).ReadRangesAsync(Store.PartitionOf(), 0, 5, Cancellation)
        );
        Assert.Equal((rule.Id, 2, 5), (range.Rule.Id, range.From, range.To));
    }
}
