using System.Text.Json;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Replays;

/// <summary>A client for the <c>ops/replays</c> routes.</summary>
sealed class ReplayCalls(HostProcess ingest)
{
    public static readonly (string, string) Operations = ("Pipeline__Ingest__Operations", "true");

    public async Task<JsonElement> StartAsync(string query)
    {
        var (status, replay) = await SendAsync(HttpMethod.Post, $"?{query}");
        Assert.True(status == 202, replay.ToString());
        return replay;
    }

    /// <summary>Waits until the replay has caught up with the live revision.</summary>
    public Task<(string? State, long Left)> CaughtUpAsync(string name) =>
        Until.DoneAsync(
            $"{name} has caught up",
            async () =>
            {
                var (_, replay) = await SendAsync(HttpMethod.Get, $"/{name}");
                Assert.True(
                    replay.GetProperty("state").GetString() is "requested" or "running"
                        && replay.GetProperty("error").ValueKind == JsonValueKind.Null,
                    replay.ToString()
                );
                return (replay.GetProperty("state").GetString(), replay.GetProperty("left").GetInt64());
            },
            r => r is ("running", 0)
        );

    public async Task<JsonElement> DiffAsync(string name)
    {
        var (status, diff) = await SendAsync(HttpMethod.Get, $"/{name}/diff");
        Assert.True(status == 200, diff.ToString());
        return diff;
    }

    public async Task AssertMatchesLiveAsync(string name)
    {
        // While events arrive, the diff needs both revisions to be at the same offsets. That takes several attempts on
        // a busy machine.
        var diff = await Until.DoneAsync(
            $"{name} is compared at the same offsets",
            () => DiffAsync(name),
            d => d.GetProperty("at_one_moment").GetBoolean()
        );
        Assert.True(
            diff.GetProperty("at_one_moment").GetBoolean()
                && diff.GetProperty("compared").GetInt64() > 0
                && diff.GetProperty("only_live").GetInt64()
                    + diff.GetProperty("only_replay").GetInt64()
                    + diff.GetProperty("differing").GetInt64()
                    == 0,
            diff.ToString()
        );
    }

    /// <summary>Retries the promotion until it no longer returns 409.</summary>
    public async Task PromoteAsync(string name, bool force = false)
    {
        var (status, body) = await Until.DoneAsync(
            $"{name} is promoted",
            () => SendAsync(HttpMethod.Post, $"/{name}/promotion?force={(force ? "true" : "false")}"),
            a => a.Status != 409
        );
        Assert.True(status == 200 && body.GetProperty("state").GetString() == "live", body.ToString());
    }

    /// <summary>Waits until the points in InfluxDB have been rewritten from the live revision.</summary>
    public Task PointsWrittenAsync(string name) =>
        Until.DoneAsync(
            $"the points of {name} are written",
            async () =>
            {
                var (_, replay) = await SendAsync(HttpMethod.Get, $"/{name}");
                return (
                    Points: replay.GetProperty("points").GetString(),
                    From: replay.GetProperty("points_from").ToString(),
                    Error: replay.GetProperty("error").GetString()
                );
            },
            r => r is { Points: "written", From: "" or ['2', ..], Error: null }
        );

    public async Task<(int Status, JsonElement Body)> SendAsync(HttpMethod method, string path)
    {
        using var request = new HttpRequestMessage(method, new Uri(ingest.Url, $"api/v1/ops/replays{path}"));
        using var response = await PipelineUnderTest.Http.SendAsync(request);
        return ((int)response.StatusCode, await response.Content.ReadFromJsonAsync<JsonElement>());
    }
}
