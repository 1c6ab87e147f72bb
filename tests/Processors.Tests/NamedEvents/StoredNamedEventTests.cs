using System.Text.Json.Nodes;
using Pipeline.Features;
using Pipeline.Operations.Erasure;
using Pipeline.Operations.Erasure.Postgres;
using Pipeline.Operations.Replays;
using Pipeline.Processors.Tests.Imports.Undo;
using Pipeline.Processors.Tests.Replays;
using Pipeline.Sinks.NamedEvents;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Processors.Tests.NamedEvents;

/// <summary>How crashes, undos, retention and replays from rows affect named events.</summary>
public sealed class StoredNamedEventTests : IAsyncLifetime
{
    static readonly DateTime July = new(2026, 7, 1, 0, 0, 0, DateTimeKind.Utc),
        WeekEnd = July.AddDays(5);

    static readonly NamedEventQuery Query = new(new(UploadedStore.Tenant, null, null), "n") { GroupBy = ["user_id"] };

    AgedStore _store = null!;

    NamedEventReader Reader => new(_store.Pool);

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
            .Catalog.Tables.Single(t => t.Name == "named_events")
            .Retention!.SqlFor("rev_1.named_events")!;

        await _store.Database.RowsAsync(expire, _ => 0, WeekEnd.AddDays(2));
        await _store.DropWeeksAsync(WeekEnd);
        await _store.EraseAsync("eve");
        Assert.Equal("ann1 bob1", await CountsAsync());

        await _store.Database.RowsAsync(expire, _ => 0, WeekEnd.AddDays(2));
        Assert.Equal("bob1", await CountsAsync());
        Assert.Equal(WeekEnd, (await Reader.ReadGapsAsync(Query, default)).ExpiredBefore);
    }

    [Fact]
    public async Task A_replay_from_rows_adds_the_interactions_of_an_earlier_release()
    {
        await StoreAsync(July.AddDays(1), Event("ann", "user_interaction"));
        await _store.Database.RowsAsync(
            "DELETE FROM rev_1.named_events; INSERT INTO rev_1.named_events_gap VALUES (now())",
            _ => 0
        );
        Assert.NotNull((await Reader.ReadGapsAsync(Query, default)).ReplayNeededBefore);
        await StoreAsync(July.AddDays(2), Event("bob"));

        var replay = await _store.BeginAsync(new ReplayRequest("again"));
        await _store.StoreAsync(replay.Revision, lost: 1);
        await _store.PromoteAsync(replay);

        Assert.Equal("ann1 bob1", await CountsAsync());
        Assert.Null((await Reader.ReadGapsAsync(Query with { Name = null }, default)).ReplayNeededBefore);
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
        var fields = await Reader.ReadFieldsAsync(Query, 10, 10, default);
        Assert.Equal([1, 1], fields.Where(f => f.Field is "data.user_id" or "data.userId").Select(f => f.Count));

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

        await AssertDataAsync("""{"a.by":"eve","action":"n","a.b.user_id":"bob"}""");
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

        await AssertDataAsync("""{"a.by":"eve","action":"n"}""", """{"action":"n"}""", """{"action":"n"}""");
    }

    /// <summary>Checks the fields of all events before and after a replay.</summary>
    async Task AssertDataAsync(params string[] expected)
    {
        async Task<IEnumerable<string>> DataAsync() =>
            (await Reader.ReadRowsAsync(Query, 10, null, default))
                .Rows.Select(row => row.Data)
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
