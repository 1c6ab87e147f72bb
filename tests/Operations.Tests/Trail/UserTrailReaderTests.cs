using Pipeline.Operations.Trail;
using Pipeline.Support;
using static Pipeline.Helpers.Samples.Rows;

namespace Pipeline.Operations.Tests.Trail;

public sealed class UserTrailReaderTests
{
    const long MinuteUs = 60_000_000;

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("UTC", "Streets 4, q 1")]
    [InlineData("Asia/Kathmandu", "Streets 2, Streets 2, q 1")]
    public async Task Stored_events_are_counted_by_local_day_and_project(string zone, string expected)
    {
        await using var store = await Store.MigratedAsync();
        // Midnight in Kathmandu is at 18:15 UTC.
        var midnightUs = Monday - Monday % (1440 * MinuteUs) + (18 * 60 + 15) * MinuteUs;
        var batch = Batch(
            0,
            6,
            Row(0, occurredAtUs: midnightUs - 60 * MinuteUs),
            Row(1, occurredAtUs: midnightUs - 1),
            Row(2, occurredAtUs: midnightUs),
            Row(3, occurredAtUs: midnightUs + 60 * MinuteUs),
            Row(4, occurredAtUs: midnightUs + MinuteUs, project: "q"),
            Row(5, occurredAtUs: midnightUs, user: "other")
        );
        await (await store.AcquireWriterAsync()).WriteAsync(batch, Cancellation);
        await store.ExecuteAsync(
            "INSERT INTO control.names (tenant, kind, id, name) "
                + "VALUES ('default', 'project', 'p', 'Streets'), ('other', 'project', 'q', 'Hidden')"
        );

        var query = new UserTrailQuery("default", ["u"], DateTime.UnixEpoch, IsTenantBound: true);
        var entries = await new UserTrailReader(store.Pool).ReadAsync(
            query,
            TimeZoneInfo.FindSystemTimeZoneById(zone),
            Cancellation
        );

        Assert.Equal(expected, string.Join(", ", entries.Select(e => $"{e.ProjectName ?? e.ProjectId} {e.Count}")));
        Assert.Equal(
            DateTime.UnixEpoch.AddMicroseconds(midnightUs + 60 * MinuteUs),
            entries.Last(e => e.Detail == "project p").To
        );
    }
}
