using System.Text.Json.Nodes;
using Pipeline.Features.Imports.Undo;
using Pipeline.Features.Labels.Agreement;
using Pipeline.Operations.Replays;
using Pipeline.Operations.Replays.Points;
using Pipeline.Processors.Tests.Imports.Undo;
using Pipeline.Processors.Tests.Replays;
using Pipeline.Sinks.Postgres.Events;
using static Pipeline.Processors.Tests.Imports.Undo.UploadedStore;

namespace Pipeline.Processors.Tests.Labels;

/// <summary>How crashes, erasures, undos, retention and replays affect stored labels.</summary>
public sealed class StoredLabelTests : IAsyncLifetime
{
    static readonly DateTime July = new(2026, 7, 1, 0, 0, 0, DateTimeKind.Utc),
        WeekEnd = July.AddDays(5);

    readonly Dictionary<string, string> _labelsByFingerprint = [];
    AgedStore _store = null!;
    DateTime _receivedAt = July.AddDays(2);

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _store = await AgedStore.CreateAsync();

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Fact]
    public async Task A_label_is_stored_once_despite_copies_and_crashes()
    {
        SourceEvent[] copies = [Label("ann", 1), Label("ann", 1)];
        _store.Send(copies, _receivedAt);
        foreach (
            var (crash, labels) in new[] { (WriteFailpoint.BeforeCommit, ""), (WriteFailpoint.AfterCommit, "ann1") }
        )
        {
            await Assert.ThrowsAsync<IOException>(() =>
                _store.StoreAsync(failpoint: point =>
                {
                    if (point == crash)
                        throw new IOException("A crash");
                })
            );
            await ExpectAsync(labels);
        }
        _store.Send([.. copies, Event("bob", 1, "label", """ "answers":"secret" """)], _receivedAt);
        await _store.StoreAsync();
        Assert.Equal(
            "dead_lettered1 duplicate3 stored1",
            await ListAsync("outcome || sum(n) FROM rev_1.outcomes WHERE n > 0 GROUP BY outcome")
        );
        Assert.Equal("data.answers must be a list.", await ListAsync("message FROM pipeline.dead_letters"));
        await using (var session = await _store.Pool.OpenConnectionAsync(Cancellation))
            Assert.Empty(
                await new TimedRows(session, "rev_1").ReadAsync(July, WeekEnd, Cancellation).ToListAsync(Cancellation)
            );

        await _store.DropWeeksAsync(WeekEnd);
        await _store.Database.RowsAsync("DELETE FROM rev_1.event_ledger", _ => 0);
        await StoreNowAsync(copies);
        await ExpectAsync("ann1");

        await _store.Database.RowsAsync("DELETE FROM rev_1.event_ledger", _ => 0);
        await StoreNowAsync([Label("ann", 2), .. copies, Label("ann", 3)]);
        await ExpectAsync("ann1 ann2 ann3");
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Labels_are_erased_and_undone_with_or_without_their_events(bool haveExpired)
    {
        SourceEvent[] file = [Label("ann", 1), Label("ann", 2), Label("bob", 1), Label("cy", 1), Label("di", 1)];
        _store.Send([Label("di", 1), Label("di", 2), Box("bob", 1)], _receivedAt);
        var upload = await StoreEarlyAsync([.. file, Box("bob", 1)]);
        var other = await StoreEarlyAsync(Label("cy", 1));
        if (haveExpired)
            await _store.DropWeeksAsync(WeekEnd);
        await ExpectAsync("ann1 ann2 bob1 cy1 di1 di2");

        Assert.Equal(1, (await _store.EraseAsync("ann", July, July.AddDays(1))).Deleted["labels"]);
        await ExpectAsync("ann2 bob1 cy1 di1 di2");
        await _store.EraseAsync("ann");
        await ExpectAsync("bob1 cy1 di1 di2");
        Assert.Equal(new UndoStatus("done", 1, 3, null), await _store.UndoAsync(upload));
        await ExpectAsync("cy1 di1 di2");
        await _store.RunAsync(
            await _store.Undos().UndoUnlistedAsync(Tenant, Source, ["cy", "di"], (July, July.AddDays(1)), Cancellation)
        );
        await ExpectAsync("cy1 di2");
        await _store.UndoAsync(other);
        await _store.EraseAsync("di", July, WeekEnd);
        await ExpectAsync("");

        await StoreNowAsync(file);
        await ExpectAsync("bob1 cy1 di1");
        Assert.Equal("bob1", await WorkAsync());
    }

    [Fact]
    public async Task Labels_do_not_hide_expired_work_from_an_undo()
    {
        await StoreEarlyAsync(Box("ann", 1));
        await _store.DropWeeksAsync(WeekEnd);
        var labels = await StoreNowAsync(Label("ann", 1));
        var sameBucket = await StoreNowAsync(Box("ann", 1, seconds: 2));
        var both = await StoreNowAsync(Box("ann", 1, seconds: 3), Label("ann", 1, "dog"));

        Assert.True((await _store.UndoAsync(sameBucket)).IsRejected);
        Assert.True((await _store.UndoAsync(both)).IsRejected);
        Assert.True((await _store.UndoAsync(labels)).IsDone);
        Assert.Equal("ann3", await WorkAsync());
    }

    [Fact]
    public async Task Remaining_labels_do_not_become_work_in_a_recount()
    {
        var upload = await StoreEarlyAsync(Box("ann", 1), Label("ann", 2));
        await StoreEarlyAsync(Box("bob", 1), Label("bob", 1, "dog"));
        await StoreNowAsync(Label("ann", 1), Label("bob", 1));

        await _store.UndoAsync(upload);
        await _store.EraseAsync("bob", receivedUntil: WeekEnd);
        await _store.FollowAsync([null]);

        await ExpectAsync("ann1 bob1");
        foreach (var table in (string[])["activity", "members", "task_marks", "task_steps"])
            Assert.Equal("", await ListAsync($"user_id FROM pipeline.{table} WHERE user_id IN ('ann', 'bob')"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_replay_keeps_labels_and_obeys_erasures_and_undos_at_every_stage(bool haveExpired)
    {
        await StoreEarlyAsync(Label("ann", 1), Label("eve", 1), Label("fay", 1));
        var (first, second) = (await StoreEarlyAsync(Label("bob", 1)), await StoreEarlyAsync(Label("cy", 1)));
        if (haveExpired)
            await _store.DropWeeksAsync(WeekEnd);
        await StoreNowAsync(Label("ann", 2));

        var replay = await _store.BeginAsync(new ReplayRequest("again"), haveExpired ? WeekEnd : null);
        await _store.UndoAsync(first);
        await _store.EraseAsync("eve");
        await _store.StoreAsync(replay.Revision);
        await _store.UndoAsync(second, point =>
        {
            if (haveExpired && point == UndoPoint.AfterUndoScan)
                Assert.True(Task.Run(() => _store.TryCopyEarlierDaysAsync(replay)).GetAwaiter().GetResult());
        });
        await _store.EraseAsync("fay");
        await ExpectAsync("ann1 ann2");
        await _store.PromoteAsync(replay);
        await ExpectAsync("ann1 ann2");

        await StoreNowAsync(Label("bob", 1), Label("cy", 1), Label("eve", 1), Label("fay", 1));
        await ExpectAsync("ann1 ann2 bob1 cy1");
    }

    static SourceEvent Label(string user, int day, string choice = "cat") =>
        Event(user, day, "label", $$""" "answers":[{"question":"q","choices":["{{choice}}"]}]""");

    static SourceEvent Box(string user, int day, int seconds = 1) =>
        Event(
            user,
            day,
            "annotation",
            $""" "type":"create","annotationType":"box","success":true,"duration":{seconds}000"""
        );

    /// <param name="day">The day in July, which is also the task.</param>
    static SourceEvent Event(string user, int day, string type, string fields) =>
        SourceEvent.Of(
            $"{user} {day} {fields}",
            JsonNode.Parse(
                $$$"""
                {"event_type":"{{{type}}}","timestamp":"2026-07-0{{{day}}}T09:05:00Z","user_id":"{{{user}}}",
                "project_id":"p","task_id":"{{{day}}}","data":{"taskId":"{{{day}}}",{{{fields}}}}}
                """
            )!
        );

    Task<Guid> StoreEarlyAsync(params SourceEvent[] events) =>
        StoreAsync(events, _receivedAt = _receivedAt.AddHours(2));

    Task<Guid> StoreNowAsync(params SourceEvent[] events) => StoreAsync(events, null);

    async Task<Guid> StoreAsync(SourceEvent[] events, DateTimeOffset? at)
    {
        var upload = await _store.UploadAsync(events, at);
        await _store.StoreAsync();
        return upload;
    }

    async Task<string> ListAsync(string select) =>
        string.Join(' ', await _store.Database.RowsAsync($"SELECT {select} ORDER BY 1", row => row.GetString(0)));

    Task<string> WorkAsync() => ListAsync("user_id || sum(events) FROM pipeline.activity GROUP BY user_id");

    /// <summary>Also checks the counts, and that no other labels have had this fingerprint.</summary>
    async Task ExpectAsync(string labels)
    {
        Assert.Equal(labels, await ListAsync("user_id || task_id FROM pipeline.labels"));
        Assert.Equal(
            await ListAsync("user_id || count(*) FROM pipeline.labels GROUP BY user_id"),
            await ListAsync("user_id || sum(added) FROM pipeline.label_members GROUP BY user_id")
        );
        await using var session = await _store.Pool.OpenConnectionAsync(Cancellation);
        var fingerprint = (await LabelGroup.ReadAsync(session, Tenant, "p", Cancellation)).Fingerprint;
        Assert.Equal(labels.Length == 0, fingerprint is null);
        if (fingerprint is not null && !_labelsByFingerprint.TryAdd(fingerprint, labels))
            Assert.Equal(_labelsByFingerprint[fingerprint], labels);
    }
}
