using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Pipeline.Hosting.Http;
using Pipeline.Ingest.Events;
using Pipeline.Ingest.Tests.Access;
using Pipeline.Operations.Rejections;

namespace Pipeline.Ingest.Tests.Events;

public sealed class RejectionTests
{
    const string Route = "/api/v1/ops/rejections";

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    static Task ExpectAsync(GuardedIngest ingest, string key, params string[] expected) =>
        Until.DoneAsync(
            "the rejections are listed",
            async () =>
                string.Join(
                    ", ",
                    (await ingest.GetAsync(Route, key))
                        .Json.GetProperty("rejections")
                        .EnumerateArray()
                        .Select(r =>
                            $"{r.GetProperty("count")} {(r.GetProperty("is_request").GetBoolean() ? "request" : "event")} "
                            + $"{r.GetProperty("reason")}:{r.GetProperty("field")}"
                        )
                        .Order(StringComparer.Ordinal)
                ),
            listed => listed == string.Join(", ", expected)
        );

    [Fact, Smoke]
    public async Task Rejections_are_counted_by_reason_and_field_for_their_tenant_without_the_senders_text()
    {
        var ingest = await GuardedIngest.GetAsync();
        var key = await ingest.KeyAsync("admin", "rejected");
        const string Fields = """ "timestamp":"2024-01-01T00:00:00Z","user_id":"SECRET","project_id":"p" """;
        (
            await PostAsync(
                $$$"""
                {"events":[
                    {"event_type":"SECRET",{{{Fields}}},"data":{}},
                    {"event_type":"SECRET2",{{{Fields}}},"data":{}},
                    {"event_type":"custom",{{{Fields}}},"data":{"SECRET":1}},
                    {"event_type":"custom",{{{Fields}}},"data":{"name":"n","SECRET":1e999}}]}
                """
            )
        ).AssertProblem(422, "nothing_valid");
        (await PostAsync("SECRET")).AssertProblem(400, "malformed_json");

        await ExpectAsync(
            ingest,
            key,
            "1 event missing_field:data.name",
            "1 event number_out_of_range:",
            "1 request malformed_json:",
            "2 event invalid_value:event_type"
        );
        await ExpectAsync(ingest, await ingest.KeyAsync("operator", "not-rejected"));
        Assert.Equal(
            0,
            await ingest.Database.ValueAsync<long>(
                "SELECT count(*) FROM control.recent_rejections r WHERE r::text LIKE '%SECRET%'"
            )
        );
        foreach (var (user, project) in new[] { ("SECRET", null), ((string?)null, "p") })
            Assert.Equal(
                403,
                (await ingest.GetAsync(Route, await ingest.KeyAsync("admin", "rejected", user, project))).Status
            );

        Task<Support.Http.TestResponse> PostAsync(string body) =>
            ingest.SendAsync("POST", "/api/v1/events/batch", key, new StringContent(body, Encoding.UTF8, "text/plain"));
    }

    [Fact]
    public async Task The_counts_of_several_instances_add_up_and_old_ones_are_deleted()
    {
        const string Tenant = "rejected-twice";
        var ingest = await GuardedIngest.GetAsync();
        var key = await ingest.KeyAsync("operator", Tenant);
        using var other = new RejectionCounter(
            ingest.Services.GetRequiredService<RejectionStore>(),
            TimeProvider.System,
            NullLogger<RejectionCounter>.Instance
        );
        await other.StartAsync(Cancellation);
        RejectionCounter[] instances = [ingest.Services.GetRequiredService<RejectionCounter>(), other];
        foreach (var instance in instances)
        {
            instance.AddRequest(Tenant, new Problem(400, "empty_body", ""));
            instance.AddRequest(Tenant, new Problem(503, "overloaded", ""));
        }
        await ExpectAsync(ingest, key, "2 request empty_body:");

        await ingest.Database.RowsAsync(
            $"UPDATE control.recent_rejections SET minute = minute - interval '16 minutes' WHERE tenant = '{Tenant}'",
            _ => 0
        );
        await ExpectAsync(ingest, key);
        other.AddRequest(Tenant, new Problem(400, "empty_body", ""));
        await ExpectAsync(ingest, key, "1 request empty_body:");
        await other.StopAsync(Cancellation);
        Assert.Equal(
            1,
            await ingest.Database.ValueAsync<long>(
                $"SELECT count(*) FROM control.recent_rejections WHERE tenant = '{Tenant}'"
            )
        );
    }
}
