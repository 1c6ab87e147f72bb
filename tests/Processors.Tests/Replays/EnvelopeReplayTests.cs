using System.Text;
using Pipeline.Helpers.Samples;
using Pipeline.Operations.Replays;
using Pipeline.Oracle;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Postgres;
using static Pipeline.Helpers.Samples.Wrapped;

namespace Pipeline.Processors.Tests.Replays;

/// <summary>Replays and erasures of events that came in envelopes.</summary>
public sealed class EnvelopeReplayTests
{
    static readonly DateTimeOffset Monday = new(2026, 7, 6, 9, 0, 0, TimeSpan.Zero);

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_replay_stores_open_dead_letters_of_an_earlier_release_and_keeps_closed_ones(double lostByKafka)
    {
        await using var store = await AgedStore.CreateAsync();
        store.RejectsEnvelopes = true;
        string[] users = ["open", "retried", "discarded", "patched"];
        await StoreAsync(store, [.. users.Select(user => CloudEvent(Assignment(user), id: user))]);
        var old = await DeadLettersAsync(store);
        // Without a patch, the redrives fail again.
        foreach (var deadLetter in old[1..])
            store.Redrive(deadLetter, deadLetter.Value!, 0);
        store.Redrive(old[3], Assignment("patched").Bytes(), 0);
        await store.StoreAsync();
        await store.Database.RowsAsync(
            "UPDATE rev_1.dead_letters SET closed_at = now(), discarded = true WHERE \"offset\" = 2",
            _ => 0
        );
        Assert.Equal("patched", await UsersAsync(store));

        store.RejectsEnvelopes = false;
        foreach (var name in (string[])["first", "second"])
        {
            await ReplayAsync(store, name, lostByKafka);
            Assert.Equal("open patched retried", await UsersAsync(store));
            Assert.Equal(
                [(2, "missing_field:event_type", true, true), (3, "missing_field:event_type", true, false)],
                (await DeadLettersAsync(store)).Select(d =>
                    (d.Offset, d.Fingerprint, d.ClosedAt is not null, d.Discarded)
                )
            );
        }

        // The operator can still change their mind.
        store.Redrive(old[2], old[2].Value!, 0);
        await store.StoreAsync();
        await ReplayAsync(store, "third", lostByKafka);
        Assert.Equal("discarded open patched retried", await UsersAsync(store));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task An_erasure_finds_users_and_assignees_in_envelopes_and_a_replay_does_not_restore_them(
        double lostByKafka
    )
    {
        await using var store = await AgedStore.CreateAsync();
        string[] Sent(int round) =>
            [
                CloudEventBase64(Assignment("anna"), $"own{round}"),
                CloudEventBase64(Assignment("anna", project: ""), $"invalid{round}"),
                Connect(Quoted(Assignment("anna", project: "")), "string"),
                Connect(
                    Debezium("c", "null", $$"""{"payload":{{Quoted(Assignment("anna")).Replace(@"\u0022", "\\\"")}}}""")
                ),
                CloudEventBase64(Assignment("carla", "anna"), $"assigned{round}"),
                // A conflicting duplicate, and an invalid event.
                CloudEventBase64(Assignment("carla", "anna", "other"), $"assigned{round}"),
                Connect(Quoted(Assignment("carla", "anna", "")), "string"),
            ];
        await StoreAsync(store, Sent(1));
        var receipt = await store.EraseAsync("anna", receivedUntil: Monday.UtcDateTime.AddHours(1));
        // These were still in Kafka during the erasure.
        await StoreAsync(store, [.. Sent(2), $"[{Assignment("anna")}]"]);
        Assert.Equal((3, 3), (receipt.Deleted["dead_letters"], receipt.Deleted["assignees"]));
        Assert.Empty(receipt.Kept);
        await AssertErasedAsync();
        await ReplayAsync(store, "again", lostByKafka);
        await AssertErasedAsync();

        async Task AssertErasedAsync()
        {
            Assert.Equal("carla carla", await UsersAsync(store));
            var values = await store.Database.RowsAsync(
                "SELECT value FROM pipeline.events UNION ALL SELECT value FROM pipeline.dead_letters",
                r => Encoding.UTF8.GetString(r.GetFieldValue<byte[]>(0))
            );
            Assert.All(values, value => Assert.Contains("\"carla\"", value, StringComparison.Ordinal));
            Assert.All(values, value => Assert.DoesNotContain("anna", value, StringComparison.Ordinal));
        }
    }

    static string Assignment(string user, string assignee = "ben", string project = "p") =>
        $$$"""{"event_type":"task_status","timestamp":"2026-07-06T09:00:00Z","user_id":"{{{user}}}","project_id":"{{{project}}}","data":{"type":"assign","taskId":"t","assignee":"{{{assignee}}}"}}""";

    static async Task StoreAsync(AgedStore store, string[] values)
    {
        store.Append(values.Select(json => new TraceEvent(json, Monday)), _ => 0);
        await store.StoreAsync();
        await store.FollowAsync([null]);
    }

    static async Task ReplayAsync(AgedStore store, string name, double lostByKafka)
    {
        var replay = await store.BeginAsync(new ReplayRequest(name));
        await store.StoreAsync(replay.Revision, lost: lostByKafka);
        await store.PromoteAsync(replay);
    }

    static Task<string> UsersAsync(AgedStore store) =>
        store.Database.ValueAsync<string>("SELECT string_agg(user_id, ' ' ORDER BY user_id) FROM pipeline.events");

    static ValueTask<List<StoredDeadLetter>> DeadLettersAsync(AgedStore store) =>
        DeadLetterRow
            .StreamAsync(
                store.Pool.Command($"SELECT {DeadLetterRow.Columns} FROM pipeline.dead_letters ORDER BY \"offset\""),
                null,
                Cancellation
            )
            .ToListAsync(Cancellation);
}
