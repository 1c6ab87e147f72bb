using System.Text;
using Pipeline.Contracts.Events;
using Pipeline.Hosting.Http.Queries;
using Pipeline.Operations.DeadLetters;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Support;
using static Pipeline.Helpers.Samples.Rows;

namespace Pipeline.Operations.Tests.DeadLetters;

public sealed class DeadLetterReaderTests
{
    static readonly CancellationToken Cancellation = TestContext.Current.CancellationToken;
    static readonly DeadLetterFilter All = new(State: DeadLetterState.All);

    [Fact]
    public async Task Dead_letters_of_all_consumers_appear_in_one_list()
    {
        await using var store = await Store.MigratedAsync();
        var batch = Batch(0, 1);
        batch.DeadLetters.Add(DeadLetter(0));
        await (await store.AcquireWriterAsync()).WriteAsync(batch, Cancellation);
        await WriteAsync(store, "events-influx", DeadLetter(5));
        var (deadLetters, next) = await new DeadLetterReader(store.Pool).ListAsync(All, 50, null, Cancellation);
        Assert.Equal([("events-influx", 5), ("events-postgres", 0)], deadLetters.Select(l => (l.Consumer, l.Offset)));
        Assert.Null(next);
    }

    [Fact]
    public async Task A_dead_letter_is_read_back_byte_for_byte()
    {
        await using var store = await Store.MigratedAsync();
        byte[] key = [0, 0xFF, 0x80],
            value = [0xC3, 0x28, 0];
        KeyValuePair<string, byte[]?>[] headers = [new("a", [0xFF, 0]), new("a", []), new("é", null)];
        await WriteAsync(
            store,
            "events-influx",
            DeadLetterWith(7, value, key, headers, "why"),
            DeadLetterWith(8, null, null, []),
            DeadLetterWith(9, "é漢😀\0"u8.ToArray(), [], [])
        );
        var reader = new DeadLetterReader(store.Pool);
        var deadLetters = await Task.WhenAll(
            new[] { 7L, 8, 9 }.Select(o => reader.FindAsync(Position(o), Cancellation))
        );
        Assert.Equal(
            ("00FF80", "C32800", null, 3, "why", false),
            (
                Convert.ToHexString(deadLetters[0]!.Key!),
                Convert.ToHexString(deadLetters[0]!.Value!),
                deadLetters[0]!.ValueText,
                deadLetters[0]!.ValueBytes,
                deadLetters[0]!.Message,
                deadLetters[0]!.Truncated
            )
        );
        Assert.Equal(
            [("a", "FF00"), ("a", ""), ("é", null)],
            deadLetters[0]!.Headers.Select(h => (h.Name, h.Value is null ? null : Convert.ToHexString(h.Value)))
        );
        Assert.Equal(
            (null, null, null, (int?)null),
            (deadLetters[1]!.Key, deadLetters[1]!.Value, deadLetters[1]!.ValueText, deadLetters[1]!.ValueBytes)
        );
        Assert.Equal(("é漢😀\0", 0), (deadLetters[2]!.ValueText, deadLetters[2]!.Key!.Length));
        Assert.Null(await reader.FindAsync(Position(10), Cancellation));
        var listed = (await reader.ListAsync(All, 50, null, Cancellation)).DeadLetters.Single(l => l.Offset == 7);
        Assert.Equal(
            ("00FF80", "C32800", 3, false),
            (
                Convert.ToHexString(listed.Key!),
                Convert.ToHexString(listed.Value!),
                listed.Headers.Count,
                listed.Truncated
            )
        );
    }

    [Fact]
    public async Task A_list_truncates_large_records_and_a_lookup_does_not()
    {
        await using var store = await Store.MigratedAsync();
        // The limit falls in the middle of a three-byte character.
        var text = "x" + string.Concat(Enumerable.Repeat("漢", 1000));
        var wide = new byte[DeadLetterReader.ListedBytesMax + 1];
        await WriteAsync(
            store,
            "events-influx",
            DeadLetterWith(1, Encoding.UTF8.GetBytes(text), null, []),
            DeadLetterWith(2, null, null, [new("h", wide)]),
            DeadLetterWith(3, null, wide, []),
            DeadLetterWith(4, null, null, [], new string('m', wide.Length)),
            DeadLetterWith(5, wide[1..], wide[1..], [new("h", wide[2..])])
        );
        var reader = new DeadLetterReader(store.Pool);
        var listed = (await reader.ListAsync(All, 50, null, Cancellation)).DeadLetters.ToDictionary(l => l.Offset);
        Assert.Equal((2048, 3001, text[..683]), (listed[1].Value!.Length, listed[1].ValueBytes, listed[1].ValueText));
        Assert.Empty(listed[2].Headers);
        Assert.Equal((2048, 2048), (listed[3].Key!.Length, listed[4].Message.Length));
        Assert.Equal(
            [(1, true), (2, true), (3, true), (4, true), (5L, false)],
            listed.Values.OrderBy(l => l.Offset).Select(l => (l.Offset, l.Truncated))
        );
        foreach (var offset in new[] { 1L, 2, 3, 4 })
            Assert.False((await reader.FindAsync(Position(offset), Cancellation))!.Truncated);
        Assert.Equal(text, (await reader.FindAsync(Position(1), Cancellation))!.ValueText);
        Assert.Equal(wide, (await reader.FindAsync(Position(2), Cancellation))!.Headers.Single().Value);
    }

