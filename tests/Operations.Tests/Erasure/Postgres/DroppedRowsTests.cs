using Pipeline.Contracts.Events;
using Pipeline.Features;
using Pipeline.Operations.Erasure;
using Pipeline.Operations.Erasure.Postgres;
using Pipeline.Operations.Retention;
using Pipeline.Operations.Tests.Retention;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Events.Subjects;
using Pipeline.Sinks.Redaction;
using Pipeline.Support;
using static Pipeline.Helpers.Samples.Rows;

namespace Pipeline.Operations.Tests.Erasure.Postgres;

/// <summary>
/// Erasure after retention has dropped the user's rows, or other people's rows about the same objects.
/// </summary>
public sealed class DroppedRowsTests
{
    const long HourUs = 3600L * 1_000_000;

    static readonly CancellationToken Cancellation = TestContext.Current.CancellationToken;

    [Fact]
    public void Work_of_others_on_an_object_is_kept_although_its_rows_were_dropped()
    {
        var (u, v) = (Of("u"), Of("v"));
        var remaining = Keep(
            [u(1, EventAction.Create), v(2, EventAction.Complete), v(3, EventAction.Save), u(4, EventAction.Modify)],
            dropped: _ => true
        );
        Assert.Equal(
            (null, null, "v", At(4)),
            (remaining.Created?.UserId, remaining.Completed?.UserId, remaining.Saved?.UserId, remaining.ChangedUs)
        );
        remaining = Keep([v(1, EventAction.Create), u(2, EventAction.Save), u(3, EventAction.Delete)], dropped: r =>
            r.UserId == "v"
        );
        Assert.Equal(
            ("v", "v", null, null, null),
            (
                remaining.Created?.UserId,
                remaining.Completed?.UserId,
                remaining.Saved?.UserId,
                remaining.Deleted?.UserId,
                remaining.ChangedUs
            )
        );
    }

    [Fact]
    public void The_next_retained_event_becomes_the_first_and_an_object_with_no_other_user_is_deleted()
    {
        var (u, v) = (Of("u"), Of("v"));
        var remaining = Keep(
            [u(1, EventAction.Create), v(2, EventAction.Complete), v(3, EventAction.Complete)],
            dropped: r => r.OccurredAtUs < At(3)
        );
        Assert.Equal((null, At(3)), (remaining.Created, remaining.Completed?.OccurredAtUs));
        Assert.True(Keep([u(1, EventAction.Create), u(2, EventAction.Modify)], dropped: _ => true).IsEmpty);
        Assert.True(Keep([u(1, EventAction.Create), v(2, EventAction.Modify)], dropped: _ => true).IsEmpty);
    }

    [Fact]
    public void With_all_rows_retained_the_result_is_as_if_the_user_had_never_existed()
    {
        var random = CurrentTest.NewRandom();
        EventAction[] actions =
        [
            EventAction.Create,
            EventAction.Complete,
            EventAction.Save,
            EventAction.Modify,
            EventAction.Delete,
        ];
        for (var round = 0; round < 300; round++)
        {
            var rows = Enumerable
                .Range(0, random.Next(1, 9))
                .Select(i => Of(random.Next(3) == 0 ? "u" : "v")(random.Next(6), actions[random.Next(actions.Length)]))
                .ToArray();
            var (remaining, others) = (Keep(rows, dropped: _ => false), State(rows.Where(r => r.UserId != "u")));
            Assert.Equal(
                (others.Created, others.Completed, others.Deleted, others.Saved, others.ChangedUs),
                (remaining.Created, remaining.Completed, remaining.Deleted, remaining.Saved, remaining.ChangedUs)
            );
        }
    }

    [Theory]
    // Submitted twice by v; by u and then by v, whose row is retained; twice by u.
    [InlineData("v1 v2", "v1 v2", "v", 2)]
    [InlineData("u1 v2", "u1", "v", 1)]
    [InlineData("u1 u2", "u1 u2", null, 0)]
    [InlineData("v1 u2", "v1", "v", 1)]
    [InlineData("v1 u2", "v1 u2", "v", 2)]
    public void A_task_keeps_the_submissions_that_may_belong_to_others(
        string events,
        string dropped,
        string? by,
        int submits
    )
    {
        var rows = events.Split(' ').Select(e => Of(e[..1])(e[1] - '0', EventAction.Submit)).ToList();
        var retained = rows.Where(r =>
                !dropped.Contains($"{r.UserId}{(r.OccurredAtUs - Monday) / HourUs}", StringComparison.Ordinal)
            )
            .ToList();
        var remaining = Task(retained.Where(r => r.UserId != "u"));
        DroppedRows.Keep(remaining, Task(rows), Task(retained), f => f.UserId == "u");
        Assert.Equal((by, submits), (remaining.Submitted?.UserId, remaining.SubmitCount));

        static TaskSubjectState Task(IEnumerable<EventRow> of)
        {
            var state = new TaskSubjectState();
            foreach (var row in of)
                state.Add(row);
            return state;
        }
    }

