using System.Text;
using Pipeline.Operations.Erasure;
using Pipeline.Operations.Replays;
using Pipeline.Operations.Replays.Diff;
using Pipeline.Oracle;
using Pipeline.Sinks.Queries;
using Pipeline.Support;

namespace Pipeline.Processors.Tests.Replays;

/// <summary>How an erasure changes other people's records, and how a replay handles that.</summary>
public sealed class ErasureReplayTests
{
    static readonly DateTimeOffset Monday = new(2026, 7, 6, 9, 0, 0, TimeSpan.Zero);

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_diff_reports_a_lost_verdict_under_the_names_of_the_API_and_the_upgrade_restores_it()
    {
        await using var store = await AgedStore.CreateAsync();
        await StoreAsync(store, TaskEvent(1, "bob", "submit"), TaskEvent(2, "rita", "mark_valid"));
        await store.EraseAsync("rita");
        var replay = await store.BeginAsync(new ReplayRequest("again"));
        // Simulate a replay that an earlier release started.
        await store.Database.RowsAsync($"DELETE FROM {replay.Revision}.task_steps", _ => 0);
        await store.StoreAsync(replay.Revision);
        await store.FollowAsync([null]);
        var early = await store.DiffAsync(replay);
        Assert.Equal((0, 1), (early.DifferingTasks, early.PendingTasks));

        await store.FollowAsync(replay.Revision);
        var diff = await store.DiffAsync(replay);
        // Two buckets differ: Bob's, and that of the verdict, whose user was erased.
        Assert.Equal((1, 0, 2, 2), (diff.DifferingTasks, diff.PendingTasks, diff.Differing, diff.Compared));
        Assert.Equal(
            from user in (string?[])[null, "bob"]
            from change in ((string Metric, double? Replay)[])
                [("tasks_judged", 0), ("tasks_accepted", 0), ("acceptance_rate", null)]
            select new MetricChange(change.Metric, "default", user, 1, change.Replay),
            diff.Changes
        );

        await store.Database.StoreAsEarlierReleaseAsync("");
        Assert.Contains($"{replay.Revision}/anonymous_steps", await store.Database.UpgradeAsync());
        await store.PromoteAsync(replay);
        var bob = await new MetricsReader(store.Pool).ReadAsync(new MetricsQuery("default", "bob", null), Cancellation);
        Assert.Equal(1, bob.Values().TasksAccepted);
    }

    [Fact]
    public async Task Changed_validation_changes_data_quality_and_the_diff_reports_it()
    {
        await using var store = await AgedStore.CreateAsync();
        await StoreAsync(store, TaskEvent(1, "bob", "start"));
        // As if an earlier release had rejected the event.
        await store.Database.RowsAsync("UPDATE rev_1.quality SET outcome = 'invalid_value', project_id = ''", _ => 0);
        var replay = await store.BeginAsync(new ReplayRequest("again"));
        await store.StoreAsync(replay.Revision);
        Assert.Equal(
            [new("dead_letters", "default", null, 1, 0), new("received", "default", null, 0, 1)],
            (await store.DiffAsync(replay)).Changes
        );
        await store.PromoteAsync(replay);
        Assert.Equal(
            "stored",
            await store.Database.ValueAsync<string>("SELECT string_agg(outcome, ' ') FROM pipeline.quality")
        );
    }

    [Fact]
    public async Task The_receipt_counts_records_that_keep_the_id_however_it_is_escaped()
    {
        await using var store = await AgedStore.CreateAsync();
        string[] spellings = ["josé", @"jos\u00e9", @"jos\u00E9", "jose"];
        await StoreAsync(
            store,
            [.. spellings.Select((id, i) => TaskEvent(i + 1, "carla", "start", $",\"note\":\"{id}\""))]
        );
        Assert.Equal([new("events", 3)], (await store.EraseAsync("josé")).Kept);
    }

