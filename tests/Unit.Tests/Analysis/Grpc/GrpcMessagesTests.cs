using System.Net;
using System.Net.Http.Headers;
using Google.Protobuf;
using Google.Rpc;
using Grpc.Reflection.V1Alpha;
using Pipeline.Analysis;
using Pipeline.Helpers.Algorithms;
using Pipeline.Processors.Analysis.Grpc.Messages;

namespace Pipeline.Unit.Tests.Analysis.Grpc;

/// <summary>Tests message limits and error handling with hand-built gRPC requests.</summary>
public sealed class GrpcMessagesTests : IAsyncLifetime
{
    const string Analyze = "analytics.AnalyticsEngine/Analyze",
        Batch = "analytics.AnalyticsEngine/BatchAnalyze";

    static readonly TimeSpan LongTimeout = TimeSpan.FromSeconds(60);

    readonly MeanEngine _engine = new();
    GrpcServer _server = null!;

    HttpClient Client => _server.Client;

    public async ValueTask InitializeAsync() => _server = await GrpcServer.StartAsync(_engine);

    public async ValueTask DisposeAsync()
    {
        _engine.Gate.TrySetResult();
        await _server.DisposeAsync();
    }

    static AnalyzeRequest Mean(int numbers = 1, string name = "") =>
        new()
        {
            RequestId = name,
            Algorithm = "mean",
            Data = { new double[numbers] },
        };

    [Fact]
    public async Task A_call_works_over_TCP_and_over_a_Unix_socket()
    {
        foreach (var client in new[] { Client, _server.SocketClient })
        {
            var reply = await client.CallAsync(Analyze, Mean(name: "a"));
            Assert.Equal(
                (HttpStatusCode.OK, "0", "", false),
                (reply.Http, reply.Status, reply.Message, reply.IsTrailersOnly)
            );
            Assert.Equal("application/grpc", reply.Response.Content.Headers.ContentType?.MediaType);
            Assert.Equal("a", reply.Read(AnalyzeResponse.Parser).RequestId);
        }
    }

    [Fact]
    public async Task A_large_message_arrives_complete_and_a_truncated_prefix_returns_INTERNAL()
    {
        var reply = await Client.CallAsync(Analyze, Mean(1_000_000));
        Assert.Equal(
            1_000_000,
            Assert.IsType<Pipeline.Contracts.Analysis.ValuesInput>(_engine.Last!.Input).Values.Length
        );
        Assert.Equal("0", reply.Status);
        var pieces = new OpenContent(GrpcWire.Frame([], length: 3)[..4]);
        var call = Client.CallAsync(GrpcWire.Request(Analyze, pieces));
        pieces.End.SetResult();
        Assert.Equal("13", (await call).Status);
    }

    [Theory]
    [InlineData("application/json")]
    [InlineData("application/grpc-web")]
    public async Task A_wrong_content_type_returns_415(string type)
    {
        var body = new ByteArrayContent(GrpcWire.Frame([]))
        {
            Headers = { ContentType = new MediaTypeHeaderValue(type) },
        };
        Assert.Equal(
            HttpStatusCode.UnsupportedMediaType,
            (await Client.CallAsync(GrpcWire.Request(Analyze, body))).Http
        );
    }

    [Fact]
    public async Task An_HTTP_1_request_returns_426()
    {
        using var client = new HttpClient { BaseAddress = _server.Http1 };
        var body = new ByteArrayContent(GrpcWire.Frame([]))
        {
            Headers = { ContentType = new MediaTypeHeaderValue("application/grpc") },
        };
        Assert.Equal(HttpStatusCode.UpgradeRequired, (await client.PostAsync(Analyze, body)).StatusCode);
    }

    [Theory]
    [InlineData("analytics.AnalyticsEngine/Nothing")]
    [InlineData("no.Such/Analyze")]
    public async Task An_unknown_method_returns_UNIMPLEMENTED(string path)
    {
        var reply = await Client.CallAsync(path, new AnalyzeRequest());
        Assert.Equal((HttpStatusCode.OK, "12", true), (reply.Http, reply.Status, reply.IsTrailersOnly));
        Assert.Equal("application/grpc", reply.Response.Content.Headers.ContentType?.MediaType);
        var other = new ByteArrayContent([])
        {
            Headers = { ContentType = new MediaTypeHeaderValue("application/json") },
        };
        Assert.Equal(HttpStatusCode.NotFound, (await Client.CallAsync(GrpcWire.Request(path, other))).Http);
    }

