using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Routing;
using Pipeline.Hosting.Access;
using Pipeline.Support.Http;

namespace Pipeline.Ingest.Tests.Access;

/// <summary>A tenant can't read the data of another tenant.</summary>
public sealed class TenantTests
{
    const string User = "anna-of-acme",
        Project = "atlas-of-acme",
        Name = "Anna Acme";

    [Fact]
    public async Task No_route_returns_the_data_of_another_tenant()
    {
        var ingest = await GuardedIngest.GetAsync();
        const string Role = "figures,analyses,operations,keys";
        var (acme, other) = (await ingest.KeyAsync(Role, "acme"), await ingest.KeyAsync(Role, "other"));
        var task = await StoreAsync(ingest, acme);
        var erasure = (await ingest.SendAsync("DELETE", "/api/v1/events/events/somebody", acme))
            .Json.GetProperty("erasure_id")
            .GetString()!;
        string[] routesWithData = [];
        foreach (var endpoint in ingest.Endpoints)
        {
            var pattern = "/" + endpoint.RoutePattern.RawText!.Trim('/');
            if (
                !pattern.StartsWith("/api/v1/", StringComparison.Ordinal)
                || endpoint.Metadata.GetMetadata<HttpMethodMetadata>()?.HttpMethods.Contains("GET") != true
                || endpoint.Metadata.GetMetadata<CallNeeds>()?.ForAllTenants != false
            )
                continue;
            var path = pattern
                .Replace("{user_id}", User, StringComparison.Ordinal)
                .Replace("{project_id}", Project, StringComparison.Ordinal)
                .Replace("{consumer}/{topic_id}/{partition}/{offset}", "c%2F1/a%2Fb+c/3/7", StringComparison.Ordinal)
                .Replace("/task/{id}", $"/task/{task}", StringComparison.Ordinal)
                .Replace("/erasures/{id}", $"/erasures/{erasure}", StringComparison.Ordinal);
            var query = path is "/api/v1/stats/export" or "/api/v1/stats/people" or "/api/v1/stats/timesheet"
                ? $"?project_id={Project}&from=2024-01-01&to=2024-01-02"
                : "";
            var (own, foreign) = (
                await ingest.GetAsync(path + query, acme),
                await ingest.GetAsync(path + query, other)
            );
            if (ContainsTenantData(own, task, erasure))
                routesWithData = [.. routesWithData, pattern];
            Assert.False(
                ContainsTenantData(foreign, task, erasure),
                $"{path} leaks data to another tenant: {foreign.Text}"
            );
        }
        // Many routes do return the data to its owner, which proves that the test would detect a leak.
        Assert.True(routesWithData.Length >= 12, string.Join('\n', routesWithData));
        (await ingest.GetAsync($"/api/v1/ops/dead-letters?tenant=acme", other)).AssertProblem(403, "tenant_bound");
        (await ingest.SendAsync("GET", "/api/v1/users", other, tenant: "acme")).AssertProblem(403, "tenant_bound");
        // A key for all tenants selects the tenant with the X-Tenant header.
        var all = await ingest.KeyAsync("figures");
        Assert.DoesNotContain(User, (await ingest.GetAsync("/api/v1/users", all)).Text, StringComparison.Ordinal);
        Assert.Contains(
            User,
            (await ingest.SendAsync("GET", "/api/v1/users", all, tenant: "acme")).Text,
            StringComparison.Ordinal
        );
    }

    /// <summary>
    /// Whether the response contains stored data. User and project ids don't count, because a response may echo them
    /// from the path.
    /// </summary>
    static bool ContainsTenantData(TestResponse response, string task, string erasure) =>
        response.Status == 200
        && (
            response.Text.Contains(Name, StringComparison.Ordinal)
            || response.Text.Contains("\"known\":true", StringComparison.Ordinal)
            || response.Text.Contains(task, StringComparison.Ordinal)
            || response.Text.Contains(erasure, StringComparison.Ordinal)
            || response.Text.Contains("a/b+c", StringComparison.Ordinal)
            || response.Text.Contains("\"annotations_completed\":5", StringComparison.Ordinal)
        );

    static async Task<string> StoreAsync(GuardedIngest ingest, string acme)
    {
        await ingest.Database.RowsAsync(
            "INSERT INTO rev_1.members (tenant, project_id, user_id) VALUES ('acme', $1, $2)",
            _ => 0,
            Project,
            User
        );
        await ingest.Database.RowsAsync(
            """
            INSERT INTO rev_1.activity (log_id, tenant, user_id, project_id, bucket, event_type, tool, annotation_type, events, succeeded, durations, duration_us, duration_outliers, completed, slots, first_at, last_at)
            VALUES (1, 'acme', $1, $2, '2024-01-01T10:00Z', 1, '', 'box', 5, 5, 5, 5000000, 0, 5, repeat('0', 270)::bit(270), '2024-01-01T10:00Z', '2024-01-01T10:01Z')
            """,
            _ => 0,
            User,
            Project
        );
        await ingest.Database.RowsAsync(
            """
            INSERT INTO control.dead_letters (consumer, topic, topic_id, partition, "offset", tenant, stage, kind, reason, message, fingerprint, attempts, logged_at, failed_first, failed_last, header_names, header_values)
            VALUES ('c/1', 't', 'a/b+c', 3, 7, 'acme', 'processing', 'invalid', 'missing_field', 'm', 'f', 1, now(), now(), now(), '{}', '{}')
            """,
            _ => 0
        );
        var names = await ingest.SendAsync(
            "PUT",
            "/api/v1/names",
            acme,
            Json(
                $$"""[{"kind":"user","id":"{{User}}","name":"{{Name}}"},{"kind":"project","id":"{{Project}}","name":"{{Name}}"}]"""
            )
        );
        Assert.True(names.Status is 200 or 204, names.Text);
        var task = await ingest.SendAsync(
            "POST",
            "/api/v1/compute",
            acme,
            Json("""{"request_id":"task-of-acme","algorithm":"mean","input":{"values":[1,2]}}""")
        );
        Assert.Equal(202, task.Status);
        return "task-of-acme";
    }

    static StringContent Json(string text) => new(text, Encoding.UTF8, "application/json");

    [Fact]
    public async Task An_event_belongs_to_the_tenant_of_its_key()
    {
        var ingest = await GuardedIngest.GetAsync();
        var key = await ingest.KeyAsync("producer", tenant: "acme");
        var batch = JsonSerializer.Serialize(
            new
            {
                batch_id = "b",
                events = new[]
                {
                    new
                    {
                        event_type = "user_interaction",
                        timestamp = DateTime.UtcNow,
                        user_id = "u",
                        project_id = "p",
                        data = new { action = "click" },
                    },
                },
            }
        );
        Assert.Equal(200, (await ingest.SendAsync("POST", "/api/v1/events/batch", key, Json(batch))).Status);
        Assert.Contains("acme", await ingest.TenantsOfRecordsAsync());
    }
}
