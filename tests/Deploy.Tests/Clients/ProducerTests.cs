using System.Diagnostics;
using System.Net;
using System.Text.Json.Nodes;
using Pipeline.Contracts.Client;
using Pipeline.Contracts.Events;
using Pipeline.Support;

namespace Pipeline.Deploy.Tests.Clients;

/// <summary>The producer of Pipeline.Contracts against the real Ingest.</summary>
[Release]
public sealed class ProducerTests(RunningPipeline running) : IClassFixture<RunningPipeline>
{
    readonly string _project = $"p{Guid.NewGuid():N}";

    [Fact]
    public async Task Events_beyond_the_limits_of_a_request_are_split_and_all_stored()
    {
        var (_, ingest) = await running.GetAsync();
        List<PipelineEvent> events = [.. Events(2300), .. Events(12, padding: 400_000)];

        var result = await new PipelineProducer(ingest).SendAsync(events);

        await AssertAllStoredAsync(events, result);
    }

    [Fact]
    public async Task Every_field_is_stored_as_it_was_sent()
    {
        var (_, ingest) = await running.GetAsync();
        var sent = new PipelineEvent
        {
            EventId = Guid.Parse("0190a2c4-5b1e-7c3d-8a5f-0123456789ab"),
            Type = EventType.Annotation,
            Timestamp = new DateTimeOffset(2026, 1, 15, 18, 0, 0, TimeSpan.FromHours(8)),
            UserId = "Zoë \"李\"",
            ProjectId = _project,
            TaskId = "task-7",
            SessionId = "s-1",
            Tool = "image-tool",
            Data = Data(),
            Metadata = new() { ["note"] = "two\nlines" },
        };

        Assert.Equal(1, (await new PipelineProducer(ingest).SendAsync([sent])).Accepted);

        var expected = $$"""
            {"event_id":"0190a2c4-5b1e-7c3d-8a5f-0123456789ab","event_type":"annotation","timestamp":"2026-01-15T18:00:00+08:00",
             "user_id":"Zoë \"李\"","project_id":"{{_project}}","task_id":"task-7","session_id":"s-1","tool":"image-tool",
             "data":{"type":"create","annotationType":"box","duration":5000,"success":true},"metadata":{"note":"two\nlines"} }
            """;
        var stored = Assert.Single(await running.StoredAsync(_project, "convert_from(value, 'UTF8')"));
        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(expected), JsonNode.Parse(stored)), stored);
    }

    [Fact]
    public async Task Invalid_events_are_reported_with_their_reasons_and_the_others_are_stored()
    {
        var (_, ingest) = await running.GetAsync();
        var producer = new PipelineProducer(ingest);
        var valid = Events(2);
        var (incomplete, huge, notANumber) = (
            Event([]),
            Event(Data(600_000)),
            Event(new() { ["duration"] = double.NaN })
        );

        var result = await producer.SendAsync([valid[0], huge, incomplete, notANumber, valid[1]]);
        var nothingValid = await producer.SendAsync([incomplete]);

        Assert.Equal(
            [(huge, "too_large"), (notANumber, "invalid_value"), (incomplete, "missing_field")],
            result.Rejected.Select(r => (r.Event, r.Reason))
        );
        Assert.Contains("data.", result.Rejected[2].Detail, StringComparison.Ordinal);
        Assert.Equal((2, 0), (result.Accepted, result.Unsent.Count));
        Assert.Equal(
            (0, "missing_field", 0),
            (nothingValid.Accepted, nothingValid.Rejected.Single().Reason, nothingValid.Unsent.Count)
        );
        Assert.Equal(Ids(valid), await running.StoredAsync(_project, "event_id"));
    }

    [Fact]
    public async Task After_a_lost_response_the_events_are_sent_again_and_stored_once()
    {
        var (pipeline, ingest) = await running.GetAsync();
        var responses = 0;
        await using var relay = new TcpProxy(ingest.Host, ingest.Port)
        {
            OnResponse = bytes =>
            {
                if (bytes.Span.StartsWith("HTTP/1.1 200"u8) && Interlocked.Increment(ref responses) == 1)
                    throw new IOException("The relay drops the connection.");
            },
        };
        await running.StoredAsync(_project, "event_id");
        var duplicates = (await pipeline.Database.OutcomesAsync()).Duplicate;
        var events = Events(20);

        var result = await new PipelineProducer(new Uri($"http://127.0.0.1:{relay.Port}")).SendAsync(events);

        await AssertAllStoredAsync(events, result);
        Assert.Equal(duplicates + 20, (await pipeline.Database.OutcomesAsync()).Duplicate);
    }

    [Fact]
    public async Task A_lower_size_limit_makes_the_batches_smaller()
    {
        var (pipeline, _) = await running.GetAsync();
        var ingest = await pipeline.StartIngestAsync(("Pipeline__Ingest__BodyBytesMax", "20000"));
        var (events, tooLarge) = (Events(600), Event(Data(30_000)));

        var result = await new PipelineProducer(ingest.Url).SendAsync([.. events[..300], tooLarge, .. events[300..]]);

        Assert.Equal((tooLarge, "too_large"), result.Rejected.Select(r => (r.Event, r.Reason)).Single());
        Assert.Equal((600, 0), (result.Accepted, result.Unsent.Count));
        Assert.Equal(Ids(events), await running.StoredAsync(_project, "event_id"));
        await ingest.AbortAsync();
    }

    [Fact]
    public async Task A_wrong_key_ends_the_call_and_a_rate_limit_only_delays_it()
    {
        var (pipeline, _) = await running.GetAsync();
        await running.StoredAsync(_project, "event_id");
        await using var init = new HostProcess(
            "Cli",
            [new("Pipeline__Postgres__ConnectionString", pipeline.Database.Uri)],
            "keys",
            "init"
        );
        Assert.Equal(0, await init.WaitForCompletionAsync());
        var key = init.Output.Split('\n').Select(line => line.Trim().Split(' ')).Single(words => words.Length == 2)[1];
        var ingest = await pipeline.StartIngestAsync(
            ("Pipeline__Auth__Mode", "Keys"),
            ("Pipeline__Limits__EventsPerSecond", "2")
        );
        using var observer = new Observer();
        using var http = new HttpClient(observer) { BaseAddress = ingest.Url };
        // The key may send 20 events at once.
        var events = Events(26);

        var rejected = await new PipelineProducer(http, "wrong-key").SendAsync(events);
        var result = await new PipelineProducer(http, key + "\r\n").SendAsync(rejected.Unsent);

        Assert.Equal(events, rejected.Unsent);
        Assert.StartsWith("HTTP 401 ", rejected.Error, StringComparison.Ordinal);
        Assert.Single(observer.Statuses, HttpStatusCode.Unauthorized);
        Assert.True(observer.Statuses.Count(s => s == HttpStatusCode.OK) > 1, "Some events had the verdict retry.");
        Assert.False(observer.WasEarly);
        await AssertAllStoredAsync(events, result);
        await ingest.AbortAsync();
    }

    [Fact]
    public async Task Without_a_broker_the_producer_waits_as_Ingest_asks_and_then_returns_the_unsent_events()
    {
        var (pipeline, healthy) = await running.GetAsync();
        var ingest = await pipeline.LaunchIngestAsync(
            ("Pipeline__Kafka__BootstrapServers", $"127.0.0.1:{Ports.Free()}"),
            ("Pipeline__Kafka__DeliveryTimeout", "1s")
        );
        using var observer = new Observer();
        using var http = new HttpClient(observer) { BaseAddress = ingest.Url };
        var events = Events(1200);

        var failed = await new PipelineProducer(http) { RetryTimeout = TimeSpan.FromSeconds(6) }.SendAsync(events);

        Assert.Equal(events, failed.Unsent);
        Assert.Equal((0, 0), (failed.Accepted, failed.Rejected.Count));
        Assert.StartsWith("HTTP 503 ", failed.Error, StringComparison.Ordinal);
        Assert.False(observer.WasEarly);
        await ingest.AbortAsync();
        await AssertAllStoredAsync(events, await new PipelineProducer(healthy).SendAsync(failed.Unsent));
    }

    async Task AssertAllStoredAsync(List<PipelineEvent> events, SendResult result)
    {
        Assert.Equal(
            (events.Count, 0, 0, null),
            (result.Accepted, result.Rejected.Count, result.Unsent.Count, result.Error)
        );
        Assert.Equal(Ids(events), await running.StoredAsync(_project, "event_id"));
    }

    static List<string> Ids(List<PipelineEvent> events) =>
        [.. events.Select(e => $"{e.EventId}").Order(StringComparer.Ordinal)];

    List<PipelineEvent> Events(int count, int padding = 0) =>
        [.. Enumerable.Range(0, count).Select(_ => Event(Data(padding)))];

    PipelineEvent Event(JsonObject data) =>
        new()
        {
            Type = EventType.Annotation,
            Timestamp = TimeProvider.System.GetUtcNow(),
            UserId = "ada",
            ProjectId = _project,
            Data = data,
        };

    static JsonObject Data(int padding = 0)
    {
        var data = new JsonObject
        {
            ["type"] = "create",
            ["annotationType"] = "box",
            ["duration"] = 5000,
            ["success"] = true,
        };
        if (padding > 0)
            data["note"] = new string('x', padding);
        return data;
    }

    /// <summary>Records the responses, and whether a request came before the last Retry-After had passed.</summary>
    sealed class Observer() : DelegatingHandler(new SocketsHttpHandler())
    {
        long _respondedAt;
        TimeSpan _retryAfter;

        public List<HttpStatusCode> Statuses { get; } = [];

        public bool WasEarly { get; private set; }

        protected override async Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request,
            CancellationToken cancellationToken
        )
        {
            WasEarly |= Stopwatch.GetElapsedTime(_respondedAt) < _retryAfter;
            var response = await base.SendAsync(request, cancellationToken);
            Statuses.Add(response.StatusCode);
            CurrentTest.Log($"{(int)response.StatusCode}, Retry-After: {response.Headers.RetryAfter}");
            (_respondedAt, _retryAfter) = (
                Stopwatch.GetTimestamp(),
                response.Headers.RetryAfter?.Delta ?? TimeSpan.Zero
            );
            return response;
        }
    }
}
