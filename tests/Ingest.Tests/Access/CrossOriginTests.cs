using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Routing;
using Pipeline.Support.Http;
using static Pipeline.Helpers.Samples.Bodies;

namespace Pipeline.Ingest.Tests.Access;

public sealed class CrossOriginTests
{
    const string Other = "Origin: http://other.example",
        Proxied = "X-Forwarded-For: 127.0.0.1";

    [Fact]
    public async Task Every_change_except_a_batch_is_rejected_or_fails_its_preflight()
    {
        var (guarded, open) = (await GuardedIngest.GetAsync(), await SharedHost.GetAsync());
        var changes = (
            from endpoint in guarded.Endpoints
            from method in endpoint.Metadata.GetMetadata<HttpMethodMetadata>()?.HttpMethods ?? []
            let path = Regex.Replace(endpoint.RoutePattern.RawText!, @"\{[^}]*\}", "1")
            where method is not ("GET" or "HEAD") && path != "/api/v1/events/batch"
            select (method, path)
        ).ToList();

        Assert.Contains(("POST", "/api/v1/sources/table"), changes);
        Assert.Contains(("POST", "/api/v1/task/1/resubmit"), changes);
        foreach (var (method, path) in changes)
        {
            if (method == "POST")
                (await SendAsync(open.Http, method, path, null, Other)).AssertProblem(403, "foreign_page");
            using var preflight = new HttpRequestMessage(HttpMethod.Options, path)
            {
                Headers = { { "Origin", "http://other.example" }, { "Access-Control-Request-Method", method } },
            };
            using var response = await open.Http.SendAsync(preflight);
            Assert.False(response.Headers.Contains("Access-Control-Allow-Origin"), path);
        }
    }

    [Fact]
    public async Task A_page_behind_a_gateway_can_use_its_key_except_for_operations()
    {
        var ingest = await GuardedIngest.GetAsync();
        var key = $"X-API-Key: {await ingest.KeyAsync("admin")}";
        Task<TestResponse> PostAsync(string path) =>
            SendAsync(ingest.Http, "POST", $"/api/v1/{path}", null, Other, key);

        Assert.Equal(404, (await PostAsync($"task/{Guid.NewGuid()}/resubmit")).Status);
        (await PostAsync("ops/switches")).AssertProblem(403, "foreign_page");
        (await PostAsync("connectors/a/sync")).AssertProblem(403, "foreign_page");
    }

    [Theory]
    [InlineData(Other)]
    [InlineData("Origin: null")]
    public async Task A_beacon_from_any_origin_is_accepted(string origin)
    {
        var http = (await SharedHost.GetAsync()).Http;
        var response = await SendAsync(http, "POST", "/api/v1/events/batch", new(Batch(Performance)), origin);
        Assert.Equal(200, response.Status);
    }

    [Theory]
    [InlineData(200, "text/plain")]
    [InlineData(200, "text/plain", "Origin: http://tool.example")]
    [InlineData(200, "text/plain", Other, "Host: other.example")]
    [InlineData(200, "text/plain", Other, "X-Forwarded-Host: other.example")]
    [InlineData(200, "text/plain", Other, "Sec-Fetch-Site: same-origin")]
    [InlineData(200, "text/csv", Other, Proxied)]
    [InlineData(200, "text/csv", Other, "Sec-Fetch-Site: cross-site")]
    [InlineData(200, "text/plain", Other, "X-API-Key: a")]
    [InlineData(200, "text/plain", Other, "Authorization: Bearer a")]
    [InlineData(403, "text/plain", Other, "Authorization: Basic YTpi")]
    [InlineData(403, "multipart/form-data", Other)]
    [InlineData(403, "application/x-www-form-urlencoded", Other)]
    [InlineData(403, "Text/Plain", Other, Proxied)]
    [InlineData(403, "text/plain", Other, "Host: other.example:8080", "Sec-Fetch-Site: same-site")]
    [InlineData(403, "text/plain", "Origin: null")]
    public async Task Scripts_allowed_pages_and_pages_behind_a_gateway_can_import(
        int status,
        string type,
        params string[] headers
    )
    {
        var http = (await SharedHost.GetAsync()).Http;
        var table = new StringContent("user,project,date,hours\nada,streets,2026-01-05,2\n", null, type);
        var response = await SendAsync(http, "POST", "/api/v1/sources/table?dry_run=true", table, headers);
        Assert.True(response.Status == status, response.Text);
    }

    static async Task<TestResponse> SendAsync(
        HttpClient http,
        string method,
        string path,
        StringContent? body,
        params string[] headers
    )
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path) { Content = body };
        foreach (var header in headers.Select(h => h.Split(": ")))
            request.Headers.Add(header[0], header[1]);
        using var response = await http.SendAsync(request);
        return await TestResponse.ReadAsync(response);
    }
}
