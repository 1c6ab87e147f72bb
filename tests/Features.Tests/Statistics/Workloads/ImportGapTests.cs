using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Pipeline.Features.Statistics.Completeness;
using Pipeline.Hosting.Access;
using Pipeline.Support;
using Pipeline.Support.Http;

namespace Pipeline.Features.Tests.Statistics.Workloads;

public sealed class ImportGapTests
{
    const string May = "from=2018-05-01&to=2018-05-31";

    [Fact]
    public async Task Uncounted_rows_and_pending_undos_make_a_timesheet_incomplete()
    {
        await using var host = await StatisticsHost.StartAsync();
        Task RunAsync(string sql) => host.Database!.RowsAsync(sql, _ => 0);
        async Task ExpectAsync(string query, string expected)
        {
            var json = (await host.GetAsync($"/api/v1/stats/timesheet/summary?{query}")).Json;
            var uncounted = json.GetProperty("uncounted");
            Assert.Equal(
                expected,
                $"{uncounted.GetProperty("rows")} {uncounted.GetProperty("hours")} [{Reasons(json)}]"
            );
        }
        await RunAsync(
            """
            INSERT INTO control.uncounted_work
                (uncounted_id, import_id, from_at, until_at, tenant, user_id, project_id, rows, hours, closed_at)
            SELECT gen_random_uuid(), md5(tenant)::uuid, '2018-05-01Z', '2018-05-31T23:59Z', v.* FROM (VALUES
                ('default', 'ada', 'streets', 1, 0.1, NULL), ('default', 'bo', NULL, 2, 0.2, NULL),
                ('default', NULL, 'parks', 4, NULL, NULL), ('default', 'ada', 'streets', 8, 8, now()),
                ('acme', NULL, NULL, 16, 16, NULL)) v (tenant)
            """
        );
        await ExpectAsync(May, "7 0.3 [uncounted_work 7]");
        await ExpectAsync($"{May}&user_id=ada", "5 0.1 [uncounted_work 5]");
        await ExpectAsync($"{May}&project_id=streets", "3 0.3 [uncounted_work 3]");
        await ExpectAsync($"{May}&user_id=cy&project_id=streets", "0 0 []");
        await ExpectAsync("from=2018-04-01&to=2018-04-30", "0 0 []");
        await ExpectAsync("from=2018-06-01&to=2018-06-30", "0 0 []");
        Assert.Contains(
            "uncounted_work",
            (await host.GetAsync($"/api/v1/stats/timesheet?{May}")).Header("X-Incomplete-Reasons")
        );
        Assert.Equal("", Reasons((await host.GetAsync("/api/v1/stats/attention?to=2018-05-20")).Json));

        await RunAsync(
            """
            INSERT INTO control.undos (undo_id, import_id, tenant, source)
            SELECT gen_random_uuid(), md5(tenant)::uuid, tenant, 'table' FROM unnest(ARRAY['default', 'acme']) tenant
            """
        );
        await ExpectAsync(May, "0 0 [undo_in_progress]");
        await RunAsync("UPDATE control.undos SET state = 'done' WHERE tenant = 'default'");
        await ExpectAsync(May, "0 0 []");
        await RunAsync("UPDATE control.undos SET state = 'rejected' WHERE tenant = 'default'");
        await ExpectAsync(May, "7 0.3 [uncounted_work 7]");
    }

    [Fact]
    public async Task Only_operators_of_all_tenants_see_why_an_undo_fails()
    {
        await using var store = await Store.MigratedAsync();
        await store.ExecuteAsync(
            "INSERT INTO control.undos (undo_id, tenant, source, error) VALUES (gen_random_uuid(), 'acme', 'table', 'disk full')"
        );
        async Task<string> DetailAsync(Scope scopes, string? tenant)
        {
            var http = new DefaultHttpContext
            {
                User = CallerIdentity.CreatePrincipal(new Caller("key", scopes, tenant)),
            };
            var reason = await new ImportGapReader(store.Pool).FindUndoAsync(
                new(http),
                TestContext.Current.CancellationToken
            );
            return reason!.Detail;
        }
        Assert.Contains("disk full", await DetailAsync(Rights.All, null));
        Assert.DoesNotContain("disk full", await DetailAsync(Rights.All, "acme"));
        Assert.DoesNotContain("disk full", await DetailAsync(Scope.Figures, null));
    }

    /// <summary>This host has no broker, so its backlog is always unknown.</summary>
    static string Reasons(JsonElement json) =>
        string.Join(
            ", ",
            json.GetProperty("incomplete_reasons")
                .EnumerateArray()
                .Select(r => $"{r.GetProperty("code")} {r.GetProperty("count")}".Trim())
                .Where(r => r != "backlog_unknown")
        );
}
