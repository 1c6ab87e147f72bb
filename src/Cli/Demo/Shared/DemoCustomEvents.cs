using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Cli.Demo.Simulation;

namespace Pipeline.Cli.Demo.Shared;

/// <summary>Adds the custom event <c>lidar_frame_loaded</c> to some of the tasks that the demo's team starts.</summary>
sealed class DemoCustomEvents(int seed, DateTimeOffset until)
{
    public const string Name = "lidar_frame_loaded";

    const double TaskShare = 0.5;

    /// <summary>The roof sensor's frames have grown in the last days, which the demo's alert reports.</summary>
    const double Growth = 1.75,
        GrowthDays = 5;

    static readonly (string Name, int MedianPoints)[] Sensors =
    [
        ("roof", 120_000),
        ("front", 65_000),
        ("rear", 30_000),
    ];

    SeededRandom _rng = SeededRandom.Create(seed, RandomStream.CustomEvents);

    public IEnumerable<SimulatedEvent> AddTo(IEnumerable<SimulatedEvent> work)
    {
        foreach (var e in work)
        {
            yield return e;
            if (e.Type != EventType.TaskStatus || e.IsDuplicate)
                continue;
            var json = JsonNode.Parse(e.Bytes.Span)!;
            if ((string?)json["data"]!["type"] == "start" && _rng.NextBool(TaskShare))
                yield return CreateFrame(e, json);
        }
    }

    public static JsonObject Create(DateTimeOffset time, string user, string project, JsonObject data) =>
        new()
        {
            ["event_id"] = Guid.NewGuid(),
            ["event_type"] = EventType.Custom.Name(),
            ["timestamp"] = time.UtcDateTime,
            ["user_id"] = user,
            ["project_id"] = project,
            ["data"] = data,
        };

    SimulatedEvent CreateFrame(SimulatedEvent start, JsonNode json)
    {
        var (sensor, medianPoints) = _rng.Pick(Sensors);
        var time = DateTimeOffset.FromUnixTimeMilliseconds(start.OccurredAtMs);
        var factor = sensor == "roof" && time > until.AddDays(-GrowthDays) ? Growth : 1;
        var frame = Create(
            time,
            (string)json["user_id"]!,
            (string)json["project_id"]!,
            new()
            {
                ["name"] = Name,
                ["points"] = (int)_rng.LogNormal(factor * medianPoints, sigma: 0.15),
                ["sensor"] = sensor,
            }
        );
        return start with { Type = EventType.Custom, SkewMs = 0, Bytes = JsonSerializer.SerializeToUtf8Bytes(frame) };
    }
}
