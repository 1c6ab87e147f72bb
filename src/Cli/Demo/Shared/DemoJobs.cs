using System.Text.Json;
using System.Text.Json.Nodes;
using Confluent.Kafka;

namespace Pipeline.Cli.Demo.Shared;

/// <summary>Runs analysis jobs through Kafka, on one simulated person's daily annotations per hour.</summary>
static class DemoJobs
{
    const string User = "sim-user-0001";

    static readonly TimeSpan MetadataTimeout = TimeSpan.FromSeconds(30);

    public static async Task PrintMedianAsync(string kafka, CancellationToken cancellationToken)
    {
        Console.WriteLine($"analysis through Kafka, from {Topics.AnalysisRequests} to {Topics.AnalysisResults}:");
        var job = await RunAsync(kafka, "median", new { }, cancellationToken);
        Console.WriteLine($"  median (C#): {User} makes {(double)job["result"]!["value"]!:F1} annotations per hour");
    }

    /// <returns>The completed job's record from the results topic.</returns>
    public static async Task<JsonNode> RunAsync(
        string kafka,
        string algorithm,
        object parameters,
        CancellationToken cancellationToken
    )
    {
        var id = $"demo-{Guid.NewGuid():N}";
        var events = new
        {
            metric = "annotations_per_hour",
            user_id = User,
            skip_empty = true,
        };
        var request = JsonSerializer.Serialize(
            new
            {
                request_id = id,
                algorithm,
                parameters,
                input = new { events },
                // The demo shows linear_regression in Python, although it has a native version too.
                options = new { prefer_native = false },
            }
        );
        using var producer = DemoSetup.CreateProducer(kafka);
        await producer.ProduceAsync(Topics.AnalysisRequests, new() { Key = id, Value = request }, cancellationToken);

        var job = await ReadResultAsync(kafka, id, cancellationToken);
        return job["error"] is { } error
            ? throw new FailureException($"the {algorithm} job failed with {error["code"]}: {error["message"]}")
            : job;
    }

    static async Task<JsonNode> ReadResultAsync(string kafka, string id, CancellationToken cancellationToken)
    {
        var config = new ConsumerConfig
        {
            BootstrapServers = kafka,
            GroupId = id,
            EnableAutoCommit = false,
            FetchWaitMaxMs = 50,
        };
        using var consumer = new ConsumerBuilder<string, string>(config).SetLogHandler((_, _) => { }).Build();
        using var admin = new DependentAdminClientBuilder(consumer.Handle).Build();
        var topic = admin.GetMetadata(Topics.AnalysisResults, MetadataTimeout).Topics.Single();
        consumer.Assign(
            topic.Partitions.Select(p => new TopicPartitionOffset(topic.Topic, p.PartitionId, Offset.Beginning))
        );

        JsonNode? job = null;
        await DemoSetup.WaitAsync(
            $"the result of job {id} didn't arrive",
            () => Task.FromResult(Poll()),
            cancellationToken
        );
        return job!;

        bool Poll()
        {
            while (job is null && consumer.Consume(TimeSpan.Zero) is { Message: var message })
                if (message.Key == id)
                    job = JsonNode.Parse(message.Value);
            return job is not null;
        }
    }
}
