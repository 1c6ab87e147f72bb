using System.Net;
using System.Text.Json.Nodes;
using Pipeline.Support;
using Pipeline.Support.Http;

namespace Pipeline.Pipeline.Tests.Security;

public sealed class CrossOriginTests
{
    static readonly (string, string)[] Engine =
    [
        ("Pipeline__Processors__Roles", "events-postgres,engine"),
        ("Pipeline__Analysis__Python", "off"),
    ];

    [Fact]
    public async Task Without_keys_both_hosts_accept_only_local_and_listed_names_on_any_port()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var names = ("Pipeline__Auth__HostNames", "pipeline.example, *.internal;port.example:8443,");
        var processors = await pipeline.StartProcessorsAsync([names, .. Engine]);
        var ingest = await pipeline.StartIngestAsync(names);
        string[] accepted =

            [
                "localhost",
                "LOCALHOST.",
                "a.localhost",
                "[::1]",
                "127.0.0.2",
                "ingest",
                "Pipeline.example",
                "pipeline.example.",
                "host.docker.internal",
                "port.example",
            ],
            rejected =

            [
                "other.test",
                "other.test.",
                "test.",
                "localhost.other.test",
                "127.0.0.1.other.test",
                "a.pipeline.example",
                "xn--0.test",
            ];

        foreach (var url in (Uri[])[ingest.Url, processors.Url])
        foreach (var port in (string[])["", $":{url.Port}", ":8088"])
        foreach (var header in (string[])["Host", "X-Forwarded-Host"])
        {
            var live = new Uri(url, "health/live");
            foreach (var name in accepted)
                Assert.Equal((name, 200), (name, (await SendAsync("GET", live, (header, name + port))).Status));
            foreach (var name in rejected)
            {
                var response = await SendAsync("GET", live, (header, name + port));
                response.AssertProblem(403, "unknown_host");
                Assert.Contains(name, response.Text);
            }
        }
        // A page of a rebound name can add this header to its requests.
        (await SendAsync("GET", ingest.Url, ("Host", "other.test"), ("X-Forwarded-Host", "localhost"))).AssertProblem(
            403,
            "unknown_host"
        );
        (
            await SendAsync("DELETE", new(processors.Url, "analysis/cache"), ("Origin", "http://other.test"))
        ).AssertProblem(403, "foreign_page");
    }

    [Fact]
    public async Task Calls_of_gRPC_endpoints_and_of_Ingest_reach_an_engine_under_any_name()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var processors = await pipeline.StartProcessorsAsync(Engine);
        var grpc = await processors.WaitForGrpcAddressAsync();
        const string Check = "grpc.health.v1.Health/Check";

        Assert.Equal((200, "0"), await CallAsync(new(grpc, Check), HttpVersion.Version20));
        Assert.Equal((200, "12"), await CallAsync(new(grpc, "analytics.AnalyticsEngine/Other"), HttpVersion.Version20));
        Assert.Equal((403, null), await CallAsync(new(grpc, "api/v1/analyze"), HttpVersion.Version20));
        Assert.Equal((403, null), await CallAsync(new(processors.Url, Check), HttpVersion.Version11));
        // Discovery by DNS connects to an address, and sends the name.
        using var request = new Hosting.Engines.Engine(
            processors.Url,
            "engines.example:8080",
            TimeProvider.System
        ).NewRequest(HttpMethod.Get, "analysis/algorithms");
        using var response = await PipelineUnderTest.Http.SendAsync(request);
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
    }

    [Fact]
    public async Task The_log_doctor_and_Status_name_what_was_rejected_and_no_check_fails()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var processors = await pipeline.StartProcessorsAsync(Engine);
        var ingest = await pipeline.StartIngestAsync(
            ("Pipeline__Ingest__Operations", "true"),
            ("Pipeline__Analysis__Engines__0", $"{processors.Url}")
        );
        Task<(int ExitCode, string Output, string Error)> DoctorAsync() =>
            PipelineCommand.RunAsync(["doctor", "--url", $"{ingest.Url}", "--processors-url", $"{processors.Url}"]);
        await Until.DoneAsync("doctor finds nothing", async () => (await DoctorAsync()).ExitCode, code => code == 0);

        var batch = new Uri(ingest.Url, "api/v1/events/batch");
        foreach (var origin in (string[])["https://label.example", "https://label.example", "null"])
            (await SendAsync("POST", batch, ("Origin", origin))).AssertProblem(403, "foreign_page");
        (await SendAsync("GET", processors.Url, ("Host", "engine.example:8081"))).AssertProblem(403, "unknown_host");

        var (exitCode, output, _) = await DoctorAsync();
        Assert.Equal(0, exitCode);
        Assert.Matches("ingest.*https://label.example\\s.*Pipeline:Ingest:AllowedOrigins", output);
        Assert.Matches("processors.*engine.example.*Pipeline:Auth:HostNames", output);
        Assert.DoesNotContain("AllowedOrigins", Assert.Single(output.Split('\n'), l => l.Contains("origin null")));
        await ingest.WaitForLogAsync("origin null", TimeSpan.FromSeconds(10));
        Assert.Single(ingest.Output.Split('\n'), line => line.Contains("https://label.example"));
        foreach (var host in (HostProcess[])[ingest, processors])
        {
            var health = JsonNode.Parse((await SendAsync("GET", new(host.Url, "health"))).Text)!;
            Assert.Equal(("healthy", false), ((string?)health["status"], (bool)health["open_to_all"]!));
        }
        var problems = await Until.DoneAsync(
            "Status has the processor's heartbeat",
            async () =>
                JsonNode.Parse((await SendAsync("GET", new(ingest.Url, "api/v1/ops/overview"))).Text)![
                    "problems"
                ]!.AsArray(),
            found => found.Count == 3
        );
        Assert.Equal(
            ["engine.example", "https://label.example", "null"],
            problems.Select(p => $"{p!["subject"]}").Order()
        );
        Assert.All(problems, problem => Assert.False((bool)problem!["is_critical"]!));
    }

    static async Task<(int Status, string? GrpcStatus)> CallAsync(Uri url, Version version)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, url)
        {
            Version = version,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Headers = { Host = "engines.example:50051" },
            Content = new ByteArrayContent(new byte[5]) { Headers = { ContentType = new("application/grpc") } },
        };
        using var response = await PipelineUnderTest.Http.SendAsync(request);
        var status = response.Headers.Concat(response.TrailingHeaders).FirstOrDefault(h => h.Key == "grpc-status");
        return ((int)response.StatusCode, status.Value?.Single());
    }

    static async Task<TestResponse> SendAsync(string method, Uri url, params (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), url);
        foreach (var (name, value) in headers)
            request.Headers.TryAddWithoutValidation(name, value);
        using var response = await PipelineUnderTest.Http.SendAsync(request);
        return await TestResponse.ReadAsync(response);
    }
}
