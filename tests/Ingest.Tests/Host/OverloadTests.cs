using System.Net.Sockets;
using System.Text;
using Pipeline.Helpers.Samples;
using Pipeline.Support.Http;
using static Pipeline.Helpers.Samples.Bodies;

namespace Pipeline.Ingest.Tests.Host;

/// <summary>Ingest with an unavailable broker, exhausted memory, and slow or disconnected clients.</summary>
public sealed class OverloadTests
{
    const string ClosedPort = "127.0.0.1:1";

    [Fact]
    public async Task Without_a_broker_every_valid_event_gets_retry()
    {
        await using var host = await IngestUnderTest.StartAsync(
            new() { ["Pipeline__Kafka__DeliveryTimeout"] = "00:00:01", ["Pipeline__Ingest__RetryAfter"] = "00:00:07" },
            kafka: ClosedPort
        );
        var response = await host.PostAsync(Batch(Performance, Event("v")));
        response.AssertProblem(503, "broker_unavailable");
        Assert.Equal("7", response.Header("Retry-After"));
        Assert.Equal(["0 retry not_acknowledged", "1 retry not_acknowledged"], response.Results);
        Assert.Equal(
            (0, 2),
            (
                response.Json.GetProperty("processed_count").GetInt32(),
                response.Json.GetProperty("total_count").GetInt32()
            )
        );
        // An invalid event is rejected immediately, and a valid one in the same batch still gets retry.
        var mixed = await host.PostAsync(Batch("{}", Performance));
        Assert.Equal((200, "partial"), (mixed.Status, mixed.Json.GetProperty("status").GetString()));
        Assert.Equal(["0 rejected missing_field", "1 retry not_acknowledged"], mixed.Results);
        (await host.PostAsync(Batch("{}"))).AssertProblem(422, "nothing_valid");
        var ready = await host.GetAsync("/health/ready");
        Assert.Equal(
            (503, "not_ready", "Kafka is unavailable"),
            (ready.Status, ready.Json.GetProperty("status").GetString(), ready.Json.GetProperty("reason").GetString())
        );
        Assert.Equal(200, (await host.GetAsync("/health/live")).Status);
        await Until.TrueAsync("health reports Kafka as unavailable", TimeSpan.FromSeconds(20), async () =>
            (await host.GetAsync("/health")) is { Status: 503 } health
            && health.Json.GetProperty("dependencies").GetProperty("kafka")
                is { ValueKind: System.Text.Json.JsonValueKind.Object } kafka
            && !kafka.GetProperty("healthy").GetBoolean()
        );
        Assert.Equal(0, (await host.MetricsAsync()).Value("pipeline_ingest_in_flight_bytes"));
    }

    [Fact]
    public async Task A_batch_gets_503_when_the_limit_of_in_flight_bytes_is_reached()
    {
        await using var host = await IngestUnderTest.StartAsync(
            new()
            {
                ["Pipeline__Kafka__DeliveryTimeout"] = "00:00:10",
                ["Pipeline__Ingest__InFlightBytesMax"] = "1048576",
                ["Pipeline__Ingest__BodyBytesMax"] = "1000000",
            },
            kafka: ClosedPort
        );
        var body = (Batch(Performance)[..^1] + ",\"x\":\"" + new string('x', 400_000) + "\"}").Bytes();
        // After its first backlog probe, Ingest holds each body until the delivery times out.
        await host.Process.WaitForLogAsync(
            "Measuring the backlog of the events topic failed",
            TimeSpan.FromSeconds(60)
        );
        var waiting = new[] { host.PostAsync(body), host.PostAsync(body) };
        await Until.TrueAsync("two bodies are in flight", TimeSpan.FromSeconds(60), async () =>
            (await host.MetricsAsync()).Value("pipeline_ingest_in_flight_bytes") > 800_000
        );
        var rejected = await host.PostAsync(body);
        rejected.AssertProblem(503, "overloaded");
        Assert.Equal("2", rejected.Header("Retry-After"));
        foreach (var response in await Task.WhenAll(waiting))
            response.AssertProblem(503, "broker_unavailable");
        var metrics = await host.MetricsAsync();
        Assert.Equal(
            (0, 1_048_576, 1),
            (
                metrics.Value("pipeline_ingest_in_flight_bytes"),
                metrics.Value("pipeline_ingest_in_flight_limit_bytes"),
                metrics.Value("pipeline_ingest_refused_batches_total", "code", "overloaded")
            )
        );
    }

