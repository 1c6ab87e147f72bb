using System.Text.Json.Nodes;
using Confluent.Kafka;

namespace Pipeline.Cli.Demo.Shared;

/// <summary>
/// Adds alerts, dead letters and a replay to a demo that keeps running. It doesn't wait for the processors to handle
/// them.
/// </summary>
static class DemoExamples
{
    /// <summary>Before the console's longest period, so that no page warns that events may be missing.</summary>
    static readonly TimeSpan DeadLetterAge = TimeSpan.FromDays(100);

    public static async Task AddAsync(Uri ingest, string kafka, CancellationToken cancellationToken)
    {
        using var http = new HttpClient { BaseAddress = ingest };
        // The roof sensor's recent frames exceed this limit.
        await SaveScheduleAsync(
            "large-frames",
            new { max = 180_000 },
            new
            {
                name = DemoCustomEvents.Name,
                metric = "p95",
                value = "data.points",
                each = "data.sensor",
                bucket = "day",
                window = "28d",
            }
        );
        await SaveScheduleAsync(
            "low-success",
            new { min = 0.8 },
            new
            {
                metric = "success_rate",
                each = "project",
                bucket = "day",
                window = "28d",
            }
        );
        var project = await DemoSetup.FindProjectAsync(http, cancellationToken);
        await ProduceInvalidEventsAsync(kafka, project, cancellationToken);
        // The team has longer annotations, so this replay differs from the live statistics.
        await DemoSetup.CheckAsync(
            http.PostAsync("/api/v1/ops/replays?name=one-minute-limit&longest_duration_s=60", null, cancellationToken),
            cancellationToken
        );

        Task SaveScheduleAsync(string name, object parameters, object input) =>
            DemoSetup.CheckAsync(
                http.PutAsJsonAsync(
                    $"/api/v1/schedules/{name}",
                    new
                    {
                        algorithm = "threshold",
                        parameters,
                        cron = "5 * * * *",
                        input,
                    },
                    cancellationToken
                ),
                cancellationToken
            );
    }

    /// <summary>Two events lack their project, and one lacks its name. A redrive can add both.</summary>
    static async Task ProduceInvalidEventsAsync(string kafka, string project, CancellationToken cancellationToken)
    {
        using var producer = DemoSetup.CreateProducer(kafka);
        var time = TimeProvider.System.GetUtcNow() - DeadLetterAge;
        for (var user = 0; user < 3; user++)
        {
            var data = new JsonObject { ["name"] = DemoCustomEvents.Name, ["points"] = 64_000 };
            var e = DemoCustomEvents.Create(time, DemoSetup.UserId(user), project, data);
            if (user < 2)
                e.Remove("project_id");
            else
                data.Remove("name");
            var message = new Message<string, string> { Key = DemoSetup.UserId(user), Value = e.ToJsonString() };
            await producer.ProduceAsync(Topics.EfficiencyEvents, message, cancellationToken);
        }
    }
}
