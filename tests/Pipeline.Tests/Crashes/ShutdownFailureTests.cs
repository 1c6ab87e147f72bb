using System.Diagnostics;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Pipeline.Pipeline.Tests.EventPath;
using Pipeline.Support;
using Pipeline.Support.Oracle;

namespace Pipeline.Pipeline.Tests.Crashes;

/// <summary>
/// Shutdown guarantees that hold even if a dependency or client hangs: readiness fails first, the stop budget is met,
/// and a second signal exits immediately.
/// </summary>
[Release]
[ChildProcess]
public sealed class ShutdownFailureTests
{
    const int SigInt = 2;
    const string Stopping = "Application is shutting down";

    /// <summary>
    /// The time allowed beyond the stop budget: 5 s to close, 2 s until the process forces its exit, and a margin for a
    /// busy machine.
    /// </summary>
    static readonly TimeSpan ExitMargin = TimeSpan.FromSeconds(9);

    /// <summary>The limit for something that should happen immediately, on a busy machine.</summary>
    static readonly TimeSpan AtOnce = TimeSpan.FromSeconds(3);

    static readonly (string, string)[] UnavailableKafka = [("Pipeline__Kafka__BootstrapServers", "127.0.0.1:1")];

    [Fact]
    public async Task Ingest_reports_not_ready_but_still_accepts_events_during_the_stop_delay()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var ingest = await pipeline.StartIngestAsync(("Pipeline__Ingest__StopDelay", "00:00:08"));
        ingest.Signal(HostProcess.SigTerm);
        await Until.TrueAsync("readiness is false", AtOnce, async () =>
            await StatusAsync(ingest, "health/ready") == (503, "stopping")
        );
        using var response = await PostAsync(ingest);
        Assert.True(response.IsSuccessStatusCode);
        Assert.Equal((503, "stopping"), await StatusAsync(ingest, "health/ready"));
        Assert.Equal(0, await ingest.WaitForExitAsync(TimeSpan.FromSeconds(20)));
        Assert.Equal(1, (await pipeline.Topic.EndOffsetsAsync()).Values.Sum());
    }

    [Fact]
    public async Task Processors_report_not_ready_but_still_store_events_during_the_stop_delay()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(2);
        var processor = await pipeline.StartProcessorsAsync(("Pipeline__Processors__StopDelay", "00:00:09"));
        await Until.TrueAsync("the processor is ready", TimeSpan.FromSeconds(30), async () =>
            (await StatusAsync(processor, "health/ready")).Status == 200
        );
        await pipeline.Topic.PublishAsync(Load.Records(RealEvents.Sample(50), 1, 2, CurrentTest.NewRandom()));
        await pipeline.WaitForStoredOffsetsAsync(50);
        processor.Signal(HostProcess.SigTerm);
        await Until.TrueAsync("readiness is false", AtOnce, async () =>
            (await StatusAsync(processor, "health/ready")).Status == 503
        );
        await pipeline.Topic.PublishAsync(Load.Records(RealEvents.Sample(50), 1, 2, CurrentTest.NewRandom()));
        await pipeline.WaitForStoredOffsetsAsync(100, AtOnce);
        Assert.Equal(200, (await StatusAsync(processor, "health/live")).Status);
        Assert.Equal(0, await processor.WaitForExitAsync(TimeSpan.FromSeconds(20)));
    }

    [Theory]
    [InlineData(HostProcess.SigTerm)]
    [InlineData(SigInt)]
    public async Task A_second_signal_terminates_Ingest_while_it_waits_for_an_unavailable_broker(int signal)
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var ingest = await pipeline.LaunchIngestAsync(UnavailableKafka);
        await WaitForBacklogProbeAsync(ingest);
        var waiting = PostAsync(ingest);
        await InFlightAsync(ingest, 1);
        ingest.Signal(HostProcess.SigTerm);
        await ingest.WaitForLogAsync(Stopping, AtOnce);
        Assert.False(ingest.HasExited);
        ingest.Signal(signal);
        Assert.Equal(128 + signal, await ingest.WaitForCompletionAsync());
        await Assert.ThrowsAsync<HttpRequestException>(() => waiting);
    }

    [Fact]
    public async Task Ingest_returns_503_for_pending_requests_and_stops_within_its_budget_while_Kafka_is_down()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var ingest = await pipeline.LaunchIngestAsync([
            .. UnavailableKafka,
            ("Pipeline__Kafka__DeliveryTimeout", "00:00:03"),
            ("Pipeline__Ingest__StopBudget", "00:00:05"),
        ]);
        await WaitForBacklogProbeAsync(ingest);
        var waiting = Enumerable.Range(0, 4).Select(_ => PostAsync(ingest)).ToArray();
        await InFlightAsync(ingest, 4);
        // A client that never finishes its body must not block the shutdown.
        using var slow = new TcpClient();
        await slow.ConnectAsync("127.0.0.1", ingest.Url.Port);
        await slow.GetStream()
            .WriteAsync(
                Encoding.ASCII.GetBytes(
                    "POST /api/v1/events/batch HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\nContent-Length: 50000\r\n\r\n{"
                )
            );
        Assert.Equal(0, await ingest.StopAsync(TimeSpan.FromSeconds(1 + 5) + ExitMargin));
        foreach (var response in await Task.WhenAll(waiting))
            using (response)
                Assert.Equal((503, true), ((int)response.StatusCode, response.Headers.RetryAfter is not null));
    }

    [Fact]
    public async Task Processors_stop_within_their_budget_and_lose_nothing_while_PostgreSQL_hangs()
    {
        var random = CurrentTest.NewRandom();
        await using var pipeline = await PipelineUnderTest.CreateAsync(4);
        var (relay, uri) = TcpProxy.InFrontOf(pipeline.Database.Uri);
        await using var _ = relay;
        var events = RealEvents.Sample(4_000);
        var records = Load.Records(events, 1, 4, random);
        var processor = await pipeline.StartProcessorsAsync(
            ("Pipeline__Postgres__ConnectionString", uri),
            PipelineUnderTest.DefaultConnectTimeout,
            ("Pipeline__Processors__StopBudget", "00:00:02")
        );
        await pipeline.Topic.PublishAsync(records.Take(2_000));
        await pipeline.WaitForStoredOffsetsAsync(1);
        relay.Pause();
        await pipeline.Topic.PublishAsync(records.Skip(2_000));
        var started = Stopwatch.GetTimestamp();
        Assert.Equal(0, await processor.StopAsync(TimeSpan.FromSeconds(2) + ExitMargin));
        CurrentTest.Log($"stopped after {Stopwatch.GetElapsedTime(started).TotalSeconds:F1} s");
        await pipeline.StartProcessorsAsync();
        await new Expected(events, events.Count).AssertStoredAsync(pipeline);
    }

    [Fact]
    public async Task A_second_signal_terminates_processors_that_wait_for_a_lock()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var processor = await pipeline.StartProcessorsAsync();
        await pipeline.Topic.PublishAsync(Load.Records(RealEvents.Sample(10), 1, 1, CurrentTest.NewRandom()));
        await pipeline.WaitForStoredOffsetsAsync(10);
        await using var held = await pipeline.Database.LockAsync("rev_1.event_ledger");
        await pipeline.Topic.PublishAsync(Load.Records(RealEvents.Sample(10), 1, 1, CurrentTest.NewRandom()));
        await Until.TrueAsync("a batch waits for the lock", TimeSpan.FromSeconds(20), async () =>
            await pipeline.Database.ValueAsync<long>(
                "SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'"
            ) > 0
        );
        processor.Signal(HostProcess.SigTerm);
        await processor.WaitForLogAsync(Stopping, AtOnce);
        Assert.False(processor.HasExited);
        processor.Signal(HostProcess.SigTerm);
        Assert.Equal(128 + HostProcess.SigTerm, await processor.WaitForCompletionAsync());
    }

    static Task<HttpResponseMessage> PostAsync(HostProcess ingest)
    {
        var content = new ByteArrayContent(File.ReadAllBytes(Repository.Fixture("older-client-batch.json")));
        content.Headers.ContentType = new("application/json");
        return PipelineUnderTest.Http.PostAsync(new Uri(ingest.Url, "api/v1/events/batch"), content);
    }

    /// <summary>
    /// Waits for Ingest's first backlog probe. Only after that does Ingest hold a request until the delivery times out.
    /// </summary>
    static Task WaitForBacklogProbeAsync(HostProcess ingest) =>
        ingest.WaitForLogAsync("Measuring the backlog of the events topic failed", TimeSpan.FromSeconds(60));

    /// <summary>Waits until this many bodies await the broker.</summary>
    static Task InFlightAsync(HostProcess ingest, int bodies) =>
        Until.TrueAsync($"{bodies} bodies are in flight", TimeSpan.FromSeconds(5), async () =>
        {
            using var health = JsonDocument.Parse(
                await (await PipelineUnderTest.Http.GetAsync(new Uri(ingest.Url, "health"))).Content.ReadAsStringAsync()
            );
            return health.RootElement.GetProperty("in_flight_bytes").GetInt64()
                > bodies * new FileInfo(Repository.Fixture("older-client-batch.json")).Length;
        });

    static async Task<(int Status, string? Reason)> StatusAsync(HostProcess host, string path)
    {
        using var response = await PipelineUnderTest.Http.GetAsync(new Uri(host.Url, path));
        using var json = JsonDocument.Parse(await response.Content.ReadAsStringAsync());
        return (
            (int)response.StatusCode,
            json.RootElement.TryGetProperty("reason", out var reason) ? reason.GetString() : null
        );
    }
}
