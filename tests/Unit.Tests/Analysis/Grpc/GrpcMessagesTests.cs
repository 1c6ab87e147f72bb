using System.Net;
using System.Net.Http.Headers;
using Google.Protobuf;
using Google.Rpc;
using Grpc.Reflection.V1Alpha;
using Pipeline.Analysis;
using Pipeline.Helpers.Algorithms;
using Pipeline.Processors.Analysis.Grpc.Messages;

namespace Pipeline.Unit.Tests.Analysis.Grpc;

/// <summary>What a call may send, and what becomes of it when something is wrong, by requests made by hand.</summary>
public sealed class GrpcMessagesTests : IAsyncLifetime
{
    const string Analyze = "analytics.AnalyticsEngine/Analyze",
        Batch = "analytics.AnalyticsEngine/BatchAnalyze";

    static readonly TimeSpan Plenty = TimeSpan.FromSeconds(60);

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
    public async Task A_message_goes_in_and_out_by_tcp_and_by_a_unix_socket()
    {
        foreach (var client in new[] { Client, _server.SocketClient })
        {
            var answer = await client.CallAsync(Analyze, Mean(name: "a"));
            Assert.Equal(
                (HttpStatusCode.OK, "0", "", false),
                (answer.Http, answer.Status, answer.Message, answer.IsTrailersOnly)
            );
            Assert.Equal("application/grpc", answer.Response.Content.Headers.ContentType?.MediaType);
            Assert.Equal("a", answer.Read(AnalyzeResponse.Parser).RequestId);
        }
    }

    [Fact]
    public async Task A_large_message_in_small_pieces_comes_whole()
    {
        var answer = await Client.CallAsync(Analyze, Mean(1_000_000));
        Assert.Equal(
            1_000_000,
            Assert.IsType<Pipeline.Contracts.Analysis.ValuesInput>(_engine.Last!.Input).Values.Length
        );
        Assert.Equal("0", answer.Status);
        var pieces = new OpenContent(GrpcWire.Frame([], length: 3)[..4]);
        var call = Client.CallAsync(GrpcWire.Request(Analyze, pieces));
        pieces.End.SetResult();
        Assert.Equal("13", (await call).Status);
    }

    [Theory]
    [InlineData("application/json")]
    [InlineData("application/grpc-web")]
    public async Task Another_content_type_is_415(string type)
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
    public async Task Http_1_is_told_to_upgrade()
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
    public async Task A_method_that_is_not_there_is_unimplemented(string path)
    {
        var answer = await Client.CallAsync(path, new AnalyzeRequest());
        Assert.Equal((HttpStatusCode.OK, "12", true), (answer.Http, answer.Status, answer.IsTrailersOnly));
        Assert.Equal("application/grpc", answer.Response.Content.Headers.ContentType?.MediaType);
        var other = new ByteArrayContent([])
        {
            Headers = { ContentType = new MediaTypeHeaderValue("application/json") },
        };
        Assert.Equal(HttpStatusCode.NotFound, (await Client.CallAsync(GrpcWire.Request(path, other))).Http);
    }

