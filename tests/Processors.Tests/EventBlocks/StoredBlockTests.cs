using System.Text;
using System.Text.Json.Nodes;
using Npgsql;
using Pipeline.Contracts.Events;
using Pipeline.Features;
using Pipeline.Operations.Erasure;
using Pipeline.Operations.Erasure.Postgres;
using Pipeline.Operations.Replays;
using Pipeline.Processors.Tests.Imports.Undo;
using Pipeline.Processors.Tests.Replays;
using Pipeline.Sinks.EventBlocks;
using Pipeline.Sinks.EventQueries;
using Pipeline.Sinks.Postgres;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Redaction;
using Pipeline.Support;

namespace Pipeline.Processors.Tests.EventBlocks;

/// <summary>How crashes, undos, retention and replays from rows affect column blocks.</summary>
public sealed class StoredBlockTests : IAsyncLifetime
{
    static readonly DateTime July = new(2026, 7, 1, 0, 0, 0, DateTimeKind.Utc),
        WeekEnd = July.AddDays(5);

    static readonly EventQuery Query = new(new(UploadedStore.Tenant, null, null), "n") { GroupBy = ["user_id"] };

    AgedStore _store = null!;

    EventQueryReader Reader => field ??= StoredBlocks.CreateReader(_store.Pool);

