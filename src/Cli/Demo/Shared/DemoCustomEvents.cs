using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Cli.Demo.Simulation;

namespace Pipeline.Cli.Demo.Shared;

/// <summary>Adds the custom event <c>lidar_frame_loaded</c> to some of the tasks that the demo's team starts.</summary>
sealed class DemoCustomEvents(int seed)
{
    const double TaskShare = 0.5;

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
                yield return CreateEvent(e, json);
        }
    }

    SimulatedEvent CreateEvent(SimulatedEvent start, JsonNode json)
    {
        var (sensor, medianPoints) = _rng.Pick(Sensors);
        return start with
        {
            Type = EventType.Custom,
            SkewMs = 0,
            Bytes = JsonSerializer.SerializeToUtf8Bytes(
                new
                {
                    event_id = Guid.NewGuid(),
                    event_type = EventType.Custom.Name(),
                    timestamp = DateTimeOffset.FromUnixTimeMilliseconds(start.OccurredAtMs).UtcDateTime,
                    user_id = json["user_id"],
                    project_id = json["project_id"],
                    data = new
                    {
                        name = "lidar_frame_loaded",
                        points = (int)_rng.LogNormal(medianPoints, sigma: 0.15),
                        sensor,
                    },
                }
            ),
        };
    }
}
