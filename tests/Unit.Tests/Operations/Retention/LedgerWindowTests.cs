using Pipeline.Operations.Retention;

namespace Pipeline.Unit.Tests.Operations.Retention;

public sealed class LedgerWindowTests
{
    static readonly DateTime Now = new(2024, 5, 1, 0, 0, 0, DateTimeKind.Utc);

    static TopicRetention Topic(int? days, string name = "events", bool usesLogAppendTime = true) =>
        new(name, days is { } d ? TimeSpan.FromDays(d) : null, TimeSpan.FromDays(1), usesLogAppendTime);

    [Fact]
    public void By_default_ids_are_kept_seven_days_longer_than_the_topic_that_keeps_records_longest()
    {
        var window = LedgerWindow.Of(null, [Topic(3), Topic(30, "long"), Topic(7)]);
        Assert.Equal((TimeSpan.FromDays(37), null), (window.Length, window.Error));
        Assert.Equal(TimeSpan.FromDays(1), window.Step);
        Assert.Equal(TimeSpan.FromDays(40), LedgerWindow.Of(TimeSpan.FromDays(40), [Topic(30)]).Length);
        Assert.Null(LedgerWindow.Of(TimeSpan.FromDays(37), [Topic(30)]).Error);
    }

    [Fact]
    public void A_shorter_window_is_rejected_with_both_durations_and_the_topic()
    {
        var error = LedgerWindow.Of(TimeSpan.FromDays(36.5), [Topic(3), Topic(30, "long")]).Error!;
        foreach (
            var part in (string[])["Pipeline:Retention:Ledger", "36.5 days", "long", "30 days", "2592000000", "37 days"]
        )
            Assert.Contains(part, error, StringComparison.Ordinal);
    }

    [Fact]
    public void A_topic_with_unlimited_retention_requires_an_unlimited_window()
    {
        var window = LedgerWindow.Of(null, [Topic(3), Topic(null, "endless")]);
        Assert.Equal((null, null), (window.Length, window.Error));
        window = LedgerWindow.Of(TimeSpan.FromDays(1000), [Topic(3), Topic(null, "endless")]);
        Assert.Equal((null, null), (window.Length, window.Error));
    }

    [Fact]
    public void A_backlog_in_a_managed_topic_holds_trimming_however_old_it_is()
    {
        var managed = Topic(7) with { OldestRecordAt = Now.AddDays(-50) };
        var window = LedgerWindow.Of(null, [managed]);
        var stopped = new PartitionPosition("events", 0, 5, Now.AddDays(-40));

        Assert.Equal(TimeSpan.FromDays(14), window.Length);
        Assert.Equal(Now.AddDays(-40), window.Slowest(Now, [new(stopped, false)]).At);
        Assert.Equal(Now.AddDays(-50), window.Slowest(Now, [new(stopped with { NewestLoggedAt = null }, false)]).At);
        Assert.Equal(Now.AddDays(-50), managed.KeepsFrom(Now));
        Assert.Equal(Now.AddDays(-8), (managed with { OldestRecordAt = Now }).KeepsFrom(Now));
    }

    [Fact]
    public void The_slowest_partition_limits_trimming_and_a_fully_stored_one_does_not()
    {
        var window = LedgerWindow.Of(null, [Topic(10), Topic(30, "producers", usesLogAppendTime: false)]);
        Assert.Equal((Now, null), window.Slowest(Now, []));
        var silent = new PartitionPosition("events", 0, 5, Now.AddYears(-1));
        var busy = new PartitionPosition("events", 1, 5, Now.AddMinutes(-1));
        var lagging = new PartitionPosition("events", 2, 5, Now.AddDays(-4));
        Assert.Equal(
            (Now, null),
            window.Slowest(
                Now,
                [new(silent, true), new(lagging, true), new(silent with { NewestLoggedAt = null }, true)]
            )
        );
        Assert.Equal((Now.AddMinutes(-1), busy), window.Slowest(Now, [new(silent, true), new(busy, false)]));
        Assert.Equal(
            (Now.AddDays(-4), lagging),
            window.Slowest(Now, [new(busy, false), new(lagging, false), new(silent, true)])
        );
        // Older records are no longer in the topic, allowing a day for their segment, so trimming never waits longer.
        Assert.Equal((Now.AddDays(-11), silent), window.Slowest(Now, [new(lagging, false), new(silent, false)]));
        var unread = new PartitionPosition("events", 3, 0, null);
        Assert.Equal((Now.AddDays(-11), unread), window.Slowest(Now, [new(unread, false), new(lagging, false)]));
        // The position is unknown with producer timestamps, and for a topic that is no longer consumed.
        foreach (var topic in (string[])["producers", "former"])
            Assert.Equal(
                Now.AddDays(-31),
                window.Slowest(Now, [new(new PartitionPosition(topic, 0, 1, Now), false)]).At
            );
    }
}
