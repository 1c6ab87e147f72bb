using System.Security.Cryptography;
using System.Text;
using Pipeline.Contracts.Events;
using Pipeline.Features;
using Pipeline.Operations.DeadLetters;
using Pipeline.Operations.DeadLetters.Redrive;
using Pipeline.Operations.Erasure;
using Pipeline.Operations.Erasure.Postgres;
using Pipeline.Operations.Replays.Reading;
using Pipeline.Operations.Trail;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Envelopes;
using Pipeline.Sinks.Offsets;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Support;
using static Pipeline.Helpers.Samples.Rows;

namespace Pipeline.Sinks.Tests.DeadLetters;

public sealed class DeadLetterCipherTests
{
    const string Id = "0190a2c4-5b1e-7c3d-8a5f-0123456789ab";

    static readonly DeadLetterCipher Winter = Cipher("winter"),
        Spring = Cipher("spring", "winter");

    static readonly DeadLetterFilter All = new(State: DeadLetterState.All);

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Only_a_reader_with_the_key_sees_the_invalid_value_in_the_message()
    {
        await using var store = await Store.MigratedAsync();
        foreach (var offset in (int[])[1, 2])
        {
            var value = Encoding.UTF8.GetBytes(
                $$$"""{"event_type":"secret{{{offset}}}","timestamp":"2024-05-01T00:00:00Z","user_id":"ada","data":{}}"""
            );
            ParsedEvent parsed = default;
            var (_, fault, message) = RecordParser.Parse(value, [], ref parsed);
            await WriteAsync(
                store,
                Winter,
                DeadLetter(offset, "ada") with
                {
                    Value = value,
                    Fault = fault,
                    Message = message,
                }
            );
        }
        var reader = new DeadLetterReader(store.Pool, Winter);
        var listed = (await reader.ListAsync(All, 1, null, Cancellation)).DeadLetters[0];
        Assert.Contains("secret2", listed.Message, StringComparison.Ordinal);
        Assert.Equal(listed.Message, (await reader.FindAsync(listed.Position, Cancellation))!.Message);
        Assert.Equal(2, Assert.Single((await reader.GroupAsync(All, 10, Cancellation)).Groups).Count);

        var withoutKey = (await new DeadLetterReader(store.Pool).FindAsync(listed.Position, Cancellation))!;
        Assert.Contains("user_interaction", withoutKey.Message, StringComparison.Ordinal);
        Assert.Equal(
            0,
            await store.Database.ValueAsync<long>(
                "SELECT count(*) FROM pipeline.dead_letters d WHERE d::text ~ 'secret'"
            )
        );
    }

    [Fact]
    public async Task A_record_is_encrypted_in_the_table_and_read_with_its_key()
    {
        await using var store = await Store.MigratedAsync();
        await WriteAsync(store, Winter, DeadLetter(1, "ada"));
        await WriteAsync(store, Spring, DeadLetter(2, "bob"));
        await WriteAsync(store, DeadLetterCipher.None, DeadLetter(3, "carl"));
        Assert.Equal(
            [("winter", false), ("spring", false), (null, true)],
            await store.Database.RowsAsync(
                """
                SELECT sealed_by, position('user_id'::bytea IN value) > 0 OR position('key'::bytea IN key) > 0 OR position('head'::bytea IN header_values[1]) > 0
                FROM control.dead_letters ORDER BY "offset"
                """,
                r => (r.IsDBNull(0) ? null : r.GetString(0), r.GetBoolean(1))
            )
        );
        var (listed, _) = await new DeadLetterReader(store.Pool, Spring).ListAsync(All, 9, null, Cancellation);
        var batch = await new DeadLetterBatches(store.Pool, Spring).NextAsync(All, 9, 1 << 20, null, Cancellation);
        foreach (
            var read in (IReadOnlyList<StoredDeadLetter>[])
                [
                    [.. listed.OrderBy(l => l.Offset)],
                    batch.DeadLetters,
                ]
        )
            Assert.Equal(
                [(Value("ada"), "key", "head"), (Value("bob"), "key", "head"), (Value("carl"), "key", "head")],
                read.Select(l => (l.ValueText!, Text(l.Key), Text(l.Headers[0].Value)))
            );
        Assert.Equal(
            "dead_letter",
            (await new TrailReader(store.Pool).FindAsync("default", Guid.Parse(Id), Cancellation)).State
        );
    }

