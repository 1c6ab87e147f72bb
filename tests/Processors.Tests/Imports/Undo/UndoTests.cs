using System.Text.Json.Nodes;
using Pipeline.Features;
using Pipeline.Features.Imports.Undo;
using Pipeline.Operations.Backups;
using Pipeline.Operations.Erasure;
using Pipeline.Operations.Replays;
using Pipeline.Operations.Retention;
using Pipeline.Processors.Tests.Replays;
using Pipeline.Sinks.Undo;
using static Pipeline.Processors.Tests.Imports.Undo.UploadedStore;

namespace Pipeline.Processors.Tests.Imports.Undo;

/// <summary>How an undo interacts with uploads, batches, erasures and retention.</summary>
public sealed class UndoTests : IAsyncLifetime
{
    static readonly DateTime July = new(2026, 7, 1, 0, 0, 0, DateTimeKind.Utc);

    AgedStore _store = null!;

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync() => _store = await AgedStore.CreateAsync();

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Fact]
    public async Task An_upload_that_skips_an_event_during_the_undo_keeps_it()
    {
        var upload = await StoreAsync([Box("ann", 1), Box("ann", 2)]);
        Assert.False((await _store.UndoAsync(upload, AfterScan(() => _store.UploadAsync([Box("ann", 2)])))).IsDone);
        Assert.Equal(new UndoStatus("done", 1, 1, null), await _store.UndoAsync(upload));
        Assert.Equal("ann 2", await SecondsAsync());
    }

    [Fact]
    public async Task An_upload_that_started_before_the_undo_cannot_add_an_undone_event()
    {
        var undone = await StoreAsync([Box("ann", 1)]);
        var running = await _store.BeginUploadAsync(await _store.NowAsync());
        await _store.UndoAsync(undone);
        Task<bool> AddAsync(Guid upload, SourceEvent e) =>
            UploadContents.TryAddAsync(_store.Pool, Tenant, upload, [e.Id], [e.At], Cancellation);
        Assert.False(await AddAsync(running, Box("ann", 1)));
        Assert.True(await AddAsync(running, Box("ann", 2)));
        Assert.False(await AddAsync(undone, Box("ann", 4)));
    }

    [Fact]
    public async Task An_upload_cannot_rely_on_events_that_a_pending_undo_will_take_out_of_it()
    {
        var upload = await _store.BeginUploadAsync(await _store.NowAsync());
        Task<bool> AddAsync(SourceEvent e) =>
            UploadContents.TryAddAsync(_store.Pool, Tenant, upload, [e.Id], [e.At], Cancellation);
        await _store.Undos().UndoEventsAsync(Tenant, Source, [Box("ann", 1).Id], Cancellation);
        Assert.Equal((false, true), (await AddAsync(Box("ann", 1)), await AddAsync(Box("ann", 2))));
        await _store.Undos().UndoUnlistedAsync(Tenant, Source, null, (July, July.AddDays(1)), Cancellation);
        Assert.False(await AddAsync(Box("ann", 4)));
    }

    [Fact]
    public async Task Events_that_are_stored_between_the_scan_and_the_lock_are_included()
    {
        var upload = await _store.UploadAsync([Box("ann", 1)]);
        Assert.False((await _store.UndoAsync(upload, AfterScan(() => _store.StoreAsync()))).IsDone);
        Assert.True((await _store.UndoAsync(upload, AfterScan(() => StoreAsync([Box("ann", 2)])))).IsDone);
        Assert.Equal("ann 2", await SecondsAsync());
    }

    [Fact]
    public async Task Clocks_that_differ_neither_keep_an_undone_copy_nor_drop_a_new_one()
    {
        var now = await _store.NowAsync();
        await _store.UndoAsync(await _store.UploadAsync([Box("ann", 1), Box("ann", 2)], now.AddHours(1)));
        await StoreAsync(
            [Box("ann", 2)],
            await UndoneEvents.NextReceivedAtAsync(_store.Pool, now.AddHours(-1), Cancellation)
        );
        Assert.Equal("ann 2", await SecondsAsync());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_id_of_an_erased_event_is_not_freed(bool wasStored)
    {
        SourceEvent[] file = [Box("ann", 1), Box("bob", 2)];
        var upload = wasStored ? await StoreAsync(file) : await _store.UploadAsync(file);
        await _store.EraseAsync("ann");
        await _store.UndoAsync(upload);
        await StoreAsync(file);
        Assert.Equal("bob 2", await SecondsAsync());
    }

    [Fact]
    public async Task An_undo_waits_for_an_erasure_and_retention_waits_for_the_undo()
    {
        var upload = await StoreAsync([Box("ann", 1)], July.AddDays(1));
        await _store.Undos().UndoUploadAsync(Tenant, upload, Cancellation);
        await using var session = await _store.Sessions.OpenConnectionAsync(Cancellation);
        var weeks = new WeekRetention(session);
        var week = Assert.Single(await weeks.EndedByAsync("rev_1", July.AddDays(7), Cancellation));
        Assert.Equal(WeekDrop.HeldByErasure, await weeks.TryDropAsync("rev_1", week, Cancellation));

        var erase = AfterScan(() =>
            new ErasureRequests(_store.Pool).CreateAsync(Tenant, "ann", null, null, Cancellation)
        );
        Assert.Equal(new UndoStatus("pending", 0, 0, null), await _store.UndoAsync(upload, erase));
        Assert.Equal(new UndoStatus("pending", 0, 0, null), await _store.UndoAsync(upload));
    }

    [Fact]
    public async Task An_object_goes_to_the_next_person_regardless_of_how_its_id_is_written()
    {
        (string Id, string Fields)[] objects =
        [
            ("12s", "\"success\":true,\"objectId\":\"12s\""),
            ("漢", "\"success\": true,\"objectId\":\"漢\""),
            ("c", "\"objectId\":\"c\",\"success\":true"),
            ("d", "\"success\":true, \"objectId\": \"d\""),
            ("5", "\"success\":true,\"objectId\":5"),
            ("f", "\"success\":true,\"objectId\":\"\\u0066\""),
            ("g%", "\"success\":true,\"objectId\":\"g%\""),
            ("h", "\"success\":true,\"metadata\":{\"a\":1,\"objectId\":\"x\"},\"objectId\":\"h\""),
        ];
        var later = objects.Select(o =>
            $$$"""
                {"event_type":"annotation","timestamp":"2026-07-09T09:00:00Z","user_id":"bob","project_id":"p",
                "data":{"type":"create","annotationType":"box","duration":1,{{{o.Fields}}}}}
                """
        );
        _store.Append(later.Select(json => new Oracle.TraceEvent(json, July.AddDays(9))), _ => 0);
        await _store.UndoAsync(
            await StoreAsync([.. objects.Select(o => Event("ann", 0, $"\"duration\":1,\"objectId\":\"{o.Id}\""))])
        );
        Assert.Equal(
            objects.Length,
            await _store.Database.ValueAsync<long>("SELECT sum(completed) FROM pipeline.activity WHERE user_id = 'bob'")
        );
    }

    [Fact]
    public async Task The_time_of_an_erased_user_is_not_credited_to_another_user()
    {
        await StoreAsync([Total("ann", 100)]);
        var upload = await StoreAsync([Total("bob", 120)]);
        await StoreAsync([Total("cy", 130)]);
        await _store.EraseAsync("ann");
        await _store.UndoAsync(upload);
        Assert.Equal("cy 30", await SecondsAsync());
    }

    [Fact]
    public async Task An_undo_is_rejected_only_if_it_needs_rows_that_retention_has_dropped()
    {
        var old = await StoreAsync([Box("ann", 1)], July.AddDays(1));
        await _store.DropWeeksAsync(July.AddDays(7));
        var sameDay = await StoreAsync([Box("ann", 2), Box("abe", 4)]);
        var otherPerson = await StoreAsync([Box("ann", 1), Box("bob", 8)]);
        Assert.True((await _store.UndoAsync(otherPerson)).IsDone);
        Assert.True((await _store.UndoAsync(old)).IsRejected);
        Assert.True((await _store.UndoAsync(sameDay)).IsRejected);
        Assert.True((await UndoDayAsync("ann")).IsRejected);
        Assert.Equal("abe 4, ann 3", await SecondsAsync());
    }

    [Fact]
    public async Task Undoing_a_day_keeps_other_people_days_sources_and_listed_uploads()
    {
        _store.Send([Box("ann", 1), Box("ann", 2, day: 1), Box("bob", 4)], await _store.NowAsync());
        _store.Send([Box("ann", 8)], await _store.NowAsync(), tool: "other");
        await StoreAsync([Box("ann", 1), Box("ann", 16)]);
        Assert.Equal(1, (await UndoDayAsync("ann")).EventsRemoved);
        Assert.Equal("ann 26, bob 4", await SecondsAsync());
        Assert.Equal(0, await _store.Database.ValueAsync<long>("SELECT count(user_ids) FROM control.undos"));
    }

    [Fact]
    public async Task An_upload_no_longer_holds_an_event_that_was_taken_out_of_it()
    {
        await StoreAsync([Box("ann", 1), Box("ann", 2)]);
        await _store.RunAsync(await _store.Undos().UndoEventsAsync(Tenant, Source, [Box("ann", 1).Id], Cancellation));
        var again = await StoreAsync([Box("ann", 1), Box("ann", 2)]);
        Assert.Equal("ann 3", await SecondsAsync());
        await _store.UndoAsync(again);
        Assert.Equal("ann 2", await SecondsAsync());
    }

    [Fact]
    public async Task A_restore_removes_only_the_copies_that_an_undo_covered_and_can_be_repeated()
    {
        SourceEvent[] events = [Box("ann", 1), Box("bob", 2), Box("cy", 4), Box("dan", 8)];
        var upload = await StoreAsync(events, July.AddDays(2));
        var (until, epoch) = (July.AddDays(3), DateTime.UnixEpoch);
        UndoneIds Undone(int index, DateTime from, DateTime to) =>
            new(Tenant, from, to, false, events[index].Id.ToByteArray(bigEndian: true));
        var list = new ErasureList("", [])
        {
            // The undo was still running when the list was written.
            Undos = [new(Guid.NewGuid(), upload, Tenant, Source, false, until, null, null, until, null, 1, 0, "{}")],
            UndoneEvents = [Undone(0, epoch, until), Undone(1, epoch, July.AddDays(1)), Undone(2, until, until)],
        };

        for (var attempt = 0; attempt < 2; attempt++)
        {
            await using var session = await _store.Sessions.OpenConnectionAsync(Cancellation);
            await RevisionSql.UseAsync(session, "rev_1", Cancellation);
            await new UndoRestore().RepeatAsync(session, AllFeatures.Catalog, "rev_1", list, Cancellation);
            Assert.Equal("bob 2, cy 4, dan 8", await SecondsAsync());
        }

        Assert.True((await _store.Undos().WaitAsync(list.Undos[0].UndoId, TimeSpan.Zero, Cancellation)).IsRejected);
        Assert.Equal(new UndoStatus("done", 3, 0, null), await _store.UndoAsync(upload));
    }

    static SourceEvent Box(string user, int seconds, int day = 0) => Event(user, day, $"\"duration\":{seconds}000");

    static SourceEvent Total(string user, int seconds) =>
        Event(user, 0, $"\"duration\":0,\"objectId\":\"o\",\"totalMs\":{seconds}000");

    static SourceEvent Event(string user, int day, string fields) =>
        SourceEvent.Of(
            $"{user} {fields}",
            JsonNode.Parse(
                $$$"""
                {"event_type":"annotation","timestamp":"2026-07-0{{{1 + day}}}T09:05:00Z","user_id":"{{{user}}}",
                "project_id":"p","data":{"type":"create","annotationType":"box","success":true,{{{fields}}}}}
                """
            )!
        );

    static Action<UndoPoint> AfterScan(Func<Task> action) =>
        point =>
        {
            if (point == UndoPoint.AfterUndoScan)
                Task.Run(action).GetAwaiter().GetResult();
        };

    async Task<Guid> StoreAsync(SourceEvent[] events, DateTimeOffset? at = null)
    {
        var upload = await _store.UploadAsync(events, at);
        await _store.StoreAsync();
        return upload;
    }

    async Task<UndoStatus> UndoDayAsync(string user) =>
        await _store.RunAsync(
            await _store.Undos().UndoUnlistedAsync(Tenant, Source, [user], (July, July.AddDays(1)), Cancellation)
        );

    Task<string> SecondsAsync() =>
        _store.Database.ValueAsync<string>(
            "SELECT string_agg(user_id || ' ' || (total_time / 1000)::int, ', ' ORDER BY user_id) FROM pipeline.user_stats"
        );
}
