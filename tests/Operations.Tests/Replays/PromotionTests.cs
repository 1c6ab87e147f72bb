using Pipeline.Operations.Replays;
using Pipeline.Sinks.Postgres.Schema;
using Pipeline.Support;

namespace Pipeline.Operations.Tests.Replays;

/// <summary>A promotion is atomic.</summary>
public sealed class PromotionTests
{
    static readonly CancellationToken Cancellation = TestContext.Current.CancellationToken;

    const string DeadLetter = """
        .dead_letters (consumer, topic_id, partition, topic, tenant, "offset", stage, kind, reason, message, fingerprint, header_names, header_values, logged_at, failed_first, failed_last, attempts, closed_at, discarded)
        VALUES ('events-postgres', 'id', 0, 'topic', 'default', 3, 'processing', 'invalid', 'malformed_json', 'm', 'f', '{}', '{}', now(), now(), now(), 1,
        """;

    /// <summary>A live revision and a replay that have stored the same ten offsets.</summary>
    internal static async Task<(Store Store, Replay Replay)> WithReplayAsync()
    {
        var store = await Store.MigratedAsync();
        var replays = new ReplayStore(store.Pool);
        var replay = (await replays.RequestAsync(new ReplayRequest("again"), Cancellation))!;
        await using (var session = await store.Sessions.OpenConnectionAsync(Cancellation))
            await Migrations.AddRevisionAsync(session, replay.Revision, Cancellation);
        foreach (var revision in (string[])["rev_1", replay.Revision])
            await store.ExecuteAsync(
                $"INSERT INTO {revision}.offsets (consumer, topic_id, partition, topic, first_offset, next_offset) VALUES ('events-postgres', 'id', 0, 'topic', 0, 10)"
            );
        await store.ExecuteAsync("UPDATE control.replays SET state = 'running'");
        return (store, (await replays.FindAsync("again", Cancellation))!);
    }

    static Task<string> LiveAsync(Store store) =>
        store.Database.ValueAsync<string>("SELECT revision FROM control.live");

    [Fact]
    public async Task A_promotion_that_crashes_before_its_commit_changes_nothing()
    {
        var (store, replay) = await WithReplayAsync();
        await using var _ = store;
        var killed = new Promotion(store.Pool, () => throw new InvalidOperationException("killed"));
        await Assert.ThrowsAsync<InvalidOperationException>(() => killed.RunAsync(replay, Cancellation));
        Assert.Equal("rev_1", await LiveAsync(store));
        Assert.Equal(0, await store.CountAsync("control.replays WHERE state = 'live'"));

        await new Promotion(store.Pool).RunAsync(replay, Cancellation);
        Assert.Equal(replay.Revision, await LiveAsync(store));
        Assert.Equal(1, await store.CountAsync("control.replays WHERE revision = 'rev_1' AND state = 'running'"));
    }

    [Fact]
    public async Task A_replay_that_lags_is_rejected_and_the_hold_is_released()
    {
        var (store, replay) = await WithReplayAsync();
        await using var _ = store;
        await store.ExecuteAsync("UPDATE rev_1.offsets SET next_offset = 10000");
        var behind = await Assert.ThrowsAsync<ReplayBehindException>(() =>
            new Promotion(store.Pool).RunAsync(replay, Cancellation)
        );
        Assert.Equal("The replay is 9990 offsets behind in topic[0].", behind.Message);
        Assert.Equal("rev_1", await LiveAsync(store));
        Assert.Equal(0, await store.CountAsync("control.replay_logs WHERE held_at IS NOT NULL"));
    }

    [Fact]
    public async Task Grants_and_dependent_views_and_closed_dead_letters_survive_a_promotion()
    {
        var (store, replay) = await WithReplayAsync();
        await using var _ = store;
        await store.ExecuteAsync(
            $"""
            GRANT SELECT ON pipeline.activity TO pg_monitor;
            CREATE VIEW public.mine AS SELECT count(*) AS n FROM pipeline.dead_letters WHERE closed_at IS NULL;
            INSERT INTO rev_1{DeadLetter} now(), true);
            INSERT INTO {replay.Revision}{DeadLetter} NULL, false)
            """
        );
        await new Promotion(store.Pool).RunAsync(replay, Cancellation);
        Assert.True(
            await store.Database.ValueAsync<bool>(
                "SELECT has_table_privilege('pg_monitor', 'pipeline.activity', 'SELECT')"
            )
        );
        Assert.Equal(0, await store.Database.ValueAsync<long>("SELECT n FROM public.mine"));
        Assert.Equal(1, await store.CountAsync($"{replay.Revision}.dead_letters WHERE discarded"));
    }
}