    [Fact]
    public async Task A_promotion_waits_for_an_erasure()
    {
        await using var store = await AgedStore.CreateAsync();
        await StoreAsync(store, TaskEvent(1, "bob", "submit"));
        var replay = await store.BeginAsync(new ReplayRequest("again"));
        await store.StoreAsync(replay.Revision);
        await new ErasureRequests(store.Pool).CreateAsync("default", "bob", null, null, Cancellation);
        Assert.True(
            (await Assert.ThrowsAsync<PromotionRejectedException>(() => store.PromoteAsync(replay))).IsTransient
        );
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task An_erased_assignee_is_removed_from_every_copy_and_a_resend_is_a_duplicate(double lostByKafka)
    {
        await using var store = await AgedStore.CreateAsync();
        const string anna = ""","assignee":"annak" """;
        TraceEvent[] sent =
        [
            TaskEvent(1, "carla", "assign", anna),
            TaskEvent(2, "carla", "assign", anna, project: ""),
            TaskEvent(3, "carla", "assign", ""","assignee":"ben","note":"annak" """),
            TaskEvent(4, "carla", "assign", anna),
        ];
        await StoreAsync(store, sent[..3]);
        var receipt = await store.EraseAsync("annak", receivedUntil: Monday.UtcDateTime.AddHours(1));
        Assert.Equal(2, receipt.Deleted["assignees"]);
        Assert.Equal([new("events", 1)], receipt.Kept);
        // The fourth was in Kafka during the erasure. A day later the client sends the valid ones again.
        await StoreAsync(store, sent[3]);
        store.Append(sent.Where(e => e != sent[1]).Select(e => e with { ReceivedAt = Monday.AddDays(1) }), _ => 0);
        await store.StoreAsync();
        await AssertRedactedAsync();

        // After the tombstone has expired.
        await store.Database.RowsAsync("DELETE FROM control.tombstones", _ => 0);
        var replay = await store.BeginAsync(new ReplayRequest("again"));
        await store.StoreAsync(replay.Revision, lost: lostByKafka);
        await store.PromoteAsync(replay);
        store.Append([sent[0] with { ReceivedAt = Monday.AddDays(2) }], _ => 0);
        await store.StoreAsync();
        await AssertRedactedAsync();

        async Task AssertRedactedAsync()
        {
            await store.FollowAsync([null]);
            string Without(int i) =>
                Encoding.UTF8.GetString(sent[i].Bytes).Replace(anna.Trim(), "", StringComparison.Ordinal);
            Assert.Equal(
                [(Without(0), true), (Without(2), false), (Without(3), true)],
                await store.Database.RowsAsync(
                    "SELECT convert_from(value, 'UTF8'), digest = '' FROM pipeline.events JOIN pipeline.event_ledger USING (event_id) ORDER BY event_id",
                    r => (r.GetString(0), r.GetBoolean(1))
                )
            );
            Assert.Equal(
                [Without(1)],
                await store.Database.RowsAsync("SELECT convert_from(value, 'UTF8') FROM pipeline.dead_letters", r =>
                    r.GetString(0)
                )
            );
            Assert.Equal(
                "ben",
                await store.Database.ValueAsync<string>("SELECT string_agg(assignee, ' ') FROM pipeline.task_steps")
            );
        }
    }

    [Fact]
    public async Task An_assignment_that_is_received_after_the_request_stays_and_the_erasure_finishes()
    {
        await using var store = await AgedStore.CreateAsync();
        await StoreAsync(store, TaskEvent(9, "carla", "assign", ""","assignee":"annak" """));
        var receipt = await store.EraseAsync("annak", receivedUntil: Monday.UtcDateTime);
        Assert.DoesNotContain("assignees", receipt.Deleted.Keys);
        Assert.Equal("annak", await store.Database.ValueAsync<string>("SELECT assignee FROM pipeline.task_states"));
    }

    [Fact]
    public async Task Only_dead_letters_of_the_erased_user_are_deleted()
    {
        await using var store = await AgedStore.CreateAsync();
        string[] others =

            [
                """{"event_type":"annotation","user_id":"ben","data":{"objectId":"7"}}""",
                """{"event_type":"annotation","user_id":8,"project_id":"7"}""",
                """{"user_id":"ben","data":{"objectId":"7","cut off""",
                """{"data":{"objectId":"7",,},"user_id":"ben"}""",
                """[{"userId":"ben","objectId":"7"}]""",
                // Only the record's key names its user.
                """{"objectId":"7"}""",
                """{"algorithm":"summary","input":{"events":{"metric":"items","project_id":"7"}}}""",
            ],
            own =

            [
                """{"event_type":"annotation","user_id":"7"}""",
                """{"event_type":"annotation","user_id":7}""",
                """[{"user_id":"ben"},{"userId":"\u0037"}]""",
            ];
        await StoreAsync(store, [.. others.Concat(own).Select(json => new TraceEvent(json, Monday))]);
        var receipt = await store.EraseAsync("7");
        Assert.Equal((own.Length, others.Length), (receipt.Deleted["dead_letters"], receipt.Kept["dead_letters"]));
        Assert.Equal(
            others,
            await store.Database.RowsAsync(
                "SELECT convert_from(value, 'UTF8') FROM pipeline.dead_letters ORDER BY \"offset\"",
                r => r.GetString(0)
            )
        );
    }

    static async Task StoreAsync(AgedStore store, params TraceEvent[] events)
    {
        store.Append(events, _ => 1);
        await store.StoreAsync();
        await store.FollowAsync([null]);
    }

    static TraceEvent TaskEvent(int minute, string user, string type, string more = "", string project = "p") =>
        new(
            $$$"""{"event_id":"00000000-0000-4000-8000-{{{minute:000000000000}}}","event_type":"task_status","timestamp":"2026-07-06T09:{{{minute:00}}}:00Z","user_id":"{{{user}}}","project_id":"{{{project}}}","data":{"type":"{{{type}}}","taskId":"t"{{{more}}}}}""",
            Monday.AddMinutes(minute)
        );
}
