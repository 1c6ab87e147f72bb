using System.Buffers.Binary;
using System.Globalization;
using System.Text.Json.Nodes;
using Pipeline.Hosting.Http;
using Pipeline.Pipeline.Tests.Commands;
using Pipeline.Support;
using Pipeline.Support.Oracle;

namespace Pipeline.Pipeline.Tests.Monitoring;

/// <summary><c>ops/status</c> and <c>ops/findings</c> while processors and servers come and go.</summary>
[Slow]
public sealed class StatusTests
{
    static readonly (string, string) Operations = ("Pipeline__Ingest__Operations", "true");

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    [Release]
    [ChildProcess("Processors")]
    public async Task Events_are_behind_while_the_processors_are_stopped_or_killed()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(2);
        var ingest = await pipeline.StartIngestAsync(Operations);
        var processor = await pipeline.StartProcessorsAsync();
        await PublishAsync(pipeline, 100);
        await pipeline.Topic.PublishAsync([new TopicRecord(null, "not an event"u8.ToArray())]);
        var status = await StatusAsync(ingest, s => s is { State: "stored", Cause: null, OpenDeadLetters: 1 });
        Assert.Equal((0, null), (status.EventsBehind, status.BehindSince));
        Assert.Equal($"{Environment.MachineName}:{processor.Id}", Assert.Single(status.Processors).Name);

        processor.Signal(HostProcess.SigTerm);
        Assert.Equal(0, await processor.WaitForCompletionAsync());
        var before = DateTimeOffset.UtcNow;
        await PublishAsync(pipeline, 30);
        var after = DateTimeOffset.UtcNow;
        await PublishAsync(pipeline, 20);
        status = await StatusAsync(ingest, s => s is { State: not "unknown", Processors: [] });
        Assert.Equal(("behind", "not_running", 50), (status.State, status.Cause, status.EventsBehind));
        Assert.InRange(status.BehindSince!.Value, before.AddSeconds(-1), after);
        Assert.Contains((await FindingsAsync(ingest)).Findings, f => f is { Host: "processors", Processor: null });

        processor = await pipeline.StartProcessorsAsync();
        await StatusAsync(ingest, s => s is { State: "stored", Cause: null });
        await processor.KillAsync();
        await PublishAsync(pipeline, 7);
        status = await StatusAsync(ingest, s => s.State != "unknown");
        Assert.Equal(7, status.EventsBehind);
        status = await StatusAsync(ingest, s => s is { State: "behind", Cause: "not_running" });
        var silent = Assert.Single(status.Processors);
        Assert.False(silent.IsLive);
        Assert.Contains((await FindingsAsync(ingest)).Findings, f => f.Processor == silent.Name);