    public async ValueTask InitializeAsync() => _store = await AgedStore.CreateAsync();

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Fact]
    public async Task An_event_counts_once_despite_copies_and_crashes()
    {
        _store.Send([Event("ann"), Event("ann")], July.AddDays(1));
        foreach (
            var (crash, counts) in new[] { (WriteFailpoint.BeforeCommit, ""), (WriteFailpoint.AfterCommit, "ann1") }
        )
        {
            await Assert.ThrowsAsync<IOException>(() =>
                _store.StoreAsync(failpoint: point =>
                {
                    if (point == crash)
                        throw new IOException("A crash");
                })
            );
            Assert.Equal(counts, await CountsAsync());
        }
        await _store.StoreAsync();
        Assert.Equal("ann1", await CountsAsync());
    }

    [Fact]
    public async Task An_undo_removes_interactions_and_turns_no_custom_event_into_work()
    {
        var upload = await StoreAsync(July.AddDays(1), Event("ann", "user_interaction"));
        await StoreAsync(July.AddDays(2), Event("ann"));
        Assert.Equal("ann2", await CountsAsync());

        Assert.True((await _store.UndoAsync(upload)).IsDone);

        Assert.Equal("ann1", await CountsAsync());
        Assert.Equal(0, await _store.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.activity"));
    }

    [Fact]
    public async Task Events_expire_with_their_week_and_can_be_erased_until_then()
    {
        await StoreAsync(July.AddDays(1), Event("ann"), Event("eve"));
        await StoreAsync(WeekEnd.AddDays(1), Event("bob"));
        var expire = AllFeatures
            .Catalog.Tables.Single(t => t.Name == "event_blocks")
            .Retention!.SqlFor("rev_1.event_blocks")!;

        await _store.Database.RowsAsync(expire, _ => 0, WeekEnd.AddDays(2));
        await _store.DropWeeksAsync(WeekEnd);
        await _store.EraseAsync("eve");
        Assert.Equal("ann1 bob1", await CountsAsync());

        await _store.Database.RowsAsync(expire, _ => 0, WeekEnd.AddDays(2));
        Assert.Equal("bob1", await CountsAsync());
        Assert.Equal(WeekEnd, (await Reader.ReadGapsAsync(Query, default)).ExpiredBefore);
    }

    [Fact]
    public async Task After_the_upgrade_the_newest_events_are_built_first_and_older_windows_say_so()
    {
        foreach (var day in (int[])[1, 4, 7])
            await StoreAsync(July.AddDays(day), [.. Enumerable.Range(0, 20).Select(i => Event($"{day}-{i}"))]);
        await _store.Database.UnbuildBlocksAsync();
        Task<List<long>> PanelAsync(int day) =>
            _store.Database.RowsAsync(
                "SELECT count FROM pipeline.panel_event_series($1, '2026-08-01Z', 'window', 'UTC', 'n')",
                row => row.GetInt64(0),
                July.AddDays(day)
            );
        Assert.Contains(
            "still preparing",
            (await Assert.ThrowsAsync<PostgresException>(() => PanelAsync(6))).MessageText
        );

        await _store.Database.BuildBlocksAsync(eventsPerStep: 1, steps: 22);

        Assert.Empty(await PanelAsync(6));
        await Assert.ThrowsAsync<PostgresException>(() => PanelAsync(5));
        Assert.Equal(July.AddDays(4).AddHours(25), (await Reader.ReadGapsAsync(Query, default)).UnbuiltBefore);
        await _store.Database.BuildBlocksAsync();
        Assert.Equal([60], await PanelAsync(0));
        Assert.False(await Reader.HasUnbuiltAsync(default));
    }

    [Fact]
    public async Task A_replay_with_unbuilt_events_cannot_be_promoted()
    {
        await StoreAsync(July.AddDays(1), Event("ann"));
        var replay = await _store.BeginAsync(new ReplayRequest("again"));
        await _store.StoreAsync(replay.Revision);
        await _store.Database.RowsAsync($"INSERT INTO {replay.Revision}.unbuilt_events VALUES (1, now(), 1)", _ => 0);

        Assert.True(
            (await Assert.ThrowsAsync<PromotionRejectedException>(() => _store.PromoteAsync(replay))).IsTransient
        );
    }

    [Fact]
    public async Task A_running_total_gives_its_increase_which_an_undo_corrects()
    {
        SourceEvent Total(int ms) =>
            Event(
                $"u{ms}",
                "annotation",
                $$""","type":"update","annotationType":"box","success":true,"duration":0,"objectId":"o","totalMs":{{ms}}"""
            );
        async Task<string> DurationsAsync() =>
            string.Join(
                ' ',
                (
                    await Reader.ReadSeriesAsync(
                        Query with
                        {
                            Name = null,
                            Types = [EventType.Annotation],
                            Value = "data.duration",
                        },
                        default
                    )
                ).Select(g => $"{g.Keys![0]}:{g.Sum}")
            );
        var first = await StoreAsync(July.AddDays(1), Total(600));
        await StoreAsync(July.AddDays(2), Total(900), Total(700));
        Assert.Equal("u600:600 u700: u900:300", await DurationsAsync());

        Assert.True((await _store.UndoAsync(first)).IsDone);

        Assert.Equal("u700: u900:900", await DurationsAsync());
    }

    [Fact]
    public async Task An_erasure_follows_a_block_that_is_merged_while_it_waits()
    {
        await StoreAsync(July.AddDays(1), Event("eve"));
        await StoreAsync(July.AddDays(2), Event("ann"));
        await using var merger = await _store.Database.OpenLiveAsync();
        await using var transaction = await merger.BeginTransactionAsync();
        Guid[] ids = [.. await merger.Command("SELECT id FROM event_blocks").ToListAsync<Guid>(default)];
        var blocks = await BlockTable.LockAsync(merger, ids, skipsLocked: true, default);

        var erasure = _store.EraseAsync("eve");
        await Until.TrueAsync("the erasure waits for the block", TimeSpan.FromMinutes(1), () =>
            _store.Database.ValueAsync<bool>(
                "SELECT EXISTS (SELECT FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock')"
            )
        );
        await BlockTable.ReplaceAsync(merger, ids, [Block.Combine([.. blocks.Values])], default);
        await transaction.CommitAsync();
        await erasure;

        Assert.Equal("ann1", await CountsAsync());
    }

    [Fact]
    public async Task Blocks_are_split_when_full_and_a_series_that_is_too_large_for_memory_has_the_same_result()
    {
        await StoreAsync(
            July.AddDays(1),
            [.. Enumerable.Range(0, 33_000).Select(i => Event($"u{i}", fields: $",\"v\":{i}"))]
        );
        await _store.Database.MergeBlocksAsync();
        var query = Query with { Value = "data.v", Groups = 3, TopBy = "max", Distinct = "data.v" };
        using var small = new BlockCache(new() { BlockCacheMiB = 1 }) { SeriesBytesMax = 1 };

        var inMemory = await Reader.ReadSeriesAsync(query, default);

        Assert.Equal(2, await _store.Database.ValueAsync<long>("SELECT count(*) FROM rev_1.event_blocks"));
        Assert.Equal(["u32997", "u32998", "u32999", null], inMemory.Select(row => row.Keys?[0]));
        Assert.Equal((32_997, 32_997, 16_498), (inMemory[^1].Count, inMemory[^1].DistinctCount, inMemory[^1].P50));
        Assert.Equivalent(
            inMemory,
            await new EventQueryReader(_store.Pool, small).ReadSeriesAsync(query, default),
            strict: true
        );
    }

    [Fact]
    public async Task Rows_have_arrays_without_erased_ids()
    {
        await StoreAsync(
            July.AddDays(1),
            Event(
                "ann",
                fields: ""","r":[{"user_id":"eve","by":"eve","n":[{"userId":{"id":"eve"}}]}],"x":{"assignee":["eve","bob"]}"""
            )
        );

        await _store.EraseAsync("eve");

        await AssertDataAsync("""{"action":"n","r":[{"by":"eve","n":[{}]}],"x.assignee":["bob"]}""");
    }

    [Fact]
    public async Task An_erased_id_in_other_peoples_fields_cannot_be_queried_even_after_a_replay()
    {
        await StoreAsync(
            July.AddDays(1),
            Event("ann", fields: ""","user_id":"Zoe\u0308","userId":"bob" """),
            Event("bob", fields: ""","user_id":"ann","userId":"Zoë" """),
            Event("cy", fields: ""","note":"Ask Zoë." """),
            Event("dan", fields: ""","note":"Ask Zoëlle or Zoë-2." """)
        );
        async Task<string> IdsAsync() =>
            string.Join(
                ' ',
                (
                    await Reader.ReadSeriesAsync(Query with { GroupBy = ["data.user_id", "data.userId"] }, default)
                ).Select(g => $"{g.Keys![0]}/{g.Keys[1]}")
            );

        var erasure = await _store.EraseAsync("Zoë");

        Assert.Equal("ann/ /bob /", await IdsAsync());
        // The receipt doesn't find the first event's spelling, whose accent is a separate character.
        Assert.Equal([new("events", 2)], erasure.Kept);
        var fields = (await Reader.ReadFieldsAsync(Query, 10, default))!.Fields;
        Assert.Equal([1, 1], fields.Where(f => f.Key is "data.user_id" or "data.userId").Select(f => f.Count));

        var replay = await _store.BeginAsync(new ReplayRequest("again"));
        await _store.StoreAsync(replay.Revision);
        await _store.PromoteAsync(replay);
        Assert.Equal("ann/ /bob /", await IdsAsync());
    }

    [Fact]
    public async Task An_erased_id_is_removed_only_from_nested_fields_for_user_ids_even_after_a_replay()
    {
        await StoreAsync(
            July.AddDays(1),
            Event("ann", fields: ""","a":{"assignee":"eve","by":"eve","b":{"userId":"eve","user_id":"bob"}}""")
        );

        Assert.Equal([new("events", 1)], (await _store.EraseAsync("eve")).Kept);

        await AssertDataAsync("""{"action":"n","a.by":"eve","a.b.user_id":"bob"}""");
    }

    [Fact]
    public async Task An_erasure_of_an_earlier_release_keeps_hiding_all_nested_texts_that_it_covered()
    {
        const string Fields = ""","a":{"by":"eve","userId":"eve"}""";
        await StoreAsync(July.AddDays(1), Event("ann", fields: Fields));
        // This event is still in Kafka when the erasure runs.
        await _store.UploadAsync([Event("bob", fields: Fields)], July.AddDays(2));
        // The erasure's tombstone has expired.
        await _store.Database.RowsAsync(
            $"""
            WITH state AS ({Tombstones.IncrementVersion}), e AS (
                INSERT INTO control.erasures (erasure_id, tenant, user_id, user_hash, requested_at)
                VALUES (gen_random_uuid(), 'default', 'eve', $1, $2) RETURNING erasure_id)
            INSERT INTO control.erasure_steps (erasure_id, store) SELECT erasure_id, 'postgres' FROM e
            """,
            _ => 0,
            Tombstones.Hash(
                await _store.Database.ValueAsync<byte[]>("SELECT key FROM control.tombstone_state"),
                "default",
                "eve"
            ),
            July.AddDays(3)
        );
        var requests = new ErasureRequests(_store.Pool);
        var earlier = Assert.Single(await requests.PendingAsync(ErasureRequests.Postgres, default));
        var deleted = await new PostgresErasure(_store.Sessions, AllFeatures.Catalog).EraseAsync(earlier, default);
        await requests.RecordAttemptAsync(earlier.Id, ErasureRequests.Postgres, deleted, null, true, default);
        await StoreAsync(July.AddDays(4), Event("cy", fields: Fields));

        await _store.EraseAsync("eve");

        await AssertDataAsync("""{"action":"n","a.by":"eve"}""", """{"action":"n"}""", """{"action":"n"}""");
    }

    /// <summary>Checks the fields of all events before and after a replay.</summary>
    async Task AssertDataAsync(params string[] expected)
    {
        async Task<IEnumerable<string>> DataAsync() =>
            (await Reader.ReadRowsAsync(Query, null, null, 10, default))
                .Rows.Select(row => Encoding.UTF8.GetString(row.Data))
                .Order(StringComparer.Ordinal);
        Assert.Equal(expected, await DataAsync());

        var replay = await _store.BeginAsync(new ReplayRequest("again"));
        await _store.StoreAsync(replay.Revision);
        await _store.PromoteAsync(replay);
        Assert.Equal(expected, await DataAsync());
    }

    static SourceEvent Event(string user, string type = "custom", string fields = "") =>
        SourceEvent.Of(
            $"{user} {type}",
            JsonNode.Parse(
                $$$"""
                {"task_id":"t","event_type":"{{{type}}}","timestamp":"2026-07-01T09:05:00Z","user_id":"{{{user}}}",
                "project_id":"p","data":{"name":"n","action":"n"{{{fields}}}}}
                """
            )!
        );

    async Task<Guid> StoreAsync(DateTimeOffset at, params SourceEvent[] events)
    {
        var upload = await _store.UploadAsync(events, at);
        await _store.StoreAsync();
        return upload;
    }

    async Task<string> CountsAsync() =>
        string.Join(' ', (await Reader.ReadSeriesAsync(Query, default)).Select(g => $"{g.Keys![0]}{g.Count}"));
}
