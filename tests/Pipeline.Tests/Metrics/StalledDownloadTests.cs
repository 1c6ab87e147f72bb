using System.Net;
using System.Text.Json.Nodes;
using Pipeline.Pipeline.Tests.Replays;
using Pipeline.Pipeline.Tests.ServerSettings;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Metrics;

/// <summary>A tenant can run 8 queries at a time. Responses that wait for their clients don't count.</summary>
[Slow]
public sealed class StalledDownloadTests
{
    /// <summary>They make a file of 12 MB, which is three pages and more than the sockets can buffer.</summary>
    const int Events = 2000;

    const string Rows = "api/v1/stats/events/rows?name=wide&days=1";

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Paused_downloads_block_no_query_and_finish_whole_over_both_HTTP_versions()
    {
        await using var pipeline = await StoreAsync();
        foreach (var version in (int[])[1, 2])
        {
            using var http = await ConnectAsync(pipeline, version);
            List<HttpResponseMessage> paused = [];
            foreach (var query in (string[])["format=csv", "format=ndjson", "format=json&limit=10000"])
                for (var i = 0; i < 3; i++)
                    paused.Add(await StartAsync(http, query));

            await AssertQueriesWorkAsync(http);

            Assert.Equal(Events + 1, await CountLinesAsync(paused[0]));
            Assert.Equal(Events, await CountLinesAsync(paused[3]));
            paused.ForEach(response => response.Dispose());
        }
    }

    [Theory]
    [Release]
    [InlineData(1)]
    [InlineData(2)]
    public async Task If_too_many_downloads_are_paused_the_oldest_fail_and_a_slow_one_finishes(int version)
    {
        await using var pipeline = await StoreAsync();
        using var http = await ConnectAsync(pipeline, version);
        using var slow = await StartAsync(http, "format=ndjson");
        using var hurry = new CancellationTokenSource();
        var slowLines = CountLinesAsync(slow, () => Task.Delay(hurry.IsCancellationRequested ? 0 : 250, Cancellation));
        List<HttpResponseMessage> paused = [];
        for (var i = 0; i < 44; i++)
            paused.Add(await StartAsync(http, "format=ndjson"));

        await AssertQueriesWorkAsync(http);

        await hurry.CancelAsync();
        Assert.Equal(Events, await slowLines);
        await Assert.ThrowsAnyAsync<IOException>(() => CountLinesAsync(paused[0]));
        Assert.Equal(Events, await CountLinesAsync(paused[^1]));
        paused.ForEach(response => response.Dispose());
    }

    static async Task<PipelineUnderTest> StoreAsync()
    {
        var pipeline = await PipelineUnderTest.CreateAsync(1);
        await pipeline.StartProcessorsAsync();
        await pipeline.Topic.PublishAsync(
            Enumerable
                .Range(0, Events)
                .Select(_ =>
                {
                    var (value, data) = (Steps.Event(), new JsonObject { ["name"] = "wide" });
                    for (var i = 0; i < 24; i++)
                        data[$"text{i}"] = new string('x', 250);
                    (value["event_type"], value["data"]) = ("custom", data);
                    return Steps.RecordOf(value);
                })
        );
        await pipeline.WaitUntilStoredAsync();
        return pipeline;
    }

    static async Task<HttpClient> ConnectAsync(PipelineUnderTest pipeline, int version)
    {
        var ingest = await pipeline.LaunchIngestAsync(
            ReplayCalls.Operations,
            ("Kestrel__EndpointDefaults__Protocols", $"Http{version}")
        );
        var http = new HttpClient
        {
            BaseAddress = ingest.Url,
            DefaultRequestVersion = version == 1 ? HttpVersion.Version11 : HttpVersion.Version20,
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };
        await Until.DoneAsync(
            "Ingest serves queries",
            async () => (await http.GetAsync(Rows, Cancellation)).StatusCode,
            status => status == HttpStatusCode.OK
        );
        return http;
    }

    static async Task<HttpResponseMessage> StartAsync(HttpClient http, string query) =>
        (
            await http.GetAsync($"{Rows}&{query}", HttpCompletionOption.ResponseHeadersRead, Cancellation)
        ).EnsureSuccessStatusCode();

    static async Task AssertQueriesWorkAsync(HttpClient http)
    {
        foreach (var path in (string[])["api/v1/stats/people?days=1", "api/v1/ops/tail"])
            Assert.Equal(HttpStatusCode.OK, (await http.GetAsync(path, Cancellation)).StatusCode);
    }

    static async Task<int> CountLinesAsync(HttpResponseMessage response, Func<Task>? afterRead = null)
    {
        await using var body = await response.Content.ReadAsStreamAsync(Cancellation);
        var (buffer, lines) = (new byte[128 << 10], 0);
        for (int read; (read = await body.ReadAtLeastAsync(buffer, buffer.Length, false, Cancellation)) > 0; )
        {
            lines += buffer.AsSpan(0, read).Count((byte)'\n');
            await (afterRead?.Invoke() ?? Task.CompletedTask);
        }
        return lines;
    }
}
