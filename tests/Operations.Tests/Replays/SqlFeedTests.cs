using Pipeline.Operations.Replays;
using Pipeline.Sinks.Postgres.Schema;
using Pipeline.Support;

namespace Pipeline.Operations.Tests.Replays;

/// <summary>A promotion breaks neither a reader that polls by <c>log_id</c> and offset, nor a publication.</summary>
public sealed class SqlFeedTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Revisions_share_log_ids_in_whatever_order_they_meet_the_partitions()
    {
        await using var store = await Store.MigratedAsync();
        await AddAsync(store, "rev_1", 0, 1, 2);
        await AddRevisionAsync(store, "rev_2");

        await AddAsync(store, "rev_2", 4, 2, 3, 0, 1);
        await AddAsync(store, "rev_1", 3, 4);

        Assert.Equal(await ReadAsync(store, "rev_1"), await ReadAsync(store, "rev_2"));
    }

    [Fact]
    public async Task A_revision_from_before_the_upgrade_keeps_its_numbers_and_passes_them_on_when_it_is_live()
    {
        await using var store = await Store.MigratedAsync();
        await AddAsync(store, "rev_1", 0, 1);
        await store.CreateRevisionBeforeAsync("rev_2", "0096");
        await AddAsync(store, "rev_2", 1, 5, 6);
        await store.Database.UpgradeAsync();
        await AddAsync(store, "rev_2", 0);
        await store.ExecuteAsync("UPDATE control.live SET revision = 'rev_2'");
        await AddRevisionAsync(store, "rev_3");

        await AddAsync(store, "rev_3", 7, 0, 6, 5, 1);
        await AddAsync(store, "rev_2", 7);

        Assert.Contains("1=1 5=2 6=3", await ReadAsync(store, "rev_2"), StringComparison.Ordinal);
        Assert.Equal(await ReadAsync(store, "rev_2"), await ReadAsync(store, "rev_3"));
    }

    [Theory]
    [InlineData("TABLE rev_1.events, rev_1.activity, control.names", "TABLE rev_2.activity, rev_2.events")]
    [InlineData("TABLE rev_1.events WITH (publish_via_partition_root = true)", "TABLE rev_2.events")]
    [InlineData("TABLE rev_1.events_20270104", "TABLE rev_2.events_20270104")]
    [InlineData("TABLES IN SCHEMA rev_1", "TABLES IN SCHEMA rev_2")]
    [InlineData(
        "TABLE rev_1.events (log_id, \"offset\") WHERE (log_id > 1) WITH (publish_via_partition_root = true)",
        "TABLE rev_2.events (\"offset\", log_id) WHERE ((log_id > 1))"
    )]
    [InlineData("ALL TABLES", null)]
    [InlineData("TABLE control.names", null)]
    [InlineData("TABLE rev_1.events, TABLES IN SCHEMA rev_2", null)]
    public async Task A_promotion_names_the_statement_that_a_publication_needs(string published, string? missing)
    {
        var (store, replay) = await PromotionTests.WithReplayAsync();
        await using var _ = store;
        foreach (var revision in (string[])["rev_1", "rev_2"])
            await store.ExecuteAsync(
                $"BEGIN; SET LOCAL search_path = {revision}; SELECT ensure_week('2027-01-05'); COMMIT"
            );
        await store.ExecuteAsync($"CREATE PUBLICATION \"My feed\" FOR {published}");

        if (missing is not null)
        {
            var rejected = await Assert.ThrowsAsync<PromotionRejectedException>(() =>
                new Promotion(store.Pool).RunAsync(replay, Cancellation)
            );
            var statement = $"ALTER PUBLICATION \"My feed\" ADD {missing};";
            Assert.EndsWith(statement, rejected.Message, StringComparison.Ordinal);
            await store.ExecuteAsync(statement);
        }
        await new Promotion(store.Pool).RunAsync(replay, Cancellation);

        Assert.Equal("rev_2", await store.Database.ValueAsync<string>("SELECT revision FROM control.live"));
    }

    [Fact]
    public async Task A_rollback_is_rejected_if_only_the_promoted_revision_is_published()
    {
        var (store, replay) = await PromotionTests.WithReplayAsync();
        await using var _ = store;
        await new Promotion(store.Pool).RunAsync(replay, Cancellation);
        await store.ExecuteAsync("CREATE PUBLICATION feed FOR TABLE rev_2.events");
        var replaced = await new ReplayStore(store.Pool).FindAsync("rev_1", Cancellation);

        var rejected = await Assert.ThrowsAsync<PromotionRejectedException>(() =>
            new Promotion(store.Pool).RunAsync(replaced!, Cancellation)
        );

        Assert.EndsWith("ALTER PUBLICATION feed ADD TABLE rev_1.events;", rejected.Message, StringComparison.Ordinal);
    }

    static async Task AddRevisionAsync(Store store, string revision)
    {
        await using var session = await store.Sessions.OpenConnectionAsync(Cancellation);
        await Migrations.AddRevisionAsync(session, revision, Cancellation);
    }

    static async Task AddAsync(Store store, string revision, params int[] partitions)
    {
        foreach (var partition in partitions)
            await store.ExecuteAsync(
                $"INSERT INTO {revision}.offsets (consumer, topic_id, partition, topic, first_offset, next_offset) VALUES ('c', 'id', $1, 't', 0, 0)",
                partition
            );
    }

    static Task<string> ReadAsync(Store store, string revision) =>
        store.Database.ValueAsync<string>(
            $"SELECT string_agg(partition || '=' || log_id, ' ' ORDER BY partition) FROM {revision}.offsets"
        );
}
