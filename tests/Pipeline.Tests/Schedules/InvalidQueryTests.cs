using Pipeline.Pipeline.Tests.ServerSettings;
using Pipeline.Support;
using static Pipeline.Pipeline.Tests.Schedules.AlertingHosts;

namespace Pipeline.Pipeline.Tests.Schedules;

[Release]
public sealed class InvalidQueryTests
{
    [Fact]
    public async Task A_schedule_with_an_invalid_query_is_failing_and_the_others_judge_exactly_their_groups()
    {
        await using var hosts = await StartAsync();
        string[] values = ["true", "true", "'true'", "'True'", "'True'", "'TRUE'", "'null'", "'=x'"];
        await hosts.SendAsync(values.Select(value => Event("e", 1, $"'v':{value},'ms':400")));
        var mistyped = Limit("'name':'e','filter':['data.v==ada']");

        var (status, problem) = await hosts.CallAsync(HttpMethod.Put, "schedules/stored", mistyped);
        Assert.Equal((400, "invalid_schedule"), ((int)status, $"{problem.GetProperty("code")}"));
        await hosts.Processors.StopAsync(Within);
        await hosts.ExecuteAsync(
            $"INSERT INTO control.stored_schedules (tenant, name, definition, user_ids, other_values) VALUES ('default', 'stored', '{mistyped.ToJsonString()}', '{{}}', '{{}}')"
        );
        hosts.WriteFile(
            $$"""
            - { name: silent, cron: "{{Rarely}}", input: { name: e, filter: [data.ms=>100], silent_for: 30m } }
            - { name: ignored, algorithm: max, cron: "{{Rarely}}", input: { name: e, value: data.ms, window: 2d } }
            """
        );
        await hosts.StartProcessorsAsync();
        const string Sums = "'name':'e','metric':'sum','value':'data.ms','each':'data.v'";
        await hosts.PutAsync("groups", Limit(Sums));
        await hosts.PutAsync("filtered", Limit($"{Sums},'filter':['data.v!=null']"));

        (string, string)[] failing = [("stored", "data.v=VALUE"), ("silent", "data.ms>=100"), ("ignored", "metric")];
        foreach (var (name, advice) in failing)
        {
            var schedule = await hosts.JudgedAsync(name);
            Assert.Equal("failing", $"{schedule.GetProperty("state")}");
            Assert.Contains(advice, $"{schedule.GetProperty("reason")}", StringComparison.Ordinal);
        }
        foreach (var name in (string[])["groups", "filtered"])
        {
            // Only the three events of this group are above the limit.
            var firing = Assert.Single((await hosts.JudgedAsync(name)).GetProperty("groups").EnumerateArray());
            Assert.Equal("data.v=true firing", $"{firing.GetProperty("group")} {firing.GetProperty("state")}");
        }
        Assert.Equal(0, await hosts.Pipeline.CountAsync("control.schedules s WHERE s.reason || s.metric LIKE '%ada%'"));
        Assert.Equal(200, (int)(await hosts.CallAsync(HttpMethod.Delete, "schedules/stored")).Status);
    }
}
