using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Routing;
using Pipeline.Support.Http;
using static Pipeline.Helpers.Samples.Bodies;

namespace Pipeline.Ingest.Tests.Access;

public sealed class CrossOriginTests
{
    const string Other = "Origin: http://other.example",
        Proxied = "X-Forwarded-For: 127.0.0.1",
        AllowOrigin = "Access-Control-Allow-Origin",
        BatchPath = "/api/v1/events/batch",
        TablePath = "/api/v1/sources/table?dry_run=true",
        Table = "user,project,date,hours\nada,streets,2026-01-05,2\n";

    [Theory]
    [InlineData(Other)]
    [InlineData("Origin: null")]
    [InlineData("Origin: http://localhost:3000")]
    public async Task Without_keys_every_change_and_its_preflight_are_rejected_except_a_batch_from_loopback(
        string origin
    )
    {
        var (guarded, open) = (await GuardedIngest.GetAsync(), await SharedHost.GetAsync());
        var changes = (
            from endpoint in guarded.Endpoints
            from method in endpoint.Metadata.GetMetadata<HttpMethodMetadata>()?.HttpMethods ?? []
            let path = Regex.Replace(endpoint.RoutePattern.RawText!, @"\{[^}]*\}", "1")
            where method is not ("GET" or "HEAD") && !(path == BatchPath && origin.Contains("localhost"))
            select (method, path)
        ).ToList();

        Assert.Contains(("POST", "/api/v1/sources/table"), changes);
        Assert.Contains(("POST", "/api/v1/task/1/resubmit"), changes);
        foreach (var (method, path) in changes)
        {
            TestResponse[] responses =
            [
                await SendAsync(open.Http, method, path, null, origin),
                await SendAsync(open.Http, method, path, new("{}", null, "application/json"), origin, "X-API-Key: a"),
                await SendAsync(open.Http, "OPTIONS", path, null, origin, $"Access-Control-Request-Method: {method}"),
            ];
            Assert.All(responses, response => response.AssertProblem(403, "foreign_page"));
            Assert.All(responses, response => Assert.Null(response.Header(AllowOrigin)));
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
    [InlineData("Origin: http://localhost:3000")]
    public async Task With_a_key_a_beacon_from_any_origin_and_to_any_name_is_accepted(string origin)
    {
        var ingest = await GuardedIngest.GetAsync();
        var path = $"{BatchPath}?api_key={await ingest.KeyAsync("producer")}";
        var response = await SendAsync(ingest.Http, "POST", path, new(Batch(Performance)), origin, "Host: any.example");
        Assert.Equal((200, null), (response.Status, response.Header(AllowOrigin)));
    }

    [Theory]
    [InlineData("http://localhost:3000")]
    [InlineData("https://tool.localhost")]
    [InlineData("http://127.0.0.2:8000")]
    [InlineData("http://[::1]:8000")]
    public async Task A_loopback_page_can_read_the_response_of_a_batch_and_nothing_else(string origin)
    {
        var (http, header) = ((await SharedHost.GetAsync()).Http, $"Origin: {origin}");
        var preflight = await SendAsync(
            http,
            "OPTIONS",
            BatchPath,
            null,
            header,
            "Access-Control-Request-Method: POST",
            "Access-Control-Request-Headers: content-type"
        );
        var batch = await SendAsync(http, "POST", BatchPath, new(Batch(Performance)), header);
        var read = await SendAsync(http, "GET", "/api/v1/me", null, header);

        Assert.Equal((204, origin), (preflight.Status, preflight.Header(AllowOrigin)));
        Assert.Equal("content-type", preflight.Header("Access-Control-Allow-Headers"));
        Assert.Equal((200, origin), (batch.Status, batch.Header(AllowOrigin)));
        Assert.All([preflight, batch], r => Assert.Equal("true", r.Header("Access-Control-Allow-Credentials")));
        Assert.Equal((200, null), (read.Status, read.Header(AllowOrigin)));
    }

    [Theory]
    [InlineData(200)]
    [InlineData(200, "Origin: http://tool.example")]
    [InlineData(200, "Origin: http://localhost:8080", "Host: LocalHost:8080")]
    [InlineData(200, "Origin: https://localhost", "X-Forwarded-Host: localhost, inner-proxy")]
    [InlineData(200, Other, "Sec-Fetch-Site: same-origin")]
    [InlineData(200, "Origin: null", "Sec-Fetch-Site: same-origin")]
    [InlineData(403, "Origin: null", "Sec-Fetch-Site: cross-site")]
    [InlineData(403, Other, "Host: other.example")]
    [InlineData(403, Other, "X-Forwarded-Host: other.example")]
    [InlineData(403, Other, "Sec-Fetch-Site: same-site")]
    [InlineData(403, "Origin: http://localhost.other.example")]
    [InlineData(403, "Origin: http://127.0.0.1.other.example")]
    [InlineData(403, "Origin: file://")]
    public async Task Without_keys_only_scripts_own_pages_and_listed_pages_can_add_work(
        int status,
        params string[] headers
    )
    {
        var http = (await SharedHost.GetAsync()).Http;
        var batch = await SendAsync(http, "POST", BatchPath, new(Batch(Performance)), headers);
        var import = await SendAsync(http, "POST", TablePath, new(Table), headers);
        Assert.Equal((status, status), (batch.Status, import.Status));
    }

    [Theory]
    [InlineData(200, "text/csv", Proxied)]
    [InlineData(200, "text/csv", "Sec-Fetch-Site: cross-site")]
    [InlineData(200, "text/plain", "X-Tenant: default")]
    [InlineData(200, "text/plain", "Host: other.example")]
    [InlineData(200, "text/plain", "X-Forwarded-Host: other.example")]
    [InlineData(403, "text/plain", "Authorization: Basic YTpi")]
    [InlineData(403, "multipart/form-data")]
    [InlineData(403, "application/x-www-form-urlencoded")]
    [InlineData(403, "Text/Plain", Proxied)]
    [InlineData(403, "text/plain", "Host: other.example:8080", "Sec-Fetch-Site: same-site")]
    public async Task With_keys_own_pages_and_pages_behind_a_gateway_can_import(
        int status,
        string type,
        params string[] headers
    )
    {
        var ingest = await GuardedIngest.GetAsync();
        var path = $"{TablePath}&api_key={await ingest.KeyAsync("producer", "default")}";
        var response = await SendAsync(ingest.Http, "POST", path, new(Table, null, type), [Other, .. headers]);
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
