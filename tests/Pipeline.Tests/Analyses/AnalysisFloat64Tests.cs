using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Pipeline.Support;
using static Pipeline.Pipeline.Tests.Analyses.Float64Calls;

namespace Pipeline.Pipeline.Tests.Analyses;

/// <summary>
/// A raw float64 body gives the same response as the same numbers in JSON, both through Ingest and directly from an
/// engine.
/// </summary>
[Slow]
public sealed class AnalysisFloat64Tests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_million_float64_values_give_the_same_result_as_JSON_on_every_transport()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var socket = $"/tmp/pipeline-test-{Guid.NewGuid():N}.sock";
        var engine = await pipeline.StartProcessorsAsync(
            Engine,
            NoPython,
            ("Pipeline__Analysis__GrpcSocket", socket),
            ("Pipeline__Analysis__CacheBytesMax", "0")
        );
        var api = (await pipeline.StartIngestAsync(("Pipeline__Analysis__Engines__0", engine.Url.ToString()))).Url;
        var random = CurrentTest.NewRandom();
        var values = Enumerable.Range(0, 1_000_000).Select(_ => random.Next(-1_000_000, 1_000_000) / 1000.0).ToArray();
        var expected = (
            await JsonAsync(api, $$$"""{"algorithm":"summary","input":{"values":[{{{Join(values)}}}] } }""")
        )
            .GetProperty("result")
            .GetRawText();

        using var http2Client = new HttpClient();
        using var socketClient = ClientOf(socket);
        var body = Bytes(values);
        foreach (
            var (host, client, isChunked) in ((Uri, HttpClient?, bool)[])
                [
                    (api, null, false),
                    (api, null, true),
                    (engine.Url, null, false),
                    (engine.Url, null, true),
                    (await engine.WaitForGrpcAddressAsync(), http2Client, false),
                    (new Uri("http://localhost"), socketClient, false),
                ]
        )
        {
            var (status, response) = await PostAsync(host, "algorithm=summary&request_id=r1", body, client, isChunked);
            Assert.Equal(
                (200, "r1", expected),
                (status, response.GetProperty("request_id").GetString(), response.GetProperty("result").GetRawText())
            );
        }

        await AssertQueryIsReadAsync(api, values);
        await WaitUntilIdleAsync(engine);
        // Stop the engine gracefully, because a killed engine leaves its socket file behind.
        Assert.Equal(0, await engine.StopAsync(TimeSpan.FromSeconds(30)));
    }

    static HttpClient ClientOf(string socket) =>
        new(
            new SocketsHttpHandler
            {
                ConnectCallback = async (_, cancellationToken) =>
                {
                    var client = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                    await client.ConnectAsync(new UnixDomainSocketEndPoint(socket), cancellationToken);
                    return new NetworkStream(client, ownsSocket: true);
                },
            }
        );

    static async Task AssertQueryIsReadAsync(Uri api, double[] values)
    {
        // Covers two consecutive columns and the remaining query parameters.
        var (left, right) = (values[..5000], values[5000..10_000]);
        var r = (
            await JsonAsync(
                api,
                $$$"""{"algorithm":"correlation","input":{"columns":{"a":[{{{Join(left)}}}],"b":[{{{Join(right)}}}]} } }"""
            )
        )
            .GetProperty("result")
            .GetRawText();
        foreach (var columns in (string[])["a,b", "2"])
            Assert.Equal(
                r,
                (await PostAsync(api, $"algorithm=correlation&columns={columns}", Bytes([.. left, .. right])))
                    .Body.GetProperty("result")
                    .GetRawText()
            );
        var (_, std) = await PostAsync(
            api,
            "algorithm=std&parameters=%7B%22ddof%22%3A0%7D&options=%7B%22include_metadata%22%3Atrue%7D",
            Bytes(1, 3)
        );
        Assert.Equal(
            (1, 2),
            (
                std.GetProperty("result").GetProperty("value").GetDouble(),
                std.GetProperty("metadata").GetProperty("n").GetInt32()
            )
        );
    }

    [Fact]
    public async Task The_documented_curl_command_works_and_only_the_identity_encoding_is_accepted()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var engine = await pipeline.StartProcessorsAsync(Engine, NoPython);
        var api = (await pipeline.StartIngestAsync(("Pipeline__Analysis__Engines__0", engine.Url.ToString()))).Url;
        var command = Assert.Single(File.ReadLines(Path.Combine(Repository.Root, "docs/analyze/grpc.md")), l =>
            l.Contains("curl -s --data-binary @-", StringComparison.Ordinal)
        );
        var (exit, response) = await Bash.RunAsync(
            $"INGEST_URL={api.ToString().TrimEnd('/')}; {command}",
            TimeSpan.FromSeconds(30)
        );
        Assert.True(exit == 0 && response.Contains("\"count\":1000000", StringComparison.Ordinal), response);
        foreach (
            var (host, encoding, status) in ((Uri, string, int)[])
                [
                    (api, "identity", 200),
                    (api, "Identity", 200),
                    (api, "gzip", 415),
                    (api, "identity, gzip", 415),
                    (engine.Url, "Identity", 200),
                    (engine.Url, "gzip", 400),
                ]
        )
        {
            using var content = new ByteArrayContent(Bytes(1, 2))
            {
                Headers = { ContentType = new("application/x-float64") },
            };
            content.Headers.TryAddWithoutValidation("Content-Encoding", encoding);
            using var encodedResponse = await PipelineUnderTest.Http.PostAsync(
                new Uri(host, $"{Analyze}?algorithm=sum"),
                content,
                Cancellation
            );
            Assert.Equal((encoding, status), (encoding, (int)encodedResponse.StatusCode));
        }
    }

    [Fact]
    public async Task Python_algorithms_give_the_same_result_for_float64_and_JSON()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var engine = await pipeline.StartProcessorsAsync(Engine);
        var python = await Until.TrueAsync(
            "Python has started",
            TimeSpan.FromSeconds(60),
            async () => (await AnalysisAsync(engine)).GetProperty("python"),
            p => p.GetProperty("status").GetString() != "starting"
        );
        Assert.SkipWhen(python.GetProperty("status").GetString() == "unavailable", python.ToString());
        // The input is too large for a frame, so it is passed through shared memory.
        var random = CurrentTest.NewRandom();
        var values = Enumerable
            .Range(0, 20_000)
            .Select(i => (i < 10_000 ? 0 : 100) + random.Next(10))
            .Select(v => (double)v)
            .ToArray();
        var (status, response) = await Until.TrueAsync(
            "kmeans is found",
            TimeSpan.FromSeconds(60),
            () => PostAsync(engine.Url, "algorithm=kmeans&parameters=%7B%22k%22%3A2%7D", Bytes(values)),
            a => a.Status != 404
        );
        Assert.Equal(200, status);
        var expected = await JsonAsync(
            engine.Url,
            $$$"""{"algorithm":"kmeans","parameters":{"k":2},"input":{"values":[{{{Join(values)}}}] } }"""
        );
        Assert.Equal(expected.GetProperty("result").GetRawText(), response.GetProperty("result").GetRawText());
    }

    static readonly (string Query, int Bytes, int Status, string Code)[] InvalidRequests =
    [
        ("algorithm=mean", 12, 400, "invalid_request"),
        ("algorithm=correlation&columns=a,b", 24, 400, "invalid_request"),
        ("algorithm=correlation&columns=a,a", 16, 400, "invalid_request"),
        ("algorithm=mean&columns=0", 16, 400, "invalid_request"),
        ("algorithm=mean&colour=red", 16, 400, "invalid_request"),
        ("algorithm=mean&algorithm=sum", 16, 400, "invalid_request"),
        ("", 16, 400, "invalid_request"),
        ("algorithm=mean&parameters=%7B", 16, 400, "malformed_request"),
        ("algorithm=mean&parameters=%5B%5D", 16, 400, "invalid_request"),
        ("algorithm=mean&options=%7B%22timeout_ms%22%3A0%7D", 16, 400, "invalid_request"),
        ("algorithm=meann", 16, 404, "unknown_algorithm"),
        ("algorithm=mean", 0, 422, "too_few_values"),
    ];

    [Fact]
    public async Task Non_finite_values_follow_the_nan_parameter_and_invalid_requests_are_rejected()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var engine = await pipeline.StartProcessorsAsync(Engine, NoPython);
        var api = (await pipeline.StartIngestAsync(("Pipeline__Analysis__Engines__0", engine.Url.ToString()))).Url;
        foreach (var host in (Uri[])[api, engine.Url])
        {
            await AssertPoliciesAsync(host);
            foreach (var (query, bytes, status, code) in InvalidRequests)
            {
                var (actualStatus, body) = await PostAsync(host, query, new byte[bytes]);
                Assert.Equal((query, status, code), (query, actualStatus, Code(body)));
            }
        }
        foreach (var host in (Uri[])[api, engine.Url])
        {
            using var tooLong = await RawHttp.BeginAsync(
                host,
                $"{Analyze}?algorithm=max",
                $"{Float64}Content-Length: {(64 << 20) + 8}",
                default
            );
            Assert.StartsWith("HTTP/1.1 413", await tooLong.ReadAsync("\r\n\r\n"), StringComparison.Ordinal);
        }
        Assert.Equal(200, (await PostAsync(api, "algorithm=max", new byte[64 << 20])).Status);
        await WaitUntilIdleAsync(engine);
    }

    /// <summary>The algorithm's <c>nan</c> parameter determines how NaN and infinity are handled.</summary>
    static async Task AssertPoliciesAsync(Uri host)
    {
        Assert.Equal("invalid_input", Code((await PostAsync(host, "algorithm=mean", Bytes(1, double.NaN, 4))).Body));
        Assert.Equal(
            2.5,
            (await PostAsync(host, "algorithm=mean&parameters=%7B%22nan%22%3A%22omit%22%7D", Bytes(1, double.NaN, 4)))
                .Body.GetProperty("result")
                .GetProperty("value")
                .GetDouble()
        );
        Assert.Equal(
            JsonValueKind.Null,
            (await PostAsync(host, "algorithm=mean&parameters=%7B%22nan%22%3A%22propagate%22%7D", Bytes(1, double.NaN)))
                .Body.GetProperty("result")
                .GetProperty("value")
                .ValueKind
        );
        Assert.Equal(
            "invalid_input",
            Code((await PostAsync(host, "algorithm=max", Bytes(1, double.PositiveInfinity))).Body)
        );
        Assert.Equal(
            JsonValueKind.Null,
            (
                await PostAsync(
                    host,
                    "algorithm=max&parameters=%7B%22nan%22%3A%22propagate%22%7D",
                    Bytes(1, double.PositiveInfinity)
                )
            )
                .Body.GetProperty("result")
                .GetProperty("value")
                .ValueKind
        );
    }
}
