using System.Diagnostics;
using Pipeline.Support.Http;
using static Pipeline.Helpers.Samples.Bodies;

namespace Pipeline.Ingest.Tests.Host;

public sealed class CorsTests
{
    [Fact]
    public async Task A_preflight_from_an_allowed_origin_succeeds_and_can_be_cached()
    {
        var response = await PreflightAsync("http://tool.example");
        Assert.Equal((204, "http://tool.example"), (response.Status, response.Header("Access-Control-Allow-Origin")));
        Assert.Contains("POST", response.Header("Access-Control-Allow-Methods"), StringComparison.Ordinal);
        Assert.Contains(
            "content-type",
            response.Header("Access-Control-Allow-Headers"),
            StringComparison.OrdinalIgnoreCase
        );
        Assert.Equal("7200", response.Header("Access-Control-Max-Age"));
        // A beacon always uses credentials mode, so the browser doesn't send it without this header.
        Assert.Equal("true", response.Header("Access-Control-Allow-Credentials"));
    }

    [Theory]
    [InlineData("https://label.example/", null, "true")]
    [InlineData("https://label.example", "false", null)]
    public async Task Credentials_are_allowed_for_a_listed_origin_unless_they_are_disabled(
        string origin,
        string? allow,
        string? expected
    )
    {
        var settings = new Dictionary<string, string> { ["Pipeline__Ingest__AllowedOrigins__0"] = origin };
        if (allow is not null)
            settings["Pipeline__Ingest__AllowCredentials"] = allow;
        await using var host = await IngestUnderTest.StartAsync(settings);
        using var request = new HttpRequestMessage(HttpMethod.Get, "/");
        request.Headers.Add("Origin", "https://label.example");
        var response = await host.SendAsync(request);
        Assert.Equal("https://label.example", response.Header("Access-Control-Allow-Origin"));
        Assert.Equal(expected, response.Header("Access-Control-Allow-Credentials"));
    }

    /// <summary>Runs the command in docs/send/http.md and expects the response that the page shows.</summary>
    [Fact]
    public async Task The_documented_preflight_gets_the_documented_response()
    {
        await using var host = await IngestUnderTest.StartAsync(
            new() { ["Pipeline__Ingest__AllowedOrigins__0"] = "https://label.example" }
        );
        var page = await File.ReadAllLinesAsync(Path.Combine(Repository.Root, "docs/send/http.md"));
        var command = Assert.Single(page, l => l.StartsWith("curl -si -X OPTIONS ", StringComparison.Ordinal));
        var shown = page.SkipWhile(l => l != "```text").Skip(1).TakeWhile(l => l != "```").ToList();
        Assert.NotEmpty(shown);
        var start = new ProcessStartInfo("bash", ["-c", command]) { RedirectStandardOutput = true };
        start.Environment["INGEST_URL"] = host.Http.BaseAddress!.ToString().TrimEnd('/');
        using var process = TestCosts.StartProcess(start);
        var response = (await process.StandardOutput.ReadToEndAsync()).Split('\n', StringSplitOptions.TrimEntries);
        Assert.All(shown, line => Assert.Contains(line, response));
    }

    [Fact]
    public async Task An_unlisted_origin_gets_no_allow_origin_header()
    {
        Assert.Null((await PreflightAsync("http://other.example")).Header("Access-Control-Allow-Origin"));
        Assert.Null(
            (await PostAsync("http://other.example", Batch(Performance))).Header("Access-Control-Allow-Origin")
        );
    }

    [Theory]
    [InlineData("{", 400)]
    [InlineData("{\"batch_id\":\"b\",\"events\":[{}]}", 422)]
    public async Task Scripts_can_read_error_responses_and_the_Retry_After_header(string body, int status)
    {
        var response = await PostAsync("http://tool.example", body);
        Assert.Equal(
            (status, "http://tool.example"),
            (response.Status, response.Header("Access-Control-Allow-Origin"))
        );
        Assert.Contains(
            "Retry-After",
            response.Header("Access-Control-Expose-Headers"),
            StringComparison.OrdinalIgnoreCase
        );
    }

    [Fact]
    public async Task Scripts_can_read_the_404_of_an_unknown_route()
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "/api/v1/nothing");
        request.Headers.Add("Origin", "http://tool.example");
        var response = await (await SharedHost.GetAsync()).SendAsync(request);
        response.AssertProblem(404, "not_found");
        Assert.Equal("http://tool.example", response.Header("Access-Control-Allow-Origin"));
    }

    [Fact]
    public async Task A_wildcard_allows_every_origin_without_credentials()
    {
        await using var host = await IngestUnderTest.StartAsync(
            new() { ["Pipeline__Ingest__AllowedOrigins__0"] = "*" }
        );
        using var request = new HttpRequestMessage(HttpMethod.Get, "/");
        request.Headers.Add("Origin", "http://any.example");
        var response = await host.SendAsync(request);
        Assert.Equal(
            ("*", null),
            (response.Header("Access-Control-Allow-Origin"), response.Header("Access-Control-Allow-Credentials"))
        );
    }

    static async Task<TestResponse> PreflightAsync(string origin)
    {
        using var request = new HttpRequestMessage(HttpMethod.Options, "/api/v1/events/batch");
        request.Headers.Add("Origin", origin);
        request.Headers.Add("Access-Control-Request-Method", "POST");
        request.Headers.Add("Access-Control-Request-Headers", "content-type,content-encoding");
        return await (await SharedHost.GetAsync()).SendAsync(request);
    }

    static async Task<TestResponse> PostAsync(string origin, string body)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "/api/v1/events/batch")
        {
            Content = new StringContent(body, null, "application/json"),
        };
        request.Headers.Add("Origin", origin);
        return await (await SharedHost.GetAsync()).SendAsync(request);
    }
}
