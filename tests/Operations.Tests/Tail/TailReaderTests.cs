using System.Text;
using System.Text.Json;
using Pipeline.Contracts.Events;
using Pipeline.Hosting.Http;
using Pipeline.Hosting.Http.Queries;
using Pipeline.Operations.Tail;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Support;
using static Pipeline.Helpers.Samples.Rows;

namespace Pipeline.Operations.Tests.Tail;

public sealed class TailReaderTests
{
    static readonly TailFilter All = new("default");

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    static Task<TailPage> ReadAsync(TailReader reader, TailFilter filter, TailPage? after = null, int last = 500)
    {
        Assert.Equal(after is not null, Cursor<TailCursor>.TryParse(after?.NextCursor, out var cursor));
        return reader.ReadAsync(filter, cursor?.After, last, Cancellation);
    }

    [Fact]
    public async Task Each_record_appears_once_and_in_order_despite_new_partitions_gaps_and_wrong_clocks()
    {
        await using var store = await Store.MigratedAsync();
        var (random, reader) = (CurrentTest.NewRandom(), new TailReader(store.Pool));
        var page = await ReadAsync(reader, All);
        List<(int Partition, long Offset)> expected = [],
            seen = [];
        for (var partition = 0; partition < 3; partition++)
        {
            var batch = Batch(0, 1500);
            for (var offset = 0; offset < batch.NextOffset; offset += random.Next(1, 3))
            {
                var (tenant, at) = (random.Next(5) == 0 ? "other" : "default", Monday + random.Next());
                if (random.Next(10) == 0)
                    batch.DeadLetters.Add(DeadLetter(offset) with { Tenant = tenant, LoggedAtUs = at });
                else
                    batch.Events.Add(Row(offset, Guid.NewGuid(), tenant: tenant, loggedAtUs: at));
                if (tenant == "default")
                    expected.Add((partition, offset));
            }
            await (await store.AcquireWriterAsync(partition)).WriteAsync(batch, Cancellation);
            await PollAsync();
        }
        while (page.More)
            await PollAsync();
        Assert.Equal(expected, seen.OrderBy(p => p.Partition));
        Assert.Empty((await ReadAsync(reader, All, page)).Entries);

        async Task PollAsync()
        {
            page = await ReadAsync(reader, All, page);
            Assert.False(page.Skipped);
            seen.AddRange(page.Entries.Select(e => (e.Partition, e.Offset)));
        }
    }

    [Fact]
    public async Task Only_the_newest_offsets_are_searched_and_a_skip_is_reported()
    {
        await using var store = await Store.MigratedAsync();
        var reader = new TailReader(store.Pool) { OffsetsMax = 4 };
        var start = await ReadAsync(reader, All);
        await (await store.AcquireWriterAsync()).WriteAsync(Batch(0, 1, Row(0, Id(99))), Cancellation);
        await (await store.AcquireWriterAsync(1)).WriteAsync(
            Batch(0, 10, Enumerable.Range(0, 10).Select(i => Row(i, user: $"u{i}"))),
            Cancellation
        );

        var page = await ReadAsync(reader, All, start);
        Assert.True(page.Skipped);
        Assert.Equal([0, 7, 8, 9], page.Entries.Select(e => e.Offset));
        Assert.False((await ReadAsync(reader, All, page)).Skipped);
        Assert.Equal([8, 9], (await ReadAsync(reader, All, last: 2)).Entries.Select(e => e.Offset));
        var unmatched = await ReadAsync(reader, All with { UserIds = ["u6"] });
        Assert.Equal((0, false, page.NextCursor), (unmatched.Entries.Count, unmatched.Skipped, unmatched.NextCursor));

        // A promoted replay may be behind the cursor.
        await store.ExecuteAsync("UPDATE rev_1.offsets SET next_offset = next_offset - 1");
        Assert.Equal(page.NextCursor, (await ReadAsync(reader, All, page)).NextCursor);
    }

