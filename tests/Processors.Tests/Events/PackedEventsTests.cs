using System.Buffers;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Contracts.Events;
using Pipeline.Helpers.Samples;
using Pipeline.Oracle;
using Pipeline.Processors.Tests.Metrics;
using Pipeline.Sinks.Postgres.Events.Packing;

namespace Pipeline.Processors.Tests.Events;

/// <summary>A packed row returns the bytes that were sent, and the same tasks as a plain row.</summary>
public sealed class PackedEventsTests
{
    const string Usual = """
        {"event_id":"7869ed3d-69b9-4751-bff8-8c31cca16202","event_type":"annotation","timestamp":"2026-05-11T11:19:29.717Z","user_id":"ada","project_id":"atlas","task_id":"t-1","session_id":"s-1","tool":"image","data":{"type":"create","annotationType":"box","duration":12.5,"success":true,"objectId":"50%"}}
        """;

    static readonly DateTimeOffset Received = new(2026, 5, 12, 0, 0, 0, TimeSpan.Zero);

    static readonly string[] Texts = ["ada", "%s", "%", "100%%", "%1$s", "é漢😀", " a ", "q\"\\", "\",\"duration\":"];

    [Fact]
    public async Task The_stored_format_does_not_change()
    {
        await using var store = await MetricsStore.CreateAsync();
        var withoutTask = Usual.Replace("7869", "0000").Replace("\"task_id\":\"t-1\",", "");

        await WriteAsync(store, [new(Usual.Bytes(), Received), new(withoutTask.Bytes(), Received)]);

        Assert.Equal(
            [
                """%s%s%s%s%s%s%ss-1%stype":"create%sbox%s12.5%s%s50%%"}}""",
                """%s%s%s%s%s%7$ss-1%stype":"create%sbox%s12.5%s%s50%%"}}""",
            ],
            await store.Database.RowsAsync("SELECT packed FROM rev_1.events ORDER BY \"offset\"", r => r.GetString(0))
        );
        Assert.Equal([Usual, withoutTask], await ValuesAsync(store));
    }

    [Fact]
    public async Task Events_in_any_layout_are_restored_exactly()
    {
        await using var store = await MetricsStore.CreateAsync();
        var random = new Random(AgreementTests.Seed);
        var events = Enumerable.Range(0, 2000).Select(_ => Varied(random)).ToList();

        await WriteAsync(store, events);

        Assert.Equal(events.Select(e => Encoding.UTF8.GetString(e.Bytes)), await ValuesAsync(store));
        var packed = await store.Database.RowsAsync(
            """
            SELECT event_id, event_type, occurred_at, user_id, project_id, task_id, tool, packed, "offset" FROM rev_1.events
            WHERE packed IS NOT NULL
            """,
            r => (Offset: r.GetInt32(8), Value: Unpack(r))
        );
        Assert.InRange(packed.Count, 500, events.Count - 100);
        Assert.All(packed, row => Assert.Equal(events[row.Offset].Bytes, row.Value));
    }

    [Fact]
    public async Task A_publication_gets_plain_rows_which_give_the_same_tasks()
    {
        var trace = TeamQuarter.WithSubmissionIds(AgreementTests.Seed, days: 10);
        await using var packed = await MetricsStore.CreateAsync();
        await using var plain = await MetricsStore.CreateAsync();
        await plain.Database.RowsAsync("CREATE PUBLICATION subscribed", _ => 0);

        await WriteAsync(packed, trace);
        await WriteAsync(plain, trace);

        const string packedRows = "SELECT count(task_id) FROM rev_1.events WHERE value IS NULL AND event_type <> 2";
        Assert.True(await packed.Database.ValueAsync<long>(packedRows) > 0);
        Assert.Equal(0, await plain.Database.ValueAsync<long>("SELECT count(packed) FROM rev_1.events"));
        foreach (var view in (string[])["task_marks", "task_steps", "task_states", "task_times"])
        {
            var rows = $"SELECT t::text FROM pipeline.{view} t ORDER BY 1";
            var expected = await plain.Database.RowsAsync(rows, r => r.GetString(0));
            Assert.NotEmpty(expected);
            Assert.Equal(expected, await packed.Database.RowsAsync(rows, r => r.GetString(0)));
        }
    }

    static TraceEvent Varied(Random random)
    {
        T Pick<T>(params T[] values) => values[random.Next(values.Length)];
        var e = JsonNode.Parse(Usual)!.AsObject();
        e["event_id"] = new Guid(random.GetHexString(32)).ToString();
        e["event_type"] = Pick("annotation", "performance", "backend_computation");
        e["timestamp"] = Received
            .AddTicks(-random.NextInt64(TimeSpan.TicksPerDay * 9000))
            .ToString(Pick("yyyy-MM-ddTHH:mm:ss.fffZ", "yyyy-MM-ddTHH:mm:ss.ffffffZ", "yyyy-MM-ddTHH:mm:ssZ", "O"));
        foreach (var field in (string[])["user_id", "project_id", "task_id", "session_id", "tool"])
            if (random.Next(4) == 0)
                e[field] = Pick(Texts);
        e.Remove(Pick("task_id", "session_id", "tool", "none"));
        e["data"]![Pick("note", "note", "note", "assignee")] = Pick([.. Texts, new('%', 1600), new('x', 3000)]);
        var fields = e.Select(f => KeyValuePair.Create(f.Key, f.Value?.DeepClone())).ToArray();
        if (random.Next(4) == 0)
            random.Shuffle(fields);
        var json = new JsonObject(fields).ToJsonString(
            new JsonSerializerOptions
            {
                WriteIndented = random.Next(4) == 0,
                Encoder = random.Next(4) == 0 ? null : JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
            }
        );
        // A sender whose clock is wrong gets a corrected time, and a batch's tool isn't in the event.
        return new TraceEvent(json.Bytes(), Received)
        {
            SentAt = Pick(Received, Received.AddHours(1)),
            BatchTool = "batch",
        };
    }

    static Task WriteAsync(MetricsStore store, IReadOnlyList<TraceEvent> events) =>
        store.WriteAsync(events, _ => 0, () => 1000);

    static byte[] Unpack(Npgsql.NpgsqlDataReader r)
    {
        var value = new ArrayBufferWriter<byte>();
        PackedColumns columns = new(
            r.GetGuid(0),
            (EventType)r.GetInt16(1),
            r.GetDateTime(2).ToUnixUs(),
            r.GetString(3),
            r.GetString(4),
            r[5] as string,
            r[6] as string
        );
        EventPacker.Unpack(r.GetString(7).Bytes(), columns, value);
        return value.WrittenSpan.ToArray();
    }

    static Task<List<string>> ValuesAsync(MetricsStore store) =>
        store.Database.RowsAsync("SELECT value FROM pipeline.events ORDER BY \"offset\"", r =>
            Encoding.UTF8.GetString(r.GetFieldValue<byte[]>(0))
        );
}
