using Pipeline.Hosting.Access;
using Pipeline.Support;
using Pipeline.Support.Http;

namespace Pipeline.Features.Tests.Statistics.FailedQueries;

[Slow]
public sealed class TenantQueryLimitTests
{
    const string Blocked =
        "SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'";

    static readonly TimeSpan Within = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task One_tenants_blocked_queries_leave_connections_for_another_tenant_and_finish_later()
    {
        var key = NewKeyText.Make();
        await using var host = await StatisticsHost.StartAsync(new() { ["Pipeline__Auth__Mode"] = "Keys" });
        await host.Database!.RowsAsync(
            "INSERT INTO control.keys (id, hash, name, role, made_by) VALUES ($1, $2, 'admin', 'admin', 'a test')",
            _ => 0,
            key.Id,
            key.Hash
        );
        Task<TestResponse> GetAsync(string tenant, string path) =>
            host.SendAsync(
                new(HttpMethod.Get, $"/api/v1/{path}")
                {
                    Headers = { { "X-API-Key", key.Text }, { "X-Tenant", tenant } },
                }
            );
        await Until.TrueAsync("the key works", Within, async () => (await GetAsync("a", "stats/events")).Status == 200);

        List<Task<TestResponse>> lists;
        await using (await host.Database.LockAsync("rev_1.event_blocks"))
        {
            lists = [.. Enumerable.Range(0, 40).Select(_ => GetAsync("a", "stats/events"))];
            await Until.TrueAsync("the lists wait", Within, async () =>
                await host.Database.ValueAsync<long>(Blocked) >= 8
            );

            Assert.Equal(200, (await GetAsync("b", "stats/efficiency")).Status);
            Assert.Equal(200, (await GetAsync("a", "metrics/definitions")).Status);
            Assert.Equal(8, await host.Database.ValueAsync<long>(Blocked));
        }

        Assert.All(await Task.WhenAll(lists), list => Assert.Equal(200, list.Status));
    }
}