    [Fact]
    public async Task A_user_is_erased_entirely_although_rows_were_dropped_and_others_keep_their_metrics()
    {
        await using var store = await Store.MigratedAsync();
        var writer = await store.AcquireWriterAsync();
        const long weekUs = 7 * 24 * HourUs;
        await writer.WriteAsync(
            Batch(
                0,
                8,
                Work(0, "u", "a"),
                Work(1, "v", "a"),
                Work(2, "v", "b"),
                Work(3, "u", "b", EventAction.Modify),
                Work(4, "u", "c", at: Monday + weekUs),
                Work(5, "v", "c", EventAction.Modify, Monday + weekUs),
                Work(6, "v", "d"),
                Work(7, "u", null)
            ),
            Cancellation
        );
        await WeekRetentionTests.DropAsync(store, UnixTime.FromUs(Monday + weekUs));
        Assert.Equal(2, await store.CountAsync("pipeline.events"));
        var others = await OthersAsync(store);

        var requests = new ErasureRequests(store.Pool);
        await requests.CreateAsync("default", "u", null, null, Cancellation);
        // The user returns and saves an older object.
        var now = (DateTime.UtcNow.AddMinutes(1) - DateTime.UnixEpoch).Ticks / 10;
        await writer.WriteAsync(Batch(8, 9, Work(8, "u", "d", EventAction.Save, now)), Cancellation);
        await EraseAsync(store, requests);
        Assert.Equal(others, await OthersAsync(store));
        Assert.Equal(
            [(1L, 0L)],
            await store.Database.RowsAsync(
                "SELECT sum(events)::bigint, coalesce(sum(completed), 0)::bigint FROM pipeline.activity WHERE user_id = 'u' GROUP BY bucket",
                r => (r.GetInt64(0), r.GetInt64(1))
            )
        );
        Assert.Equal(
            0,
            await store.CountAsync(
                "pipeline.objects WHERE 'u' IN ((created).user_id, (completed).user_id, (deleted).user_id)"
            )
        );
        Assert.Equal(
            ["b", "d"],
            await store.Database.RowsAsync(
                "SELECT object_id FROM pipeline.objects WHERE (completed).user_id IS NOT NULL ORDER BY 1",
                r => r.GetString(0)
            )
        );

        await requests.CreateAsync("default", "u", null, null, Cancellation);
        await store.ExecuteAsync(
            "UPDATE control.tombstones SET received_until = received_until + interval '1 hour'; UPDATE control.erasures SET requested_at = requested_at + interval '1 hour'"
        );
        await EraseAsync(store, requests);
        foreach (
            var trace in (string[])
                [
                    "events WHERE user_id = 'u'",
                    "activity WHERE user_id = 'u'",
                    "members WHERE user_id = 'u'",
                    "objects WHERE 'u' IN ((created).user_id, (completed).user_id, (deleted).user_id, (saved).user_id)",
                ]
        )
            Assert.Equal(0, await store.CountAsync($"pipeline.{trace}"));
        Assert.Equal(others, await OthersAsync(store));
        Assert.Equal(0, await store.CountAsync("pipeline.conservation WHERE difference <> 0"));
    }

    [Fact]
    public async Task A_range_with_dropped_rows_is_rejected_and_retention_waits_for_a_pending_erasure()
    {
        await using var store = await Store.MigratedAsync();
        var writer = await store.AcquireWriterAsync();
        const long weekUs = 7 * 24 * HourUs;
        await writer.WriteAsync(
            Batch(0, 2, Work(0, "u", "a"), Work(1, "u", "b", at: Monday + (2 * weekUs))),
            Cancellation
        );
        var requests = new ErasureRequests(store.Pool);
        var (monday, third) = (UnixTime.FromUs(Monday), UnixTime.FromUs(Monday + (2 * weekUs)));
        var id = await requests.CreateAsync("default", "u", monday.AddHours(5), monday.AddHours(6), Cancellation);
        await using (var session = await store.Sessions.OpenConnectionAsync(Cancellation))
        {
            var weeks = new WeekRetention(session);
            var week = Assert.Single(await weeks.EndedByAsync("rev_1", third, Cancellation));
            Assert.Equal(WeekDrop.HeldByErasure, await weeks.TryDropAsync("rev_1", week, Cancellation));
            await requests.RecordAttemptAsync(
                id,
                ErasureRequests.Postgres,
                new Dictionary<string, long>(),
                null,
                verified: true,
                Cancellation
            );
            Assert.Equal(WeekDrop.Dropped, await weeks.TryDropAsync("rev_1", week, Cancellation));
        }
        var tombstones = await store.CountAsync("control.tombstones");
        foreach (
            var (from, to) in ((DateTime?, DateTime?)[])[(monday, monday.AddDays(1)), (null, third), (monday, null)]
        )
            // A remaining event must not reach back half an hour into dropped rows either.
            Assert.Equal(
                monday.AddDays(8).AddHours(1.5),
                (
                    await Assert.ThrowsAsync<RowsExpiredException>(() =>
                        requests.CreateAsync("default", "u", from, to, Cancellation)
                    )
                ).From
            );
        Assert.Equal(tombstones, await store.CountAsync("control.tombstones"));
        // Later ranges, users without dropped rows, and whole users are accepted.
        await requests.CreateAsync("default", "u", third, null, Cancellation);
        await requests.CreateAsync("default", "nobody", monday, third, Cancellation);
        await requests.CreateAsync("default", "u", null, null, Cancellation);
        await EraseAsync(store, requests);
        Assert.Equal(0, await store.CountAsync("pipeline.activity"));
    }

