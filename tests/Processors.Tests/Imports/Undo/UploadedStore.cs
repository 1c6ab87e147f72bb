using System.Text;
using System.Text.Json.Nodes;
using Pipeline.Contracts;
using Pipeline.Contracts.Events;
using Pipeline.Features;
using Pipeline.Features.Imports.Undo;
using Pipeline.Features.Imports.Undo.Postgres;
using Pipeline.Oracle;
using Pipeline.Processors.Tests.Replays;

namespace Pipeline.Processors.Tests.Imports.Undo;

/// <summary>An event with the kind of id that importers give.</summary>
sealed record SourceEvent(Guid Id, string User, DateTimeOffset At, byte[] Bytes)
{
    public static SourceEvent Of(string key, JsonNode json)
    {
        var id = EventIdentity.OfSource(UploadedStore.Source, key);
        json["event_id"] = id;
        return new(
            id,
            (string)json["user_id"]!,
            (DateTimeOffset)json["timestamp"]!,
            Encoding.UTF8.GetBytes(json.ToJsonString())
        );
    }
}

/// <summary>Uploads and undos on a store whose records a test can hold back, read again and replay.</summary>
static class UploadedStore
{
    public const string Source = "sheets",
        Tenant = Topics.DefaultTenant;

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public static UndoRequests Undos(this AgedStore store) => new(store.Pool, TimeProvider.System);

    /// <summary>The database's time, in a later millisecond than anything before.</summary>
    public static async Task<DateTimeOffset> NowAsync(this AgedStore store) =>
        await store.Database.ValueAsync<DateTime>(
            "SELECT date_trunc('milliseconds', clock_timestamp()) FROM pg_sleep(0.002)"
        );

    /// <summary>All copies of an event are in one partition, and so are all running totals.</summary>
    public static void Send(
        this AgedStore store,
        IEnumerable<SourceEvent> events,
        DateTimeOffset at,
        string tool = Source
    ) =>
        store.Append(events.Select(e => new TraceEvent(e.Bytes, at) { BatchTool = tool }), e =>
            e.Bytes.AsSpan().IndexOf("totalMs"u8) >= 0 ? 0 : e.Bytes.Sum(b => b) % AgedStore.Partitions
        );

    /// <summary>Records the upload and publishes the events that aren't stored, as an importer does.</summary>
    public static async Task<Guid> UploadAsync(this AgedStore store, SourceEvent[] events, DateTimeOffset? at = null)
    {
        var receivedAt = at ?? await store.NowAsync();
        var (id, ids) = (await store.BeginUploadAsync(receivedAt), events.Select(e => e.Id).ToArray());
        Assert.True(
            await UploadContents.TryAddAsync(store.Pool, Tenant, id, ids, events.Select(e => e.At), Cancellation)
        );
        var known = await store.Database.RowsAsync(
            "SELECT event_id FROM pipeline.event_ledger WHERE event_id = ANY ($1)",
            row => row.GetGuid(0),
            ids
        );
        store.Send(events.ExceptBy(known, e => e.Id), receivedAt);
        return id;
    }

    public static Task<Guid> BeginUploadAsync(this AgedStore store, DateTimeOffset at) =>
        store.Database.ValueAsync<Guid>(
            """
            INSERT INTO control.imports (import_id, tenant, source, received_at)
            VALUES (gen_random_uuid(), $1, $2, $3) RETURNING import_id
            """,
            Tenant,
            Source,
            at.UtcDateTime
        );

    /// <summary>Requests the undo, and makes one attempt.</summary>
    public static async Task<UndoStatus> UndoAsync(
        this AgedStore store,
        Guid upload,
        Action<UndoPoint>? failpoint = null
    ) => await store.RunAsync((await store.Undos().UndoUploadAsync(Tenant, upload, Cancellation))!.Value, failpoint);

    public static async Task<UndoStatus> RunAsync(this AgedStore store, Guid undo, Action<UndoPoint>? failpoint = null)
    {
        await using (var session = await store.Sessions.OpenConnectionAsync(Cancellation))
            await new UndoRunner(session, AllFeatures.Catalog, failpoint) { SliceEvents = 100 }.RunAsync(Cancellation);
        return await store.Undos().WaitAsync(undo, TimeSpan.Zero, Cancellation);
    }
}