    [Fact]
    public async Task Pages_show_each_dead_letter_once_even_if_a_whole_batch_failed_at_the_same_time()
    {
        await using var store = await Store.MigratedAsync();
        foreach (var consumer in (string[])["events-influx", "results-postgres"])
            await WriteAsync(store, consumer, [.. Enumerable.Range(0, 40).Select(o => DeadLetter(o))]);
        var reader = new DeadLetterReader(store.Pool);
        var seen = new List<StoredDeadLetter>();
        DeadLetterCursor? after = null;
        do
        {
            var (deadLetters, next) = await reader.ListAsync(All, 7, after, Cancellation);
            Assert.InRange(deadLetters.Count, 1, 7);
            seen.AddRange(deadLetters);
            // A dead letter that is added during paging is newer, so it belongs before the first page.
            await WriteAsync(store, "events-influx", DeadLetter(1000 + seen.Count));
            Cursor<DeadLetterCursor>.TryParse(next, out var cursor);
            after = cursor?.After;
        } while (after is not null);
        Assert.Equal(80, seen.Select(l => (l.Consumer, l.Offset)).Distinct().Count());
        Assert.Equal(80, seen.Count);
        Assert.Equal(
            seen.OrderByDescending(l => l.FailedFirst).Select(l => l.FailedFirst),
            seen.Select(l => l.FailedFirst)
        );
    }

    [Fact]
    public async Task Groups_count_dead_letters_and_tenants_and_name_the_newest()
    {
        await using var store = await Store.MigratedAsync();
        await WriteAsync(store, "events-influx", DeadLetter(1, "one"), DeadLetter(2, "other"), DeadLetter(3, "one"));
        await WriteAsync(store, "events-influx", DeadLetterWith(4, null, null, []));
        var reader = new DeadLetterReader(store.Pool);
        var (groups, more) = await reader.GroupAsync(All, 50, Cancellation);
        Assert.False(more);
        Assert.Equal(4, groups.Sum(g => g.Count));
        var largest = groups[0];
        Assert.Equal(
            (3, 2, "events-influx", "invalid", "processing"),
            (largest.Count, largest.Tenants, largest.Consumer, largest.Kind, largest.Stage)
        );
        Assert.True(largest.First <= largest.Last);
        Assert.Contains(
            (await reader.FindAsync(Position(largest.Example.Offset), Cancellation))!.Offset,
            new[] { 1L, 2, 3 }
        );
        Assert.True((await reader.GroupAsync(All, 1, Cancellation)) is { More: true, Groups.Count: 1 });
    }

    [Theory]
    [InlineData("1000000\nc\nt\n3\n7", false)]
    [InlineData("1000000\nc\nt\n3\n7\n2000000", true)]
    public void A_cursor_is_written_and_read_with_or_without_its_end(string decoded, bool hasUntil)
    {
        var text = System.Buffers.Text.Base64Url.EncodeToString(Encoding.UTF8.GetBytes(decoded));
        var key = new DeadLetterCursor(
            DateTime.UnixEpoch.AddSeconds(1),
            new("c", "t", 3, 7),
            hasUntil ? DateTime.UnixEpoch.AddSeconds(2) : null
        );
        Assert.Equal(text, new Cursor<DeadLetterCursor>(key).ToString());
        Assert.True(Cursor<DeadLetterCursor>.TryParse(text, out var cursor));
        Assert.Equal(key, cursor!.After);
    }

    static DeadLetterPosition Position(long offset) => new("events-influx", Store.PartitionOf().TopicId, 0, offset);

    static DeadLetter DeadLetter(long offset, string tenant = "default") =>
        new()
        {
            Offset = offset,
            Tenant = tenant,
            Fault = new EventFault(FaultReason.MissingField, "user_id"),
            Headers = [],
            LoggedAtUs = Monday,
            Value = [(byte)'{'],
        };

    static DeadLetter DeadLetterWith(
        long offset,
        byte[]? value,
        byte[]? key,
        KeyValuePair<string, byte[]?>[] headers,
        string? message = null
    ) =>
        new()
        {
            Offset = offset,
            Tenant = "default",
            Fault = new EventFault(FaultReason.InfluxRefused),
            Headers = headers,
            LoggedAtUs = Monday,
            Key = key,
            Value = value,
            Message = message,
        };

    static Task WriteAsync(Store store, string consumer, params DeadLetter[] deadLetters) =>
        new DeadLetterWriter(store.Pool).WriteAsync(
            Store.PartitionOf() with
            {
                Consumer = consumer,
            },
            deadLetters,
            Cancellation
        );
}
