using Pipeline.Operations.Doctor;
using Pipeline.Operations.Instances;
using Pipeline.Support;

namespace Pipeline.Operations.Tests.Instances;

public sealed class InstanceStoreTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_silent_processor_is_listed_until_others_have_its_roles_or_an_hour_has_passed()
    {
        await using var store = await Store.MigratedAsync();
        var instances = new InstanceStore(store.Pool);
        await SaveAsync("expired", minutesAgo: 61, "schedules");
        await SaveAsync("replaced", minutesAgo: 1, "events-postgres");
        await SaveAsync("replaced engine", minutesAgo: 1, "engine");
        await SaveAsync("crashed before", minutesAgo: 3, "events-postgres", "events-influx");
        await SaveAsync("crashed", minutesAgo: 2, "events-postgres", "events-influx");
        // These times are in the future, so the heartbeats stay live however slow the test is.
        await SaveAsync("live", minutesAgo: -31, "events-postgres");
        await SaveAsync("live \0 too", minutesAgo: -30, "events-postgres", "analysis");

        Assert.Equal(
            [("live", true), ("live \0 too", true), ("crashed", false)],
            (await instances.ListAsync(Cancellation)).Select(i => (i.Heartbeat.Name, i.IsLive))
        );
        Assert.Equal(6, await store.CountAsync("control.instances"));

        async Task SaveAsync(string name, int minutesAgo, params string[] roles)
        {
            var id = Guid.NewGuid();
            await instances.SaveAsync(id, new Heartbeat(name, "1", default, roles), Cancellation);
            await store.ExecuteAsync(
                "UPDATE control.instances SET seen_at = now() - $2 WHERE id = $1",
                id,
                TimeSpan.FromMinutes(minutesAgo)
            );
        }
    }

    /// <summary>A process that was killed during an upgrade leaves its row for an hour.</summary>
    [Fact]
    public async Task The_heartbeats_that_release_0_5_0_stored_are_read()
    {
        await using var store = await Store.MigratedAsync();
        foreach (var row in File.ReadLines(Repository.Fixture("heartbeats-0.5.0.ndjson")))
            await store.ExecuteAsync(
                "INSERT INTO control.instances VALUES (gen_random_uuid(), now() + interval '1 hour', $1::text::json)",
                row
            );

        var instances = await new InstanceStore(store.Pool).ListAsync(Cancellation);

        Assert.Equal(2, instances.Count);
        Assert.Empty(instances.SelectMany(i => i.Heartbeat.Topics));
        Assert.NotEmpty(Assert.Single(instances, i => !i.Heartbeat.IsIngest).Heartbeat.Health.Roads["events-postgres"]);
        Assert.Empty(InstanceFindings.Of(instances, [], usesRegistered: false));
    }
}