    [Fact]
    public async Task A_dead_letter_without_a_key_is_listed_and_one_without_a_tenant_is_hidden_from_tenant_bound_callers()
    {
        await using var store = await Store.MigratedAsync();
        var batch = Batch(0, 2);
        batch.DeadLetters.AddRange([DeadLetter(0), DeadLetter(1, FaultReason.InvalidHeader)]);
        await (await store.AcquireWriterAsync()).WriteAsync(batch, Cancellation);
        await store.ExecuteAsync("UPDATE rev_1.dead_letters SET sealed_by = 'lost'");
        var reader = new TailReader(store.Pool);
        Assert.Equal(2, (await ReadAsync(reader, All)).Entries.Count);
        Assert.Equal(
            "malformed_json",
            Assert.Single((await ReadAsync(reader, All with { IsTenantBound = true })).Entries).Reason
        );
    }

    [Fact]
    public async Task A_damaged_label_never_shows_its_answer()
    {
        const string Label = """
            {"event_type":"label","timestamp":"2024-01-01T00:00:00Z","user_id":"u","project_id":"p",
            "data":{"taskId":"t","role":"gold","answers":[{"question":"q","choices":["SECRET"]}]}}
            """;
        string[] insertions = ["", "x", "\"", "[", "{", "\\", "\\ud800", "1", ","];
        await using var store = await Store.MigratedAsync();
        var (random, batch) = (CurrentTest.NewRandom(), Batch(0, 500));
        for (var offset = 0; offset < batch.NextOffset; offset++)
        {
            var at = random.Next(Label.Length);
            var value = Encoding.UTF8.GetBytes(
                Label[..at] + insertions[random.Next(insertions.Length)] + Label[(at + 1)..]
            );
            ParsedEvent parsed = default;
            var fault = EventParser.Parse(value, ref parsed);
            batch.DeadLetters.Add(
                DeadLetter(offset, fault.Exists ? fault.Reason : FaultReason.StoreRefused) with
                {
                    Value = value,
                    Message = Label,
                }
            );
        }
        await (await store.AcquireWriterAsync()).WriteAsync(batch, Cancellation);
        var page = await ReadAsync(new TailReader(store.Pool), All);
        Assert.Equal(500, page.Entries.Count);
        Assert.DoesNotContain("SECRET", JsonSerializer.Serialize(page, ApiJson.Options), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_flood_of_dead_letters_does_not_hide_an_earlier_event_from_a_filter()
    {
        await using var store = await Store.MigratedAsync();
        var batch = Batch(0, 601, Row(0, user: "only"));
        batch.DeadLetters.AddRange(Enumerable.Range(1, 600).Select(offset => DeadLetter(offset)));
        await (await store.AcquireWriterAsync()).WriteAsync(batch, Cancellation);

        var page = await ReadAsync(new TailReader(store.Pool), All with { UserIds = ["only"] });

        Assert.Equal(0, Assert.Single(page.Entries).Offset);
    }

    [Fact]
    public async Task A_name_is_found_behind_a_flood_of_other_events_in_any_spelling()
    {
        (string Type, string Data)[] events =
        [
            ("custom", """{"name":"100%"}"""),
            ("custom", """{"name":"\u003100%"}"""),
            ("custom", $$"""{"name":"100%","unpacked":"{{new string('x', 3000)}}"}"""),
            ("custom", """{"name":"other","text":"100%"}"""),
            ("annotation", """{"type":"Added","annotationType":"box","duration":1,"success":true}"""),
            .. Enumerable.Repeat(("custom", """{"name":"other"}"""), 600),
        ];
        await using var store = await Store.MigratedAsync();
        await (await store.AcquireWriterAsync()).WriteAsync(
            Batch(0, events.Length, events.Select(ToRow)),
            Cancellation
        );

        Assert.Equal([0, 1, 2], await FindAsync("100%"));
        Assert.Equal([4], await FindAsync("create"));
        Assert.Empty(await FindAsync("100"));

        async Task<IEnumerable<long>> FindAsync(string name) =>
            (await ReadAsync(new TailReader(store.Pool), All with { Name = name })).Entries.Select(e => e.Offset);

        static EventRow ToRow((string Type, string Data) e, int offset)
        {
            var value = Encoding.UTF8.GetBytes(
                $$"""{"event_type":"{{e.Type}}","timestamp":"2024-01-01T00:00:00Z","user_id":"u","project_id":"p","data":{{e.Data}}}"""
            );
            ParsedEvent parsed = default;
            Assert.False(EventParser.Parse(value, ref parsed).Exists);
            var context = new EventContext(offset, Id(offset), Monday, Monday, Monday, "default", null, default);
            return EventRowFactory.Create(parsed, value, context, Encoding.UTF8.GetString);
        }
    }
}
