using Pipeline.Support;

namespace Pipeline.Pipeline.Tests;

public sealed class ForeignPageTests
{
    [Fact]
    public async Task Both_hosts_reject_other_origins_and_names_that_AllowedHosts_does_not_list()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var names = ("AllowedHosts", "localhost;127.0.0.1;[::1];pipeline.example");
        var processors = await pipeline.StartProcessorsAsync(
            names,
            ("Pipeline__Processors__Roles", "engine"),
            ("Pipeline__Analysis__Python", "off"),
            ("Pipeline__Analysis__GrpcAddress", "127.0.0.1:0")
        );
        var ingest = await pipeline.StartIngestAsync(names);

        foreach (var url in (Uri[])[ingest.Url, processors.Url])
        {
            Assert.Equal(200, await StatusAsync("GET", new(url, "health/live"), "Host", "pipeline.example:8443"));
            Assert.Equal(400, await StatusAsync("GET", new(url, "health/live"), "Host", "other.test"));
            Assert.Equal(403, await StatusAsync("POST", new(url, "api/v1/analyze"), "Origin", "http://other.test"));
        }
        var cache = new Uri(processors.Url, "analysis/cache");
        Assert.Equal(403, await StatusAsync("DELETE", cache, "Origin", "http://other.test"));
        Assert.Equal(200, await StatusAsync("DELETE", cache, "Origin", $"http://{cache.Authority}"));
    }

    static async Task<int> StatusAsync(string method, Uri url, string header, string value)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), url) { Headers = { { header, value } } };
        using var response = await PipelineUnderTest.Http.SendAsync(request);
        return (int)response.StatusCode;
    }
}
