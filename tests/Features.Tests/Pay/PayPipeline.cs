using System.Text.Json.Nodes;
using Pipeline.Support;

namespace Pipeline.Features.Tests.Pay;

/// <summary>Ingest and a processor, for tests that import tables and read timesheets.</summary>
sealed class PayPipeline(PipelineUnderTest pipeline, Uri api) : IAsyncDisposable
{
    public PipelineUnderTest Hosts => pipeline;

    static HttpClient Http => PipelineUnderTest.Http;

    public static async Task<PayPipeline> StartAsync(int outlierLimitMs = 1_800_000)
    {
        var pipeline = await PipelineUnderTest.CreateAsync(2);
        await pipeline.Database.RowsAsync("UPDATE control.counting SET duration_max_ms = $1", _ => 0, outlierLimitMs);
        await pipeline.StartProcessorsAsync();
        var ingest = await pipeline.StartIngestAsync(("Pipeline__Ingest__Operations", "true"));
        return new PayPipeline(pipeline, new Uri(ingest.Url, "api/v1/"));
    }

    public async Task<JsonNode> GetAsync(string path) => (await Http.GetFromJsonAsync<JsonNode>(new Uri(api, path)))!;

    public Task<JsonNode> ImportAsync(string table, string zone = "UTC", string query = "") =>
        StoreAsync($"sources/table?time_zone={zone}&keep_both=true&{query}", new StringContent(table));

    /// <summary>Each event also claims stated time, which must be ignored because it wasn't imported.</summary>
    public Task TrackAsync(params IEnumerable<(string User, string Project, DateTime End, int Seconds)> work)
    {
        var events = work.Select(w => new
        {
            event_id = Guid.NewGuid(),
            event_type = "user_interaction",
            timestamp = w.End,
            user_id = w.User,
            project_id = w.Project,
            tool = "table",
            data = new
            {
                action = "heartbeat",
                duration = w.Seconds * 1000,
                statedMs = 900_000,
                timeUnknown = true,
            },
        });
        return StoreAsync("events/batch", JsonContent.Create(new { events }));
    }

    public async Task<int> SendAsync(HttpMethod method, string path)
    {
        using var response = await Http.SendAsync(new HttpRequestMessage(method, new Uri(api, path)));
        return (int)response.StatusCode;
    }

    async Task<JsonNode> StoreAsync(string path, HttpContent content)
    {
        using var response = await Http.PostAsync(new Uri(api, path), content);
        var body = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, body);
        await pipeline.WaitUntilStoredAsync();
        return JsonNode.Parse(body)!;
    }

    public ValueTask DisposeAsync() => pipeline.DisposeAsync();
}
