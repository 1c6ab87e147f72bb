using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Security;

public sealed class CrossOriginTests
{
    [Fact]
    public async Task Both_hosts_reject_other_origins_and_unknown_names_but_work_behind_a_gateway()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var names = ("Pipeline__Auth__HostNames", "pipeline.example, *.internal,");
        var processors = await pipeline.StartProcessorsAsync(
            names,
            ("Pipeline__Processors__Roles", "engine"),
            ("Pipeline__Analysis__Python", "off"),
            ("Pipeline__Analysis__GrpcAddress", "127.0.0.1:0")
        );
        var ingest = await pipeline.StartIngestAsync(
            names,
            ("AllowedHosts", "localhost;127.0.0.1;[::1];*.example;*.internal")
        );

        foreach (var url in (Uri[])[ingest.Url, processors.Url])
        {
            var live = new Uri(url, "health/live");
            foreach (var name in (string[])["localhost", "[::1]", "Pipeline.example", "host.docker.internal"])
                Assert.Equal(200, await StatusAsync("GET", live, "Host", $"{name}:{url.Port}"));
            Assert.Equal(400, await StatusAsync("GET", live, "Host", $"localhost.other.example:{url.Port}"));
            Assert.Equal(200, await StatusAsync("GET", live, "Host", "tunnel.example"));
            // Only Ingest has AllowedHosts, which applies to every port.
            Assert.Equal(url == ingest.Url ? 400 : 200, await StatusAsync("GET", live, "Host", "other.test"));
            Assert.Equal(403, await StatusAsync("POST", new(url, "api/v1/analyze"), "Origin", "http://other.test"));
        }
        var cache = new Uri(processors.Url, "analysis/cache");
        Assert.Equal(200, await StatusAsync("DELETE", cache, "Origin", "http://other.test"));
    }

    static async Task<int> StatusAsync(string method, Uri url, string header, string value)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), url) { Headers = { { header, value } } };
        using var response = await PipelineUnderTest.Http.SendAsync(request);
        return (int)response.StatusCode;
    }
}
