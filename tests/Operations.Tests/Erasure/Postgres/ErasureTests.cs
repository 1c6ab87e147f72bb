using System.Text;
using Pipeline.Contracts.Events;
using Pipeline.Features;
using Pipeline.Operations.Erasure;
using Pipeline.Operations.Erasure.Postgres;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Events.Ledger;
using Pipeline.Support;

namespace Pipeline.Operations.Tests.Erasure.Postgres;

public sealed class ErasureTests
{
    static readonly byte[] Event =
        """{"event_type":"annotation","timestamp":"2024-05-01T00:00:00Z","user_id":"u\u00e9","project_id":"p","data":{}}"""u8.ToArray();

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("missing_field", "ué")]
    [InlineData("killed_processor", "key")]
    [InlineData("processor_failed", "key")]
    public void A_dead_letter_whose_record_crashed_its_reader_is_not_parsed_again(string reason, string user) =>
        Assert.Equal(user, DeadLetterUser.From(reason, "key"u8.ToArray(), Event, []).UserId);

    [Theory]
    [InlineData("{", "key")]
    [InlineData("""{"user_id":null}""", "key")]
    [InlineData("""{"user_id":"\ud800"}""", "key")]
    public void A_value_without_a_user_belongs_to_the_user_in_its_key(string value, string user) =>
        Assert.Equal(
            user,
            DeadLetterUser.From("malformed_json", "key"u8.ToArray(), Encoding.UTF8.GetBytes(value), []).UserId
        );

    [Fact]
    public async Task Tombstones_drop_dead_letters_of_their_user_and_only_unbounded_ones_drop_those_without_a_time()
    {
        await using var store = await Store.MigratedAsync();
        var requests = new ErasureRequests(store.Pool);
        var writer = await store.AcquireWriterAsync();
        await requests.CreateAsync(
            "default",
            "ué",
            null,
            new DateTime(2024, 5, 1, 0, 15, 0, DateTimeKind.Utc),
            Cancellation
        );
        var batch = new EventBatch(0, "default") { NextOffset = 3 };
        batch.DeadLetters.Add(DeadLetter(0, Event, "key"));
        batch.DeadLetters.Add(DeadLetter(1, "{"u8.ToArray(), "ué"));
        batch.DeadLetters.Add(DeadLetter(2, Event, "key", FaultReason.KilledProcessor));
        Assert.Equal(new BatchOutcome(0, 0, 2, 1, 0), await writer.WriteAsync(batch, Cancellation));
        await requests.CreateAsync("default", "ué", null, null, Cancellation);
        var later = new EventBatch(3, "default") { NextOffset = 4 };
        later.DeadLetters.Add(DeadLetter(3, "{"u8.ToArray(), "ué"));
        Assert.Equal(new BatchOutcome(0, 0, 0, 1, 0), await writer.WriteAsync(later, Cancellation));
        await store.AssertConservedAsync();
    }

    [Fact]
    public async Task A_dead_letter_without_an_owner_is_deleted_if_it_contains_the_id()
    {
        await using var store = await Store.MigratedAsync();
        var batch = new EventBatch(0, "default") { NextOffset = 2 };
        batch.DeadLetters.Add(DeadLetter(0, """{"who":"7"}"""u8.ToArray(), ""));
        batch.DeadLetters.Add(DeadLetter(1, """{"who":"77"}"""u8.ToArray(), ""));
        await (await store.AcquireWriterAsync()).WriteAsync(batch, Cancellation);
        var requests = new ErasureRequests(store.Pool);
        await requests.CreateAsync("default", "7", null, null, Cancellation);
        await new PostgresErasure(store.Sessions, AllFeatures.Catalog).EraseAsync(
            (await requests.PendingAsync(ErasureRequests.Postgres, Cancellation))[0],
            Cancellation
        );
        Assert.Equal(
            [1L],
            await store.Database.RowsAsync("SELECT \"offset\" FROM pipeline.dead_letters", r => r.GetInt64(0))
        );
    }

    [Fact]
    public async Task An_erasure_removes_the_users_events_and_assignments_from_a_batch_that_waits_for_Kafka()
    {
        await using var store = await Store.MigratedAsync();
        const string body = """
            {"events":[{"timestamp":"2024-05-01T00:00:00Z","user_id":"7"},
            {"timestamp":"2024-05-01T00:00:00Z","user_id":"8","data":{"assignee":7}},
            {"timestamp":"2024-05-01T00:00:00Z","user_id":"8","data":{"assignee":"9"}}]}
            """;
        await new Features.Imports.Pending.PendingBatchStore(store.Pool).AddAsync(
            new("default", Encoding.UTF8.GetBytes(body), DateTimeOffset.UtcNow.AddHours(-1), Key: null),
            Cancellation
        );
        var requests = new ErasureRequests(store.Pool);
        await requests.CreateAsync("default", "7", null, null, Cancellation);
        var request = Assert.Single(await requests.PendingAsync(ErasureRequests.Postgres, Cancellation));
        var found = await new PostgresErasure(store.Sessions, AllFeatures.Catalog).FindAsync(request, Cancellation);
        Assert.Equal("control.waiting_batches", Assert.Single(found).Key);
        await new PostgresErasure(store.Sessions, AllFeatures.Catalog).EraseAsync(request, Cancellation);
        Assert.Equal(
            """[{}, {"assignee": "9"}]""",
            await store.Database.ValueAsync<string>(
                "SELECT jsonb_path_query_array(convert_from(body, 'UTF8')::jsonb, '$.events[*].data')::text FROM control.waiting_batches"
            )
        );
        Assert.Empty(await new PostgresErasure(store.Sessions, AllFeatures.Catalog).FindAsync(request, Cancellation));
    }

    [Fact]
    public async Task An_erasure_waits_for_a_store_that_registers_late()
    {
        await using var store = await Store.MigratedAsync();
        var requests = new ErasureRequests(store.Pool);
        var id = await requests.CreateAsync("default", "u", null, null, Cancellation);
        await requests.RegisterAsync(ErasureRequests.InfluxDb, isEraser: true, Cancellation);
        await requests.RecordAttemptAsync(
            id,
            ErasureRequests.Postgres,
            new Dictionary<string, long> { ["events"] = 2 },
            null,
            verified: true,
            Cancellation
        );
        Assert.Null((await requests.ReadAsync(id, Cancellation))!.FinishedAt);
        await requests.RecordAttemptAsync(
            id,
            ErasureRequests.InfluxDb,
            new Dictionary<string, long> { ["points"] = 1 },
            "still there",
            verified: false,
            Cancellation
        );
        await requests.RecordAttemptAsync(
            id,
            ErasureRequests.InfluxDb,
            new Dictionary<string, long> { ["points"] = 1 },
            null,
            verified: true,
            Cancellation
        );
        var receipt = (await requests.ReadAsync(id, Cancellation))!;
        Assert.NotNull(receipt.FinishedAt);
        Assert.Equal(
            [(ErasureRequests.InfluxDb, 2L), (ErasureRequests.Postgres, 2L)],
            receipt.Stores.Select(s => (s.Store, s.Deleted.Values.Single()))
        );
        Assert.Equal(0, await store.CountAsync("control.erasures WHERE user_id IS NOT NULL"));
    }

    [Fact]
    public async Task An_erasure_eventually_gives_up_on_a_store_that_no_processor_registers_and_the_receipt_says_so()
    {
        await using var store = await Store.MigratedAsync();
        var requests = new ErasureRequests(store.Pool);
        await requests.RegisterAsync(ErasureRequests.InfluxDb, isEraser: true, Cancellation);
        var id = await requests.CreateAsync("default", "u", null, null, Cancellation);
        await requests.RecordAttemptAsync(
            id,
            ErasureRequests.Postgres,
            new Dictionary<string, long>(),
            null,
            verified: true,
            Cancellation
        );
        var day = TimeSpan.FromDays(1);
        Assert.Equal(0, await requests.GiveUpAsync(ErasureRequests.InfluxDb, day, "gone", Cancellation));
        await store.Database.RowsAsync("UPDATE control.erasing_stores SET seen_at = seen_at - interval '25 hours'", _ =>
            0
        );
        // Ingest is configured with the store but doesn't erase from it, so its registration doesn't count.
        await requests.RegisterAsync(ErasureRequests.InfluxDb, isEraser: false, Cancellation);
        Assert.Equal(1, await requests.GiveUpAsync(ErasureRequests.InfluxDb, day, "gone", Cancellation));
        var receipt = (await requests.ReadAsync(id, Cancellation))!;
        Assert.NotNull(receipt.FinishedAt);
        Assert.True(
            receipt.Stores[0]
                is { Store: ErasureRequests.InfluxDb, GivenUpAt: not null, VerifiedAt: null, LastError: "gone" }
        );
        // A processor with the store returns, so erasures wait for it again.
        await requests.RegisterAsync(ErasureRequests.InfluxDb, isEraser: true, Cancellation);
        await requests.CreateAsync("default", "v", null, null, Cancellation);
        Assert.Equal(0, await requests.GiveUpAsync(ErasureRequests.InfluxDb, day, "gone", Cancellation));
        Assert.Single(await requests.PendingAsync(ErasureRequests.InfluxDb, Cancellation));
    }

    [Fact]
    public void A_second_event_with_the_id_of_an_erased_one_is_a_duplicate_and_not_a_dead_letter()
    {
        var (first, second) = (
            Pipeline.Helpers.Samples.Rows.Row(0, Pipeline.Helpers.Samples.Rows.Id(1), "a"),
            Pipeline.Helpers.Samples.Rows.Row(1, Pipeline.Helpers.Samples.Rows.Id(1), "b")
        );
        first.IsErased = true;
        var resolved = new DuplicateDetector([first, second]).Resolve();
        Assert.Same(first, Assert.Single(resolved.Dropped));
        Assert.Same(second, Assert.Single(resolved.Duplicates));
        Assert.Empty(resolved.Conflicting);
    }

    static DeadLetter DeadLetter(
        long offset,
        byte[] value,
        string key,
        FaultReason reason = FaultReason.MissingField
    ) =>
        new()
        {
            Offset = offset,
            Tenant = "default",
            Fault = new EventFault(reason),
            Key = Encoding.UTF8.GetBytes(key),
            Value = value,
            Headers = [],
            LoggedAtUs = 1_700_000_000_000_000,
        };
}
