using System.Text;
using Pipeline.Ingest.Tests.Access;

namespace Pipeline.Ingest.Tests.Limits;

/// <summary>
/// The shared host limits each key to one event per second, with a burst of ten, and to 60 analyses per minute.
/// </summary>
public sealed class KeyLimitTests
{
    const string Path = "/api/v1/events/batch";

    [Fact]
    public async Task A_batch_over_the_rate_limit_gets_429_with_Retry_After_and_every_event_gets_retry()
    {
        var ingest = await GuardedIngest.GetAsync();
        var key = await ingest.KeyAsync("producer");
        var rejected = await ingest.SendAsync("POST", Path, key, Batch("greedy", 10));
        for (var i = 0; i < 50 && rejected.Status == 200; i++)
            rejected = await ingest.SendAsync("POST", Path, key, Batch("greedy", 10));
        rejected.AssertProblem(429, "rate_limited");
        Assert.InRange(int.Parse(rejected.Header("Retry-After")!, null), 1, 10);
        Assert.Equal("10", rejected.Header("RateLimit-Limit"));
        Assert.All(rejected.Results, r => Assert.EndsWith("retry rate_limited", r, StringComparison.Ordinal));
        // Other users of the same key, and other keys, are not affected.
        Assert.Equal(200, (await ingest.SendAsync("POST", Path, key, Batch("ann", 3))).Status);
        Assert.Equal(
            200,
            (await ingest.SendAsync("POST", Path, await ingest.KeyAsync("producer"), Batch("greedy", 5))).Status
        );
    }

    [Fact]
    public async Task Analyses_are_rate_limited_per_minute()
    {
        var ingest = await GuardedIngest.GetAsync();
        var key = await ingest.KeyAsync("analyst");
        var statuses = new List<int>();
        for (var i = 0; i < 600 && !statuses.Contains(429); i++)
            statuses.Add((await ingest.SendAsync("POST", "/api/v1/analyze", key)).Status);
        Assert.Equal(429, statuses[^1]);
        Assert.True(statuses.Count > 60, $"{statuses.Count}");
        Assert.Equal(200, (await ingest.GetAsync("/api/v1/users", key)).Status);
    }

    static StringContent Batch(string user, int events) =>
        new(
            $$"""{"batch_id":"{{Guid.NewGuid()}}","events":[{{string.Join(
                ',',
                Enumerable.Range(0, events).Select(i =>
                    $$$"""{"event_type":"user_interaction","timestamp":"2026-03-02T10:00:00Z","user_id":"{{{user}}}","project_id":"p","data":{"action":"a{{{i}}}"}}"""
                )
            )}}]}""",
            Encoding.UTF8,
            "application/json"
        );
}
