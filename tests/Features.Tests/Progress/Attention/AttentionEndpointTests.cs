using Pipeline.Support.Http;

namespace Pipeline.Features.Tests.Progress.Attention;

public sealed class AttentionEndpointTests
{
    [Theory]
    [InlineData("to=2025-03-30&tz=Europe/Berlin", "2025-03-30T22:00:00Z")]
    [InlineData("to=2025-03-26T10:15:00Z", "2025-03-26T10:15:00Z")]
    [InlineData("to=0001-01-01", "2000-01-01T00:00:00Z")]
    public async Task An_unknown_project_has_no_items_at_the_requested_time(string query, string asOf)
    {
        var host = await StatisticsHost.GetAsync();
        var list = (await host.GetAsync($"/api/v1/stats/attention?project_id=no-such-project&{query}")).Json;

        Assert.Equal(asOf, list.GetProperty("as_of").GetString());
        Assert.Equal((0, 0), (list.GetProperty("items").GetArrayLength(), list.GetProperty("projects").GetInt32()));
    }

    [Fact]
    public async Task A_time_in_the_future_means_now()
    {
        var host = await StatisticsHost.GetAsync();
        var before = DateTime.UtcNow;
        var list = (await host.GetAsync("/api/v1/stats/attention?to=2999-01-01")).Json;

        Assert.InRange(list.GetProperty("as_of").GetDateTime(), before, DateTime.UtcNow.AddMinutes(15));
    }

    [Theory]
    [InlineData("tz=Mars/Olympus", "invalid_parameter")]
    [InlineData("period=today", "invalid_parameter")]
    [InlineData("to=2025-03-26T10:07:00Z", "unaligned_time")]
    [InlineData("project_id=a%00b", "invalid_id")]
    public async Task An_invalid_request_is_rejected(string query, string code) =>
        (await (await StatisticsHost.GetAsync()).GetAsync($"/api/v1/stats/attention?{query}")).AssertProblem(400, code);
}
