using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Npgsql;
using Pipeline.Contracts.Events;
using Pipeline.Features.People.Names;
using Pipeline.Features.Progress.Attention;
using Pipeline.Features.Progress.Plans;
using Pipeline.Features.Statistics.ToolErrors;
using Pipeline.Helpers.Samples;
using Pipeline.Sinks.Postgres.AnnotationTasks.Following;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Queries;
using Pipeline.Support;

namespace Pipeline.Features.Tests.Progress.Attention;

/// <summary>An event in the format that a client sends.</summary>
sealed record PlainEvent(
    string EventType,
    DateTime Timestamp,
    string UserId,
    string ProjectId,
    string? Tool,
    JsonObject Data,
    string? TaskId = null
)
{
    public static readonly JsonSerializerOptions Json = new()
    {
        PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower,
        DefaultIgnoreCondition = System.Text.Json.Serialization.JsonIgnoreCondition.WhenWritingNull,
    };

    public bool Is(string word) => (string?)(Data["action"] ?? Data["type"]) == word;

    public PlainEvent With(string field, JsonNode value)
    {
        var data = Data.DeepClone().AsObject();
        data[field] = value;
        return this with { Data = data };
    }
}

/// <summary>A database that is filled through the product's write path. Each team is a tenant.</summary>
public sealed class AttentionStore : IAsyncDisposable
{
    Store? _store;
    EventWriter? _writer;

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    internal NpgsqlDataSource Database => _store!.Pool;
    internal Store Store => _store!;

    internal NameStore Names => new(_store!.Pool);

    /// <returns>The team's tenant.</returns>
    internal async Task<string> AddTeamAsync(IEnumerable<PlainEvent> events)
    {
        _store ??= await Store.MigratedAsync();
        _writer ??= await _store.AcquireWriterAsync(end: long.MaxValue);
        var tenant = $"team-{_writer.NextOffset}";
        foreach (var chunk in events.OrderBy(e => e.Timestamp).Chunk(5000))
        {
            var first = _writer.NextOffset;
            var rows = chunk.Select((e, i) => RowOf(e, tenant, first + i));
            await _writer.WriteAsync(Rows.Batch(first, first + chunk.Length, rows), Cancellation);
        }
        await using var session = await _store.Sessions.OpenConnectionAsync(Cancellation);
        var follower = new TaskFollower(session);
        // The checks don't read task times, so those need not be up to date.
        while (await follower.RunPassAsync(TimeSpan.FromHours(1), Cancellation) is { IsCaughtUp: false }) { }
        return tenant;
    }

    internal Task<AttentionList> FindAsync(
        string tenant,
        DateTime now,
        string? projectId = null,
        string zone = "UTC"
    ) =>
        new AttentionFinder(
            new TeamHistoryReader(_store!.Pool, new(_store.Pool), Names),
            new ErrorMessageReader(_store.Pool),
            _store.Pool
        ).FindAsync(
            MetricsQuery.For(tenant, null, projectId),
            now,
            TimeZoneInfo.FindSystemTimeZoneById(zone),
            reasons: [],
            labels: [],
            Cancellation
        );

    internal Task PlanAsync(string tenant, string projectId, Plan plan) =>
        new PlanStore(_store!.Pool).SetAsync(tenant, projectId, plan, Cancellation);

    public ValueTask DisposeAsync() => _store?.DisposeAsync() ?? default;

    static EventRow RowOf(PlainEvent plain, string tenant, long offset)
    {
        var (value, parsed) = (JsonSerializer.SerializeToUtf8Bytes(plain, PlainEvent.Json), default(ParsedEvent));
        Assert.False(EventParser.Parse(value, ref parsed).Exists);
        var at = parsed.TimestampUs;
        // Only imported events can state their time.
        var id = plain.Data.ContainsKey("statedMs")
            ? EventIdentity.OfSource("table", $"{offset}")
            : Rows.Id((int)offset);
        var context = new EventContext(offset, id, at, at, at, tenant, null, default);
        return EventRowFactory.Create(parsed, value, context, Encoding.UTF8.GetString);
    }
}
