using System.Globalization;
using System.Text.Json.Nodes;
using Pipeline.Pipeline.Tests.AnalysisJobs;
using Pipeline.Pipeline.Tests.Commands;
using Pipeline.Pipeline.Tests.Replays;
using Pipeline.Support;
using Pipeline.Support.Oracle;

namespace Pipeline.Pipeline.Tests.OptionalServers;

/// <summary>
/// Features that need broker APIs which the embedded broker lacks. Each test starts its own embedded broker, so it also
/// runs where the other tests use Apache Kafka.
/// </summary>
[Slow]
public sealed class EmbeddedBrokerTests
{
    const int Partitions = 2;

    static readonly (string, string)[] Settings =
    [
        ReplayCalls.Operations,
        ("Pipeline__Processors__Roles", "events-postgres,failures,analysis,results-postgres"),
        ("Pipeline__Analysis__Python", "off"),
        ("Pipeline__Kafka__AcceptNewLogs", "true"),
    ];

    [Fact]
    public async Task Doctor_finds_nothing_and_replays_by_time_cover_their_range_or_are_rejected()
    {
        await using var broker = await EmbeddedBroker.StartAsync("unused:1");
        await using var pipeline = await CreatePipelineAsync(broker);
        await using var requests = await CreateTopicAsync(broker, $"{pipeline.Topic.Name}.requests");
        await using var results = await CreateTopicAsync(broker, $"{pipeline.Topic.Name}.results");

        // Three groups of 10, 20 and 40 events, and of 1, 2 and 4 analysis requests.
        await PublishAsync(pipeline, requests, first: 0, count: 1);
        var from = await NextMillisecondAsync();
        await PublishAsync(pipeline, requests, first: 1, count: 2);
        var to = await NextMillisecondAsync();
        await PublishAsync(pipeline, requests, first: 3, count: 4);

        await using (var hosts = pipeline.LaunchAll(Settings))
        {
            var ingest = await AddressAsync(hosts, "ingest");
            await pipeline.WaitUntilStoredAsync();
            await JobCalls.EndedAsync(pipeline, 7);
            await AssertDoctorFindsNothingAsync(ingest, await AddressAsync(hosts, "process"));

            Assert.Equal(60, await ReplayEventsAsync(ingest, "--from", from));
            Assert.Equal(20, await ReplayEventsAsync(ingest, "--from", from, "--to", to));

            await RunAsync(ingest, "replay", "requests", "start", "--from", from, "--to", to, "--wait");
            Assert.Equal(
                ["r1", "r2"],
                await pipeline.Database.RowsAsync("SELECT request_id FROM control.replayed_requests ORDER BY 1", r =>
                    r.GetString(0)
                )
            );
        }

        var name = pipeline.Topic.Name;
        await using var restarted = await EmbeddedBroker.StartAsync(
            $"{name}:{Partitions}",
            $"{requests.Name}:{Partitions}",
            $"{results.Name}:{Partitions}"
        );
        await using var newHosts = pipeline.LaunchAll([
            .. Settings,
            ("Pipeline__Kafka__BootstrapServers", restarted.Servers),
        ]);
        var replays = new[] { "replay", "start", "--name", "old", "--from", from, "--wait" };
        Assert.Equal(1, (await CommandLineTests.RunAsync(await AddressAsync(newHosts, "ingest"), replays)).Code);
        Assert.Contains(
            "restarted",
            await pipeline.Database.ValueAsync<string>("SELECT error FROM control.replays WHERE name = 'old'"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Ingest_reports_the_age_of_the_oldest_unstored_event()
    {
        await using var broker = await EmbeddedBroker.StartAsync("unused:1");
        await using var pipeline = await CreatePipelineAsync(broker);
        var beforePublishing = DateTime.UtcNow.AddMilliseconds(-1);
        await pipeline.Topic.PublishAsync(Load.Records(RealEvents.Sample(10), 1, Partitions, CurrentTest.NewRandom()));
        var ingest = await pipeline.StartIngestAsync();

        var line = await Until.DoneAsync(
            "the age is reported",
            async () =>
                (await PipelineUnderTest.Http.GetStringAsync(new Uri(ingest.Url, "metrics")))
                    .Split('\n')
                    .FirstOrDefault(l =>
                        l.StartsWith("pipeline_ingest_oldest_unstored_seconds", StringComparison.Ordinal)
                    ),
            l => l is not null
        );

        var ageSeconds = double.Parse(line!.Split(' ')[1], CultureInfo.InvariantCulture);
        Assert.InRange(ageSeconds, double.Epsilon, (DateTime.UtcNow - beforePublishing).TotalSeconds);
    }

    static Task<PipelineUnderTest> CreatePipelineAsync(EmbeddedBroker broker) =>
        PipelineUnderTest.CreateAsync(newTopic: name => CreateTopicAsync(broker, name));

    static Task<TestTopic> CreateTopicAsync(EmbeddedBroker broker, string name) =>
        TestTopic.CreateAsync(name, Partitions, broker.Servers, isEmbedded: true);

    static async Task PublishAsync(PipelineUnderTest pipeline, TestTopic requests, int first, int count)
    {
        var events = RealEvents.Sample(70).Skip(first * 10).Take(count * 10);
        await pipeline.Topic.PublishAsync(events.Select((e, i) => new TopicRecord(e.Key, e.Bytes, i % Partitions)));
        await requests.PublishAsync(
            Enumerable.Range(first, count).Select(i => JobCalls.Record($"r{i}", JobCalls.Sum($"r{i}", i)))
        );
    }

    /// <summary>Returns a time after every record published so far, and not after any that is published later.</summary>
    static async Task<string> NextMillisecondAsync()
    {
        static string Now() => DateTime.UtcNow.ToString("yyyy-MM-ddTHH:mm:ss.fffZ", CultureInfo.InvariantCulture);
        var before = Now();
        return await Until.DoneAsync("the clock has advanced", () => Task.FromResult(Now()), now => now != before);
    }

    static async Task<Uri> AddressAsync(HostProcess hosts, string host) =>
        CommandLineTests.Address(await hosts.WaitForLogAsync($"pipeline {host}: ", TimeSpan.FromMinutes(2)));

    static async Task AssertDoctorFindsNothingAsync(Uri ingest, Uri processors)
    {
        await Until.DoneAsync("Ingest is healthy", () => HealthAsync(ingest), h => (string?)h["status"] == "healthy");
        // Retention reports its findings only after its first pass.
        await Until.DoneAsync(
            "retention has run and the processors are healthy",
            () => HealthAsync(processors),
            health => health["retention"]?["last_pass_at"] is not null && (string?)health["status"] == "healthy"
        );
        var findings = await RunAsync(ingest, "doctor", "--processors-url", $"{processors}", "--json");
        Assert.Empty(JsonNode.Parse(findings)!.AsArray());
    }

    static async Task<JsonNode> HealthAsync(Uri host)
    {
        using var response = await PipelineUnderTest.Http.GetAsync(new Uri(host, "health"));
        return JsonNode.Parse(await response.Content.ReadAsStringAsync())!;
    }

    /// <returns>The number of replayed events.</returns>
    static async Task<int> ReplayEventsAsync(Uri ingest, params string[] range)
    {
        var output = await RunAsync(ingest, ["replay", "start", .. range, "--wait", "--json"]);
        return (int)JsonNode.Parse(output)![0]!["passed"]!;
    }

    static async Task<string> RunAsync(Uri ingest, params string[] arguments)
    {
        var (code, output) = await CommandLineTests.RunAsync(ingest, arguments);
        Assert.True(code == 0, $"pipeline {string.Join(' ', arguments)} exited with {code}: {output}");
        return output;
    }
}
