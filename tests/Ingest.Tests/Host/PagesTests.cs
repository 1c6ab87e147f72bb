using System.Text.Json;
using System.Text.RegularExpressions;
using Pipeline.Support.Http;

namespace Pipeline.Ingest.Tests.Host;

public sealed class PagesTests
{
    [Theory]
    [InlineData("/health/live")]
    [InlineData("/health/ready")]
    [InlineData("/health")]
    [InlineData("/api/v1/health/live")]
    [InlineData("/api/v1/health/ready")]
    [InlineData("/api/v1/health")]
    public async Task Health_responds_under_both_roots_with_and_without_a_trailing_slash(string path)
    {
        var host = await SharedHost.GetAsync();
        // Poll, because a single Kafka health check may time out.
        foreach (var variant in (string[])[path, path + "/"])
            await Until.TrueAsync(
                $"{variant} is healthy",
                TimeSpan.FromSeconds(20),
                async () => (await host.GetAsync(variant)).Status,
                status => status == 200
            );
    }

    [Fact]
    public async Task Health_names_each_dependency()
    {
        var host = await SharedHost.GetAsync();
        await Until.TrueAsync("both dependencies are healthy", TimeSpan.FromSeconds(20), async () =>
            (await host.GetAsync("/health")).Json.GetProperty("status").GetString() == "healthy"
        );
        var dependencies = (await host.GetAsync("/health")).Json.GetProperty("dependencies");
        foreach (var name in (string[])["kafka", "postgres"])
        {
            Assert.True(dependencies.GetProperty(name).GetProperty("healthy").GetBoolean());
            Assert.InRange(dependencies.GetProperty(name).GetProperty("latency_ms").GetDouble(), 0, 10_000);
            Assert.True(dependencies.GetProperty(name).TryGetProperty("last_error", out _));
        }
    }

    [Theory]
    [InlineData("/metrics")]
    [InlineData("/api/v1/metrics")]
    public async Task Metrics_are_in_valid_Prometheus_exposition_format(string path)
    {
        var response = await (await SharedHost.GetAsync()).GetAsync(path);
        Assert.Equal((200, "text/plain"), (response.Status, response.Type));
        var read = PrometheusMetrics.Read(response.Text);
        Assert.Contains("pipeline_ingest_in_flight_bytes", read.Types.Keys);
        Assert.All(read.Types.Keys.Where(n => n.StartsWith("pipeline_", StringComparison.Ordinal)), n =>
            Assert.NotEmpty(read.Help[n])
        );
    }

    [Fact]
    public async Task The_API_pages_load_nothing_from_other_hosts()
    {
        var host = await SharedHost.GetAsync();
        foreach (
            var (path, type) in ((string, string)[])
                [("/docs", "text/html"), ("/docs/", "text/html"), ("/docs.js", "text/javascript")]
        )
        {
            var page = await host.GetAsync(path);
            Assert.Equal((path, 200, type), (path, page.Status, page.Type));
            Assert.DoesNotMatch(@"(src|href)=""(https?:)?//", page.Text);
        }
        var root = (await host.GetAsync("/")).Json;
        Assert.Equal("pipeline", root.GetProperty("name").GetString());
        Assert.NotEmpty(root.GetProperty("version").GetString()!);
        foreach (var link in root.GetProperty("links").EnumerateObject())
            Assert.NotEqual((link.Name, 404), (link.Name, (await host.GetAsync(link.Value.GetString()!)).Status));
    }

    [Theory]
    [InlineData("/docs")]
    [InlineData("/docs/")]
    [InlineData("/redoc")]
    [InlineData("/redoc/")]
    public async Task The_api_page_loads_its_files_by_relative_links_under_a_content_security_policy(string path)
    {
        var host = await SharedHost.GetAsync();
        var cancellationToken = TestContext.Current.CancellationToken;
        using var page = await host.Http.GetAsync(new Uri(path, UriKind.Relative), cancellationToken);
        Assert.StartsWith("default-src 'self'", page.Headers.GetValues("Content-Security-Policy").Single());
        var html = await page.Content.ReadAsStringAsync(cancellationToken);
        var types = new List<string?>();
        foreach (Match link in Regex.Matches(html, @"(?:src|href)=""(\.[^""]+)"""))
        {
            var file = await host.GetAsync(
                new Uri(page.RequestMessage!.RequestUri!, link.Groups[1].Value).AbsolutePath
            );
            Assert.Equal(200, file.Status);
            types.Add(file.Type);
        }
        Assert.Equal(["text/css", "text/javascript", "text/javascript"], types);
    }

    [Theory]
    [InlineData("/docs/index.html", 404, "not_found")]
    [InlineData("/nothing", 404, "not_found")]
    [InlineData("/api/v1/nothing/", 404, "not_found")]
    [InlineData("/api/v1", 404, "not_found")]
    [InlineData("/openapi/v2.json", 404, "not_found")]
    [InlineData("/api/v1/events/batch", 405, "method_not_allowed")]
    public async Task Unknown_paths_and_methods_return_problem_details(string path, int status, string code) =>
        (await (await SharedHost.GetAsync()).GetAsync(path)).AssertProblem(status, code);

    [Fact]
    public async Task A_trailing_slash_reaches_the_same_route()
    {
        var host = await SharedHost.GetAsync();
        using var request = new HttpRequestMessage(HttpMethod.Post, "/api/v1/events/batch/")
        {
            Content = new StringContent(
                Helpers.Samples.Bodies.Batch(Helpers.Samples.Bodies.Performance),
                null,
                "application/json"
            ),
        };
        Assert.Equal(200, (await host.SendAsync(request)).Status);
        Assert.Equal(JsonValueKind.Object, (await host.GetAsync("/api/v1/events/stats/u/")).Json.ValueKind);
    }
}