    /// <summary>InfluxDB has no ledger of its own.</summary>
    [Fact]
    public async Task A_copy_of_an_event_whose_row_was_dropped_does_not_count_as_a_new_event_of_a_returning_user()
    {
        await using var store = await Store.MigratedAsync();
        var writer = await store.AcquireWriterAsync();
        const long weekUs = 7 * 24 * HourUs;
        await writer.WriteAsync(Batch(0, 2, Work(0, "u", "a"), Work(1, "u", "b", at: Monday + weekUs)), Cancellation);
        var reader = new TombstoneReader(store.Pool);
        var (monday, later) = (UnixTime.FromUs(Monday), UnixTime.FromUs(Monday + (2 * weekUs)));
        Task<IReadOnlySet<Guid>> FindAsync(DateTime at) =>
            reader.FindErasedAsync("default", [(Id(0), at), (Id(1), at), (Id(2), at)], Cancellation);
        Assert.Empty(await FindAsync(later));
        await WeekRetentionTests.DropAsync(store, UnixTime.FromUs(Monday + weekUs));
        Assert.Equal([Id(0)], await FindAsync(later));
        // The same record, read again.
        Assert.Empty(await FindAsync(monday));
        await store.ExecuteAsync("UPDATE rev_1.event_ledger SET digest = ''");
        Assert.Equal([Id(0), Id(1)], (await FindAsync(monday)).Order());
    }

    static async Task EraseAsync(Store store, ErasureRequests requests)
    {
        var erasure = new PostgresErasure(store.Sessions, AllFeatures.Catalog);
        foreach (var request in await requests.PendingAsync(ErasureRequests.Postgres, Cancellation))
        {
            await erasure.EraseAsync(request, Cancellation);
            Assert.Empty(await erasure.FindAsync(request, Cancellation));
            await requests.RecordAttemptAsync(
                request.Id,
                ErasureRequests.Postgres,
                new Dictionary<string, long>(),
                null,
                verified: true,
                Cancellation
            );
        }
    }

    /// <summary>The counts of all other users, summed over log ids.</summary>
    static Task<List<string>> OthersAsync(Store store) =>
        store.Database.RowsAsync(
            """
            SELECT concat_ws(' ', user_id, bucket, sum(events), coalesce(sum(completed), 0), coalesce(sum(net), 0), coalesce(sum(objects_saved), 0), coalesce(sum(objects_reworked), 0), bit_or(slots)) FROM pipeline.activity
            WHERE user_id <> 'u' GROUP BY user_id, bucket ORDER BY 1
            """,
            r => r.GetString(0)
        );

    static EventRow Work(
        long offset,
        string user,
        string? subject,
        EventAction action = EventAction.Create,
        long at = Monday
    )
    {
        var about = subject is null ? "" : $",\"objectId\":\"{subject}\"";
        var value = $$$"""
            {"event_type":"annotation","timestamp":"{{{UnixTime.FromUs(
                at
            ):yyyy-MM-ddTHH:mm:ssZ}}}","user_id":"{{{user}}}","project_id":"p","data":{"type":"{{{action.ToString().ToLowerInvariant()}}}","annotationType":"box","duration":1000,"success":true{{{about}}}}}
            """;
        return Row(
            offset,
            user: user,
            loggedAtUs: at,
            occurredAtUs: at,
            value: value,
            action: action,
            objectId: subject
        );
    }

    static Func<int, EventAction, EventRow> Of(string user) =>
        (hour, action) =>
            Row(
                hour,
                Guid.CreateVersion7(),
                user: user,
                occurredAtUs: At(hour),
                action: action,
                objectId: "o",
                taskId: "t"
            );

    static long At(int hour) => Monday + (hour * HourUs);

    static ObjectState State(IEnumerable<EventRow> rows)
    {
        var state = new ObjectState();
        foreach (var row in rows)
            state.Add(row);
        return state;
    }

    /// <summary>The object's state after u is erased.</summary>
    static ObjectState Keep(EventRow[] rows, Func<EventRow, bool> dropped)
    {
        var retained = rows.Where(r => !dropped(r)).ToList();
        var remaining = State(retained.Where(r => r.UserId != "u"));
        DroppedRows.Keep(remaining, State(rows), State(retained), f => f.UserId == "u");
        return remaining;
    }
}