        await pipeline.StartProcessorsAsync();
        await StatusAsync(ingest, s => s is { State: "stored", Cause: null, Processors: [{ IsLive: true }] });
    }

    [Fact]
    public async Task A_paused_consumer_has_the_same_findings_as_in_doctor_and_a_rate_when_it_resumes()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(2);
        var ingest = await pipeline.StartIngestAsync(Operations);
        var processor = await pipeline.StartProcessorsAsync();
        // A retention pass that finds a waiting record would add a finding.
        await Until.DoneAsync(
            "the first retention pass has finished",
            async () =>
            {
                using var health = await PipelineUnderTest.Http.GetAsync(
                    new Uri(processor.Url, "health"),
                    Cancellation
                );
                return (await health.Content.ReadFromJsonAsync<JsonObject>(Cancellation))!["retention"]!;
            },
            retention => retention["last_pass_at"] is not null && retention["ledger_held_by"] is null
        );
        await pipeline.Topic.PublishAsync([new TopicRecord(null, "not an event"u8.ToArray())]);
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal(0, (await CommandLineTests.RunAsync(ingest.Url, "switch", "pause", "events-postgres")).Code);
        await StatusAsync(ingest, s => s is { State: "stored", Cause: "paused" });

        await PublishAsync(pipeline, 40);
        var status = await StatusAsync(ingest, s =>
            s.State != "unknown" && s.Consumers[0] is { State: "paused", RatePerS: 0 }
        );
        Assert.Equal(("behind", "paused", 40), (status.State, status.Cause, status.EventsBehind));
        Assert.Equal(new ConsumerStatus("events-postgres", "paused", 2, 0, 40, null), Assert.Single(status.Consumers));
        await Until.DoneAsync(
            "the API and the command report the dead letter and the pause",
            async () =>
            {
                var (_, output) = await CommandLineTests.RunAsync(
                    ingest.Url,
                    "doctor",
                    "--processors-url",
                    $"{processor.Url}",
                    "--json"
                );
                var command = JsonNode.Parse(output)!.AsArray().Select(f => $"{f!["host"]} {f["finding"]} {f["mend"]}");
                var api = (await FindingsAsync(ingest)).Findings.Select(f => $"{f.Host} {f.Finding} {f.Fix}");
                return (Command: string.Join('\n', command), Api: string.Join('\n', api));
            },
            both => both.Api == both.Command && both.Api.Split('\n').Length == 2
        );

        // A record without a key could belong to any user of its tenant.
        await pipeline.Topic.PublishAsync([new TopicRecord(null, "{}"u8.ToArray())]);
        foreach (var (tenant, isUncertain) in new[] { ("default", true), ("other", false) })
            await Until.DoneAsync(
                $"the trail of tenant {tenant} says whether its count is certain",
                async () =>
                    (await GetAsync<JsonObject>(ingest, $"trail?user_id=ada&tenant={tenant}"))["entries"]!
                        .AsArray()
                        .Single(e => (string?)e!["state"] == "waiting")!,
                waiting =>
                    (long?)waiting["count"] == 0
                    && $"{waiting["detail"]}".Contains("no key", StringComparison.Ordinal) == isUncertain
            );

        Assert.Equal(0, (await CommandLineTests.RunAsync(ingest.Url, "switch", "end", "1")).Code);
        await Until.DoneAsync(
            "the topic and the consumer have a rate",
            async () =>
            {
                await PublishAsync(pipeline, 5);
                return await GetAsync<PipelineStatus>(ingest, "status");
            },
            s => s.Topics[0].RatePerS > 0 && s.Consumers[0] is { State: "running", RatePerS: > 0 }
        );
        await StatusAsync(ingest, s => s is { State: "stored", Cause: null });
    }

    [Fact]
    [Release]
    public async Task The_finding_that_a_partition_delays_retention_clears_when_the_partition_catches_up()
    {
        Assert.SkipWhen(TestServers.IsEmbedded, "The embedded broker has no retention time.");
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var ingest = await pipeline.StartIngestAsync(Operations);
        var processor = await pipeline.StartProcessorsAsync();
        await StatusAsync(ingest, s => s is { State: "stored", Cause: null });
        Assert.Equal(0, (await CommandLineTests.RunAsync(ingest.Url, "switch", "pause", "events-postgres")).Code);
        await StatusAsync(ingest, s => s.Cause == "paused");
        await PublishAsync(pipeline, 1);
        processor.Signal(HostProcess.SigTerm);
        await processor.WaitForCompletionAsync();

        await pipeline.StartProcessorsAsync();
        await Until.DoneAsync("retention has a finding", () => FindingsAsync(ingest), HasFinding);
        Assert.Equal(0, (await CommandLineTests.RunAsync(ingest.Url, "switch", "end", "1")).Code);
        await Until.DoneAsync("the finding has cleared", () => FindingsAsync(ingest), list => !HasFinding(list));

        static bool HasFinding(FindingList list) =>
            list.Findings.Any(f => f.Finding.StartsWith("retention: In rev_1", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_state_is_unknown_while_PostgreSQL_or_Kafka_hangs()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var (postgres, uri) = TcpProxy.InFrontOf(pipeline.Database.Uri);
        await using var _ = postgres;
        await using var kafka = RelayToKafka();
        await pipeline.StartProcessorsAsync();
        var ingest = await pipeline.StartIngestAsync(
            Operations,
            ("Pipeline__Postgres__ConnectionString", uri),
            ("Pipeline__Kafka__BootstrapServers", $"127.0.0.1:{kafka.Port}")
        );

        foreach (var (relay, server) in new[] { (postgres, "postgres"), (kafka, "kafka") })
        {
            await StatusAsync(ingest, s => s is { State: "stored", Cause: null });
            relay.Pause();
            // The first request comes before any probe has failed.
            var first = await GetAsync<PipelineStatus>(ingest, "status");
            Assert.Equal(("unknown", null, false), (first.State, first.EventsBehind, first.IsComplete));
            await StatusAsync(ingest, s =>
                s.Cause == $"{server}_unavailable" && s.Stores.Any(store => store.Store == server && !store.IsAvailable)
            );
            await Until.DoneAsync(
                "a finding names the server",
                () => GetAsync<FindingList>(ingest, "findings"),
                list =>
                    list.IsComplete == (server != "postgres")
                    && list.Findings.Any(f =>
                        f.Finding.StartsWith($"{server} is unavailable", StringComparison.Ordinal)
                    )
            );
            relay.Resume();
        }
        await StatusAsync(ingest, s => s is { State: "stored", Cause: null });
    }

    /// <summary>Replaces the broker's port in its responses, or clients would connect to it directly.</summary>
    static TcpProxy RelayToKafka()
    {
        var broker = TestServers.Kafka.Split(',')[0].Split(':');
        var port = int.Parse(broker[1], CultureInfo.InvariantCulture);
        var (brokerPort, relayPort) = (new byte[sizeof(int)], new byte[sizeof(int)]);
        var relay = new TcpProxy(broker[0], port)
        {
            OnResponse = response =>
            {
                for (var rest = response.Span; rest.IndexOf(brokerPort) is >= 0 and var at; rest = rest[at..])
                    relayPort.CopyTo(rest[at..]);
            },
        };
        BinaryPrimitives.WriteInt32BigEndian(brokerPort, port);
        BinaryPrimitives.WriteInt32BigEndian(relayPort, relay.Port);
        return relay;
    }

    static Task PublishAsync(PipelineUnderTest pipeline, int events) =>
        pipeline.Topic.PublishAsync(Load.Records(RealEvents.Sample(events), 1, 1, CurrentTest.NewRandom()));

    static Task<PipelineStatus> StatusAsync(HostProcess ingest, Func<PipelineStatus, bool> isExpected) =>
        Until.DoneAsync("the status is as expected", () => GetAsync<PipelineStatus>(ingest, "status"), isExpected);

    static Task<FindingList> FindingsAsync(HostProcess ingest) =>
        Until.DoneAsync(
            "all checks have run",
            () => GetAsync<FindingList>(ingest, "findings"),
            list => list.IsComplete
        );

    static async Task<T> GetAsync<T>(HostProcess ingest, string route) =>
        (
            await PipelineUnderTest.Http.GetFromJsonAsync<T>(
                new Uri(ingest.Url, $"api/v1/ops/{route}"),
                ApiJson.Options,
                Cancellation
            )
        )!;

    sealed record PipelineStatus(
        string State,
        string? Cause,
        long? EventsBehind,
        DateTimeOffset? BehindSince,
        long? OpenDeadLetters,
        TopicStatus[] Topics,
        ConsumerStatus[] Consumers,
        StoreStatus[] Stores,
        ProcessorStatus[] Processors,
        bool IsComplete
    );

    sealed record TopicStatus(double? RatePerS);

    sealed record ConsumerStatus(
        string Consumer,
        string State,
        int? Partitions,
        double? RatePerS,
        long? Lag,
        string? Error
    );

    sealed record StoreStatus(string Store, bool IsAvailable);

    sealed record ProcessorStatus(string Name, bool IsLive);

    sealed record FindingList(FindingResponse[] Findings, bool IsComplete);

    sealed record FindingResponse(string Host, string? Processor, string Finding, string Fix);
}
