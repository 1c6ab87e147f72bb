using System.Text.Json;
using Pipeline.Support.Http;

namespace Pipeline.Analysis.Tests.Cache;

public sealed class CacheTests
{
    const string Path = "/api/v1/ops/analysis/cache";

    [Theory]
    [InlineData("GET")]
    [InlineData("DELETE")]
    public async Task Unavailable_stores_and_engines_are_listed_and_the_response_is_incomplete(string method)
    {
        // There is no PostgreSQL, and nothing listens on port 1.
        await using var host = await IngestUnderTest.StartAsync(
            new()
            {
                ["Pipeline__Ingest__Operations"] = "true",
                ["Pipeline__Analysis__Engines__0"] = "http://127.0.0.1:1",
            },
            kafka: "127.0.0.1:1"
        );
        var response = await host.SendAsync(new HttpRequestMessage(new HttpMethod(method), Path));
        Assert.Equal(200, response.Status);
        Assert.False(response.Json.GetProperty("complete").GetBoolean());
        var engine = Assert.Single(response.Json.GetProperty("engines").EnumerateArray());
        Assert.Equal("http://127.0.0.1:1/", engine.GetProperty("address").GetString());
        Assert.All([engine, response.Json.GetProperty("store")], e =>
            Assert.NotEmpty(e.GetProperty("error").GetString()!)
        );
        Assert.Equal(
            JsonValueKind.Null,
            method == "GET" ? engine.GetProperty("cache").ValueKind : engine.GetProperty("removed").ValueKind
        );
    }

    [Theory]
    [InlineData("GET")]
    [InlineData("DELETE")]
    public async Task The_cache_endpoints_exist_only_with_the_operations_API(string method)
    {
        await using var host = await IngestUnderTest.StartAsync(new(), kafka: "127.0.0.1:1");
        (await host.SendAsync(new HttpRequestMessage(new HttpMethod(method), Path))).AssertProblem(404, "not_found");
    }
}
