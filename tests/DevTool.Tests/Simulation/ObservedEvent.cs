using System.Globalization;
using System.Text;
using System.Text.Json;
using Pipeline.Cli.Demo.Simulation;

namespace Pipeline.DevTool.Tests.Simulation;

/// <summary>A simulated event, parsed independently of the product's parser.</summary>
/// <param name="Kind">The event type and its subtype or action, such as <c>annotation create</c> or <c>tool_efficiency
/// undo</c>.</param>
sealed record ObservedEvent(
    SimulatedEvent Event,
    string Id,
    string Kind,
    long Timestamp,
    string User,
    string Project,
    string? Task,
    string? Session,
    string? Tool,
    JsonElement Fields
)
{
    /// <summary>A Friday.</summary>
    public static readonly DateTimeOffset Until = new(2026, 11, 20, 18, 0, 0, TimeSpan.Zero);

    /// <summary>When it happened, in Unix milliseconds, by a correct clock.</summary>
    public long At => Event.OccurredAtMs;

    public double? Duration => Fields.TryGetProperty("duration", out var duration) ? duration.GetDouble() : null;

    public string? Object => Text(Fields, "objectId");

    public bool Is(string kind) => Kind == kind;

    /// <summary>Four weeks of work by twelve people, generated once and shared by all read-only tests.</summary>
    public static IReadOnlyList<ObservedEvent> FourWeeks => Shared.Value;

    static readonly Lazy<IReadOnlyList<ObservedEvent>> Shared = new(() =>
        Of(
            new SimulationOptions
            {
                Users = 12,
                Days = 28,
                Projects = 5,
                Rate = 60,
                Until = Until,
            }
        )
    );

    public static List<ObservedEvent> Of(SimulationOptions options) =>
        [.. new SimulatedWork(options).Events().Select(Read)];

    /// <summary>Groups the events by a key, in time order and without duplicates.</summary>
    public static IEnumerable<IGrouping<string, ObservedEvent>> By(
        IEnumerable<ObservedEvent> events,
        Func<ObservedEvent, string?> key
    ) => events.Where(e => !e.Event.IsDuplicate && key(e) is not null).OrderBy(e => e.At).GroupBy(e => key(e)!);

    static ObservedEvent Read(SimulatedEvent e)
    {
        using var json = JsonDocument.Parse(e.Bytes);
        var root = json.RootElement;
        var fields = root.GetProperty("data").Clone();
        var type = Text(root, "event_type")!;
        var kind = Text(fields, type is "annotation" or "task_status" ? "type" : "action");
        var time = DateTimeOffset.Parse(Text(root, "timestamp")!, CultureInfo.InvariantCulture);
        return new ObservedEvent(
            e with
            {
                Bytes = e.Bytes.ToArray(),
            },
            Text(root, "event_id")!,
            kind is null ? type : $"{type} {kind}",
            time.ToUnixTimeMilliseconds(),
            Text(root, "user_id")!,
            Text(root, "project_id")!,
            Text(root, "task_id"),
            Text(root, "session_id"),
            Text(root, "tool"),
            fields
        );
    }

    static string? Text(JsonElement parent, string name) =>
        parent.TryGetProperty(name, out var value) ? value.GetString() : null;

    public override string ToString() => Encoding.UTF8.GetString(Event.Bytes.Span);
}