    [Fact]
    public async Task A_batch_rejected_for_overload_is_not_produced_and_its_response_has_CORS_headers()
    {
        await using var host = await IngestUnderTest.StartAsync(
            new()
            {
                ["Pipeline__Ingest__InFlightBytesMax"] = "1048576",
                ["Pipeline__Ingest__BodyBytesMax"] = "1000000",
                ["Pipeline__Ingest__AllowedOrigins__0"] = "http://tool.example",
            }
        );
        using (var slow = await ConnectAsync(host))
        {
            await slow.GetStream()
                .WriteAsync(
                    Encoding.ASCII.GetBytes(
                        "POST /api/v1/events/batch HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\nContent-Length: 999999\r\n\r\n{"
                            // Kestrel aborts a request whose body is below the minimum data rate.
                            + new string(' ', 100_000)
                    )
                );
            await Until.TrueAsync("its bytes are reserved", TimeSpan.FromSeconds(60), async () =>
                (await host.MetricsAsync()).Value("pipeline_ingest_in_flight_bytes") > 900_000
            );
            using var request = new HttpRequestMessage(HttpMethod.Post, "/api/v1/events/batch")
            {
                Content = new StringContent(Batch(Performance) + new string(' ', 100_000), null, "application/json"),
            };
            request.Headers.Add("Origin", "http://tool.example");
            var rejected = await host.SendAsync(request);
            rejected.AssertProblem(503, "overloaded");
            Assert.Equal(
                ("2", "http://tool.example"),
                (rejected.Header("Retry-After"), rejected.Header("Access-Control-Allow-Origin"))
            );
            Assert.Contains(
                "Retry-After",
                rejected.Header("Access-Control-Expose-Headers"),
                StringComparison.OrdinalIgnoreCase
            );
            Assert.Empty(await host.RecordsAsync());
            slow.LingerState = new LingerOption(true, 0);
        }
        await Until.TrueAsync("there is room again", TimeSpan.FromSeconds(10), async () =>
            (await host.PostAsync(Batch(Performance) + new string(' ', 100_000))).Status == 200
        );
        Assert.Single(await host.RecordsAsync());
    }

    [Fact]
    public async Task In_flight_bytes_are_released_when_a_client_disconnects()
    {
        var host = await SharedHost.GetAsync();
        for (var i = 0; i < 20; i++)
        {
            using var client = await ConnectAsync(host);
            await client
                .GetStream()
                .WriteAsync(
                    Encoding.ASCII.GetBytes(
                        "POST /api/v1/events/batch HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\nContent-Length: 500000\r\n\r\n{\"batch_id\":"
                    )
                );
            client.LingerState = new LingerOption(true, 0);
        }
        await Until.TrueAsync("no byte is in flight", TimeSpan.FromSeconds(20), async () =>
            (await host.MetricsAsync()).Value("pipeline_ingest_in_flight_bytes") == 0
        );
        Assert.Equal(200, (await host.PostAsync(Batch(Performance))).Status);
        Assert.Null(host.Process.Find("Unhandled exception", "An unhandled exception"));
    }

    [Fact]
    public async Task A_stalled_body_gets_408()
    {
        var host = await SharedHost.GetAsync();
        using var client = await ConnectAsync(host);
        await client
            .GetStream()
            .WriteAsync(
                Encoding.ASCII.GetBytes(
                    "POST /api/v1/events/batch HTTP/1.1\r\nHost: a\r\nContent-Type: application/json\r\nContent-Length: 500\r\n\r\n{"
                )
            );
        using var reader = new StreamReader(client.GetStream());
        var response = await reader
            .ReadToEndAsync(TestContext.Current.CancellationToken)
            .WaitAsync(TimeSpan.FromSeconds(60), TestContext.Current.CancellationToken);
        Assert.StartsWith("HTTP/1.1 408 ", response, StringComparison.Ordinal);
        Assert.Contains("application/problem+json", response, StringComparison.Ordinal);
        Assert.Contains("\"code\":\"slow_body\"", response, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_shutdown_exits_with_0_and_accepted_events_are_in_the_topic()
    {
        await using var host = await IngestUnderTest.StartAsync();
        Assert.Equal(200, (await host.PostAsync(Batch(Performance))).Status);
        Assert.Equal(0, await host.Process.StopAsync(TimeSpan.FromSeconds(30)));
        Assert.Single(await host.RecordsAsync());
    }

    static async Task<TcpClient> ConnectAsync(IngestUnderTest host)
    {
        var client = new TcpClient();
        await client.ConnectAsync("127.0.0.1", host.Process.Url.Port);
        return client;
    }
}