    [Fact]
    public async Task Without_its_key_a_dead_letter_is_listed_and_names_the_missing_key()
    {
        await using var store = await Store.MigratedAsync();
        await WriteAsync(store, Winter, DeadLetter(1, "ada"));
        foreach (var other in (DeadLetterCipher[])[DeadLetterCipher.None, Cipher("summer")])
        {
            var found = Assert.Single(
                (await new DeadLetterReader(store.Pool, other).ListAsync(All, 9, null, Cancellation)).DeadLetters
            );
            Assert.Contains("with the key winter", found.Unreadable, StringComparison.Ordinal);
            Assert.Equal((null, Value("ada").Length, "missing_field"), (found.Value, found.ValueBytes, found.Reason));
        }
        var impostor = new DeadLetterCipher(
            new()
            {
                DeadLetterKeys =
                [
                    new() { Id = "winter", Key = Convert.ToHexString(RandomNumberGenerator.GetBytes(32)) },
                ],
            }
        );
        Assert.Contains(
            "a different key had this id",
            (await new DeadLetterReader(store.Pool, impostor).FindAsync(Position(1), Cancellation))!.Unreadable,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Encrypted_bytes_cannot_be_copied_to_another_dead_letter()
    {
        await using var store = await Store.MigratedAsync();
        await WriteAsync(store, Winter, DeadLetter(1, "ada"), DeadLetter(2, "bob"));
        await store.ExecuteAsync(
            "UPDATE control.dead_letters SET value = (SELECT value FROM control.dead_letters WHERE \"offset\" = 1) WHERE \"offset\" = 2"
        );
        var reader = new DeadLetterReader(store.Pool, Winter);
        Assert.Equal(Value("ada"), (await reader.FindAsync(Position(1), Cancellation))!.ValueText);
        Assert.Contains(
            "were changed",
            (await reader.FindAsync(Position(2), Cancellation))!.Unreadable,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_list_omits_encrypted_values_that_are_too_large()
    {
        await using var store = await Store.MigratedAsync();
        var longest = new string('x', DeadLetterReader.ListedBytesMax - Value("").Length);
        await WriteAsync(store, Winter, DeadLetter(1, longest), DeadLetter(2, longest + "x"));
        var reader = new DeadLetterReader(store.Pool, Winter);
        var (listed, _) = await reader.ListAsync(All, 9, null, Cancellation);
        Assert.Equal(
            [(1, Value(longest), false), (2, null, true)],
            listed.OrderBy(l => l.Offset).Select(l => (l.Offset, l.ValueText, l.Truncated))
        );
        Assert.Equal(Value(longest + "x"), (await reader.FindAsync(Position(2), Cancellation))!.ValueText);
    }

    [Fact]
    public async Task An_erasure_finds_encrypted_records_and_fails_without_the_key()
    {
        await using var store = await Store.MigratedAsync();
        await WriteAsync(store, Winter, DeadLetter(1, "ada"), DeadLetter(2, "bob"));
        var requests = new ErasureRequests(store.Pool);
        await requests.CreateAsync("default", "ada", null, null, Cancellation);
        var request = Assert.Single(await requests.PendingAsync(ErasureRequests.Postgres, Cancellation));
        var missing = await Assert.ThrowsAsync<DecryptionException>(() =>
            new PostgresErasure(store.Sessions, AllFeatures.Catalog).EraseAsync(request, Cancellation)
        );
        Assert.Contains("winter", missing.Message, StringComparison.Ordinal);
        Assert.Equal(2, await store.CountAsync("control.dead_letters"));
        await new PostgresErasure(store.Sessions, AllFeatures.Catalog, cipher: Winter).EraseAsync(
            request,
            Cancellation
        );
        Assert.Equal(
            [2L],
            await store.Database.RowsAsync("SELECT \"offset\" FROM control.dead_letters", r => r.GetInt64(0))
        );
    }

    [Fact]
    public async Task An_erased_assignee_is_removed_from_old_and_new_records_and_they_stay_readable()
    {
        await using var store = await Store.MigratedAsync();
        var (before, after) = (DeadLetter(1, "carla"), DeadLetter(2, "carla"));
        before.Value = after.Value = """{"user_id":"carla","data":{"assignee":"ada"}}"""u8.ToArray();
        await WriteAsync(store, Winter, before);
        var requests = new ErasureRequests(store.Pool);
        await requests.CreateAsync("default", "ada", null, null, Cancellation);
        await WriteAsync(store, Spring, after);
        var request = Assert.Single(await requests.PendingAsync(ErasureRequests.Postgres, Cancellation));
        Assert.Equal(
            1,
            (
                await new PostgresErasure(store.Sessions, AllFeatures.Catalog, cipher: Spring).EraseAsync(
                    request,
                    Cancellation
                )
            )["assignees"]
        );
        var (listed, _) = await new DeadLetterReader(store.Pool, Spring).ListAsync(All, 9, null, Cancellation);
        Assert.Equal(Enumerable.Repeat("""{"user_id":"carla","data":{}}""", 2), listed.Select(l => l.ValueText));
    }

    [Fact]
    public async Task Replays_and_the_outbox_read_decrypted_records()
    {
        await using var store = await Store.MigratedAsync();
        await using var writer = new EventWriter(
            new PostgresEventStore(
                store.Sessions,
                new PartitionOwnership(new OwnershipRules("one", false, "default")),
                cipher: Winter
            )
        );
        await writer.AcquireAsync(Store.PartitionOf(), new PartitionExtent(0, 1000), Cancellation);
        var batch = Batch(0, 2, Row(0));
        batch.DeadLetters.Add(DeadLetter(1, "ada"));
        await writer.WriteAsync(batch, Cancellation);
        var partition = new StoredPartition(Store.PartitionOf().TopicId, 0, 0, 2);
        var (records, _) = await new StoredRecords(store.Pool, Winter).ReadAsync(partition, 0, 2, Cancellation);
        Assert.Equal(
            (Value("ada"), "key", "head"),
            (Text(records[1].Value), Text(records[1].Key), Text(records[1].Headers[0].Value))
        );
        await Assert.ThrowsAsync<DecryptionException>(() =>
            new StoredRecords(store.Pool).ReadAsync(partition, 0, 2, Cancellation)
        );
        await using (var outbox = new UnpublishedDeadLetters(store.Work))
        {
            Assert.True(await outbox.TryLockAsync(Cancellation));
            await Assert.ThrowsAsync<DecryptionException>(() => outbox.ReadNextAsync(9, 1 << 20, Cancellation));
        }
        await using var outboxWithKey = new UnpublishedDeadLetters(store.Work, Winter);
        await Until.TrueAsync("the lock is free", TimeSpan.FromSeconds(30), () =>
            outboxWithKey.TryLockAsync(Cancellation)
        );
        Assert.Equal(
            Value("ada"),
            Text(Assert.Single(await outboxWithKey.ReadNextAsync(9, 1 << 20, Cancellation)).DeadLetter.Value)
        );
    }

    /// <summary>Each key is derived from its id.</summary>
    static DeadLetterCipher Cipher(params string[] ids) =>
        new(
            new()
            {
                DeadLetterKeys =
                [
                    .. ids.Select(id => new DeadLetterKey
                    {
                        Id = id,
                        Key = Convert.ToBase64String(SHA256.HashData(Encoding.UTF8.GetBytes(id))),
                    }),
                ],
            }
        );

    static DeadLetterPosition Position(long offset) => new("events-influx", Store.PartitionOf().TopicId, 0, offset);

    static string Value(string user) => $$"""{"event_id":"{{Id}}","user_id":"{{user}}"}""";

    static string Text(byte[]? bytes) => Encoding.UTF8.GetString(bytes!);

    static DeadLetter DeadLetter(long offset, string user) =>
        new()
        {
            Offset = offset,
            Tenant = "default",
            Fault = new EventFault(FaultReason.MissingField, "project_id"),
            Headers = [new("h", "head"u8.ToArray())],
            LoggedAtUs = Monday,
            Key = "key"u8.ToArray(),
            Value = Encoding.UTF8.GetBytes(Value(user)),
        };

    static Task WriteAsync(Store store, DeadLetterCipher cipher, params DeadLetter[] deadLetters) =>
        new DeadLetterWriter(store.Pool, cipher).WriteAsync(
            Store.PartitionOf() with
            {
                Consumer = "events-influx",
            },
            deadLetters,
            Cancellation
        );
}