    [Fact]
    public async Task An_unexpected_exception_returns_INTERNAL_without_its_message()
    {
        var reply = await Client.CallAsync(Analyze, new AnalyzeRequest { Algorithm = "throws" });
        Assert.Equal(("13", true), (reply.Status, reply.IsTrailersOnly));
        Assert.DoesNotContain("secret", reply.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("00000000000000000000")]
    [InlineData("0000000001")]
    [InlineData("000000")]
    [InlineData("0200000000")]
    [InlineData("0100000000")]
    [InlineData("000000000108")]
    public async Task A_body_that_is_not_exactly_one_message_returns_INTERNAL(string hex)
    {
        var reply = await Client.CallAsync(Analyze, Convert.FromHexString(hex));
        Assert.Equal(("13", true), (reply.Status, reply.IsTrailersOnly));
    }

    [Fact]
    public async Task A_message_over_the_limit_is_rejected_based_on_its_length_prefix()
    {
        // The message is never sent and the request stays open, so the response can only depend on the declared length.
        var body = new OpenContent(GrpcWire.Frame([], length: GrpcServer.MessageBytesMax + 1));
        var reply = await Client.CallAsync(GrpcWire.Request(Analyze, body));
        body.End.SetResult();
        Assert.Equal(
            ("8", $"The message is larger than the limit of {GrpcServer.MessageBytesMax} bytes."),
            (reply.Status, reply.Message)
        );
        Assert.Equal("8", (await Client.CallAsync(Analyze, GrpcWire.Frame([], length: -1))).Status);
    }

    [Fact]
    public async Task A_small_message_that_decompresses_beyond_the_limit_is_rejected()
    {
        var bomb = GrpcWire.Frame(GrpcWire.Gzip(new byte[GrpcServer.MessageBytesMax + 1]), flag: 1);
        Assert.InRange(bomb.Length, 1, GrpcServer.MessageBytesMax / 10);
        Assert.Equal("8", (await Client.CallAsync(Analyze, bomb, ("grpc-encoding", "gzip"))).Status);
        Assert.Equal(
            "13",
            (await Client.CallAsync(Analyze, GrpcWire.Frame([1, 2, 3], flag: 1), ("grpc-encoding", "gzip"))).Status
        );
    }

    [Fact]
    public async Task A_response_is_compressed_only_if_the_request_was_and_the_client_accepts_it()
    {
        var packed = GrpcWire.Frame(GrpcWire.Gzip(Mean(10_000).ToByteArray()), flag: 1);
        var reply = await Client.CallAsync(
            Analyze,
            packed,
            ("grpc-encoding", "gzip"),
            ("grpc-accept-encoding", "identity, gzip")
        );
        Assert.Equal((true, true), (reply.WasCompressed, reply.Read(AnalyzeResponse.Parser).Success));
        var plain = await Client.CallAsync(Analyze, packed, ("grpc-encoding", "gzip"));
        Assert.Equal((false, true), (plain.WasCompressed, plain.Read(AnalyzeResponse.Parser).Success));
        var uncompressedRequest = await Client.CallAsync(
            Analyze,
            Mean(10_000),
            ("grpc-accept-encoding", "identity, gzip")
        );
        Assert.Equal(
            (false, true),
            (uncompressedRequest.WasCompressed, uncompressedRequest.Read(AnalyzeResponse.Parser).Success)
        );
    }

    [Fact]
    public async Task An_unknown_compression_returns_UNIMPLEMENTED_with_the_supported_encodings()
    {
        var reply = await Client.CallAsync(Analyze, GrpcWire.Frame([], flag: 1), ("grpc-encoding", "snappy"));
        Assert.Equal(("12", true), (reply.Status, reply.IsTrailersOnly));
        Assert.Contains(
            "gzip",
            reply.Response.Headers.GetValues("grpc-accept-encoding").Single(),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task The_deadline_applies_to_a_handler_that_ignores_cancellation()
    {
        var reply = await Client.CallAsync(
            Analyze,
            new AnalyzeRequest { Algorithm = "stubborn" },
            ("grpc-timeout", "200m")
        );
        Assert.Equal(("4", true), (reply.Status, reply.IsTrailersOnly));
    }

    [Fact]
    public async Task The_deadline_applies_to_a_request_body_that_never_ends()
    {
        var body = new OpenContent(GrpcWire.Frame([]));
        using var response = await Client.SendAsync(
            GrpcWire.Request(Analyze, body, ("grpc-timeout", "200m")),
            HttpCompletionOption.ResponseHeadersRead
        );
        Assert.Equal("4", response.Headers.GetValues("grpc-status").Single());
        body.End.SetResult();
    }

    [Fact]
    public async Task The_deadline_applies_to_a_client_that_does_not_read()
    {
        // The responses don't fit into any client's receive buffer.
        var flood = new BatchRequest { Requests = { Enumerable.Range(0, 200).Select(_ => Mean(10_000)) } };
        using var response = await Client.SendAsync(
            GrpcWire.Request(Batch, new ByteArrayContent(GrpcWire.Frame(flood)), ("grpc-timeout", "10S")),
            HttpCompletionOption.ResponseHeadersRead
        );
        await Until.TrueAsync("no bytes are in flight", LongTimeout, () => _server.BytesInFlight == 0);
        await Assert.ThrowsAnyAsync<Exception>(() => response.Content.ReadAsByteArrayAsync());
    }

    [Fact]
    public async Task A_call_that_the_client_cancels_also_cancels_the_handler()
    {
        using var cancellation = new CancellationTokenSource();
        var call = Client.SendAsync(
            GrpcWire.Request(Analyze, new ByteArrayContent(GrpcWire.Frame(new AnalyzeRequest { Algorithm = "wait" }))),
            cancellation.Token
        );
        await _engine.Waiting.Task.WaitAsync(LongTimeout);
        await cancellation.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        await _engine.Cancelled.Task.WaitAsync(LongTimeout);
        // The connection is still usable.
        Assert.Equal("0", (await Client.CallAsync(Analyze, Mean())).Status);
    }

    [Fact]
    public async Task Messages_over_the_in_flight_limit_are_rejected_with_a_retry_delay_until_memory_is_freed()
    {
        await using var server = await GrpcServer.StartAsync(
            _engine,
            new AnalysisSettings { InFlightBytesMax = 300_000 }
        );
        var body = new OpenContent(GrpcWire.Frame([], length: 200_000));
        var first = server.Client.CallAsync(GrpcWire.Request(Analyze, body));
        await Until.TrueAsync("the first message is being read", LongTimeout, () => server.BytesInFlight > 0);
        var rejected = await server.Client.CallAsync(Analyze, Mean(25_000));
        Assert.Equal(("8", true), (rejected.Status, rejected.IsTrailersOnly));
        Assert.Equal("1000", rejected.Response.Headers.GetValues("grpc-retry-pushback-ms").Single());
        var details = rejected.Response.Headers.GetValues("grpc-status-details-bin").Single();
        var status = Status.Parser.ParseFrom(
            Convert.FromBase64String(details.PadRight((details.Length + 3) & ~3, '='))
        );
        Assert.Equal((8, 1), (status.Code, status.Details.Single().Unpack<RetryInfo>().RetryDelay.Seconds));
        // Small messages are still accepted.
        Assert.Equal("0", (await server.Client.CallAsync(Analyze, Mean())).Status);
        body.End.SetResult();
        Assert.Equal("13", (await first).Status);
        Assert.Equal("0", (await server.Client.CallAsync(Analyze, Mean(25_000))).Status);
        Assert.Equal(
            "8",
            (
                await server.Client.CallAsync(
                    Analyze,
                    GrpcWire.Frame(GrpcWire.Gzip(new byte[400_000]), flag: 1),
                    ("grpc-encoding", "gzip")
                )
            ).Status
        );
        await Until.TrueAsync("no bytes are in flight", LongTimeout, () => server.BytesInFlight == 0);
    }

    [Fact]
    public async Task A_call_times_out_if_its_message_does_not_arrive()
    {
        await using var server = await GrpcServer.StartAsync(
            _engine,
            new AnalysisSettings { BodyTimeout = TimeSpan.FromMilliseconds(300) }
        );
        var body = new OpenContent(GrpcWire.Frame([], length: 100));
        var reply = await server.Client.CallAsync(GrpcWire.Request(Analyze, body));
        body.End.SetResult();
        Assert.Equal(("4", "The message did not arrive within 0.3 s."), (reply.Status, reply.Message));
    }

    [Fact]
    public async Task Open_streaming_calls_do_not_block_server_shutdown()
    {
        var server = await GrpcServer.StartAsync(_engine);
        using var watch = await server.Client.SendAsync(
            GrpcWire.Request("grpc.health.v1.Health/Watch", new ByteArrayContent(GrpcWire.Frame([]))),
            HttpCompletionOption.ResponseHeadersRead
        );
        var open = new[] { "v1", "v1alpha" }.ToDictionary(
            v => v,
            _ => new OpenContent(GrpcWire.Frame(new ServerReflectionRequest { ListServices = "*" }))
        );
        List<HttpResponseMessage> calls = [watch];
        foreach (var (version, body) in open)
            calls.Add(
                await server.Client.SendAsync(
                    GrpcWire.Request($"grpc.reflection.{version}.ServerReflection/ServerReflectionInfo", body),
                    HttpCompletionOption.ResponseHeadersRead
                )
            );
        var stopping = server.StopAsync();
        await Task.WhenAll(calls.Select(WaitForEndAsync)).WaitAsync(LongTimeout);
        // The calls have ended, but the client must still close the request bodies and the connection.
        foreach (var body in open.Values)
            body.End.SetResult();
        server.Client.Dispose();
        await stopping.WaitAsync(LongTimeout);
        await server.DisposeAsync();
    }

    /// <summary>Waits until the call ends, whether it succeeds or fails.</summary>
    static async Task WaitForEndAsync(HttpResponseMessage call)
    {
        try
        {
            await call.Content.CopyToAsync(Stream.Null);
        }
        catch (Exception e) when (e is HttpRequestException or IOException)
        {
            // The server aborted the call.
        }
    }
}