    [Fact]
    public async Task A_fault_that_nobody_foresaw_is_internal_and_tells_nothing()
    {
        var answer = await Client.CallAsync(Analyze, new AnalyzeRequest { Algorithm = "throws" });
        Assert.Equal(("13", true), (answer.Status, answer.IsTrailersOnly));
        Assert.DoesNotContain("secret", answer.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("")]
    [InlineData("00000000000000000000")]
    [InlineData("0000000001")]
    [InlineData("000000")]
    [InlineData("0200000000")]
    [InlineData("0100000000")]
    [InlineData("000000000108")]
    public async Task A_body_that_is_not_one_message_is_internal(string hex)
    {
        var answer = await Client.CallAsync(Analyze, Convert.FromHexString(hex));
        Assert.Equal(("13", true), (answer.Status, answer.IsTrailersOnly));
    }

    [Fact]
    public async Task A_message_over_the_limit_is_refused_by_its_prefix()
    {
        // Nothing of it comes, and the request goes on: the answer can only be by what it claims.
        var body = new OpenContent(GrpcWire.Frame([], length: GrpcServer.MessageBytesMax + 1));
        var answer = await Client.CallAsync(GrpcWire.Request(Analyze, body));
        body.End.SetResult();
        Assert.Equal(
            ("8", $"The message is larger than the limit of {GrpcServer.MessageBytesMax} bytes."),
            (answer.Status, answer.Message)
        );
        Assert.Equal("8", (await Client.CallAsync(Analyze, GrpcWire.Frame([], length: -1))).Status);
    }

    [Fact]
    public async Task A_small_message_that_unpacks_to_more_than_the_limit_is_refused()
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
    public async Task A_compressed_message_is_answered_by_a_compressed_one_where_the_client_takes_it()
    {
        var packed = GrpcWire.Frame(GrpcWire.Gzip(Mean(10_000).ToByteArray()), flag: 1);
        var answer = await Client.CallAsync(
            Analyze,
            packed,
            ("grpc-encoding", "gzip"),
            ("grpc-accept-encoding", "identity, gzip")
        );
        Assert.Equal((true, true), (answer.WasCompressed, answer.Read(AnalyzeResponse.Parser).Success));
        var plain = await Client.CallAsync(Analyze, packed, ("grpc-encoding", "gzip"));
        Assert.Equal((false, true), (plain.WasCompressed, plain.Read(AnalyzeResponse.Parser).Success));
        var asked = await Client.CallAsync(Analyze, Mean(10_000), ("grpc-accept-encoding", "identity, gzip"));
        Assert.Equal((false, true), (asked.WasCompressed, asked.Read(AnalyzeResponse.Parser).Success));
    }

    [Fact]
    public async Task An_unknown_compression_is_unimplemented_and_told_which_are_known()
    {
        var answer = await Client.CallAsync(Analyze, GrpcWire.Frame([], flag: 1), ("grpc-encoding", "snappy"));
        Assert.Equal(("12", true), (answer.Status, answer.IsTrailersOnly));
        Assert.Contains(
            "gzip",
            answer.Response.Headers.GetValues("grpc-accept-encoding").Single(),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_deadline_holds_for_a_handler_that_knows_of_none()
    {
        var answer = await Client.CallAsync(
            Analyze,
            new AnalyzeRequest { Algorithm = "stubborn" },
            ("grpc-timeout", "200m")
        );
        Assert.Equal(("4", true), (answer.Status, answer.IsTrailersOnly));
    }

    [Fact]
    public async Task A_deadline_holds_for_a_request_that_does_not_end()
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
    public async Task A_deadline_holds_for_a_client_that_does_not_read()
    {
        // More than any client has room for.
        var flood = new BatchRequest { Requests = { Enumerable.Range(0, 200).Select(_ => Mean(10_000)) } };
        using var response = await Client.SendAsync(
            GrpcWire.Request(Batch, new ByteArrayContent(GrpcWire.Frame(flood)), ("grpc-timeout", "10S")),
            HttpCompletionOption.ResponseHeadersRead
        );
        await Until.TrueAsync("nothing is held", Plenty, () => _server.BytesInFlight == 0);
        await Assert.ThrowsAnyAsync<Exception>(() => response.Content.ReadAsByteArrayAsync());
    }

    [Fact]
    public async Task A_client_that_goes_ends_the_handler()
    {
        using var stop = new CancellationTokenSource();
        var call = Client.SendAsync(
            GrpcWire.Request(Analyze, new ByteArrayContent(GrpcWire.Frame(new AnalyzeRequest { Algorithm = "wait" }))),
            stop.Token
        );
        await _engine.Waiting.Task.WaitAsync(Plenty);
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => call);
        await _engine.Cancelled.Task.WaitAsync(Plenty);
        // The connection lives on.
        Assert.Equal("0", (await Client.CallAsync(Analyze, Mean())).Status);
    }

    [Fact]
    public async Task Messages_beyond_what_may_be_held_are_refused_with_the_time_to_wait_and_room_comes_back()
    {
        await using var server = await GrpcServer.StartAsync(
            _engine,
            new AnalysisSettings { InFlightBytesMax = 300_000 }
        );
        var body = new OpenContent(GrpcWire.Frame([], length: 200_000));
        var first = server.Client.CallAsync(GrpcWire.Request(Analyze, body));
        await Until.TrueAsync("the first is being read", Plenty, () => server.BytesInFlight > 0);
        var refused = await server.Client.CallAsync(Analyze, Mean(25_000));
        Assert.Equal(("8", true), (refused.Status, refused.IsTrailersOnly));
        Assert.Equal("1000", refused.Response.Headers.GetValues("grpc-retry-pushback-ms").Single());
        var details = refused.Response.Headers.GetValues("grpc-status-details-bin").Single();
        var status = Status.Parser.ParseFrom(
            Convert.FromBase64String(details.PadRight((details.Length + 3) & ~3, '='))
        );
        Assert.Equal((8, 1), (status.Code, status.Details.Single().Unpack<RetryInfo>().RetryDelay.Seconds));
        // Small ones are answered all the same.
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
        await Until.TrueAsync("nothing is held", Plenty, () => server.BytesInFlight == 0);
    }

    [Fact]
    public async Task A_message_that_does_not_come_ends_its_call()
    {
        await using var server = await GrpcServer.StartAsync(
            _engine,
            new AnalysisSettings { BodyTimeout = TimeSpan.FromMilliseconds(300) }
        );
        var body = new OpenContent(GrpcWire.Frame([], length: 100));
        var answer = await server.Client.CallAsync(GrpcWire.Request(Analyze, body));
        body.End.SetResult();
        Assert.Equal(("4", "The message did not arrive within 0.3 s."), (answer.Status, answer.Message));
    }

    [Fact]
    public async Task Calls_without_end_do_not_hold_up_a_server_that_stops()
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
        await Task.WhenAll(calls.Select(EndedAsync)).WaitAsync(Plenty);
        // The calls have ended, and their bodies have not: these, and the connection, are the client's to close.
        foreach (var body in open.Values)
            body.End.SetResult();
        server.Client.Dispose();
        await stopping.WaitAsync(Plenty);
        await server.DisposeAsync();
    }

    /// <summary>However it ends.</summary>
    static async Task EndedAsync(HttpResponseMessage call)
    {
        try
        {
            await call.Content.CopyToAsync(Stream.Null);
        }
        catch (Exception e) when (e is HttpRequestException or IOException)
        {
            // The server ended it.
        }
    }
}
