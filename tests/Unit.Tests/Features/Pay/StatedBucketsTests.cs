using Pipeline.Contracts.Events;
using Pipeline.Metrics;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Events.Aggregates;

namespace Pipeline.Unit.Tests.Features.Pay;

public sealed class StatedBucketsTests
{
    const long BucketUs = 1_704_067_200_000_000;

    [Fact]
    public void A_recount_keeps_the_credits_and_the_time_of_stated_events()
    {
        var row = new EventRow
        {
            Offset = 0,
            EventId = Guid.Empty,
            Type = EventType.Annotation,
            Action = EventAction.Create,
            Success = true,
            OccurredAtUs = BucketUs + 20,
            ReceivedAtUs = BucketUs,
            LoggedAtUs = BucketUs,
            Tenant = "default",
            UserId = "ada",
            ProjectId = "streets",
            TimeKind = TimeKind.Stated,
            StatedUs = 5000,
            Value = default,
        };
        var buckets = new ActivityBuckets();
        // The stored credits: this event's, and that of an object with an id.
        buckets
            .GetOrAdd(new ActivityBuckets.Key("default", "ada", "streets", BucketUs, EventType.Annotation, "", ""))
            .Completed = 2;
        buckets.SubtractWithoutObjectId(row);
        buckets.Add(row, CountingRules.Legacy);
        buckets.RemoveUnoccupied(_ => true);
        Assert.Equal(
            ["Measured 1 0", "Stated 1 5000"],
            buckets.ToSortedList().Select(b => $"{b.Key.TimeKind} {b.Value.Completed} {b.Value.StatedUs}").Order()
        );
    }
}
