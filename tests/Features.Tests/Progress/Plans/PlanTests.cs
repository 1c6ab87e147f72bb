using System.Text;
using Pipeline.Support.Http;

namespace Pipeline.Features.Tests.Progress.Plans;

public sealed class PlanTests
{
    const string NoPlan = """{"total_tasks":null,"due_date":null,"done_when":null,"total_objects":null}""";

    internal static async Task<TestResponse> SendAsync(HttpMethod method, string project, string? body = null)
    {
        using var request = new HttpRequestMessage(method, $"/api/v1/projects/{Uri.EscapeDataString(project)}/plan");
        request.Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json");
        return await (await StatisticsHost.GetAsync()).SendAsync(request);
    }

    [Fact]
    [Smoke]
    public async Task A_plan_is_set_replaced_and_removed_without_keys_and_each_change_is_audited()
    {
        const string plan =
            """{"total_tasks":null,"due_date":"2027-01-31","done_when":"submitted","total_objects":1200}""";
        Assert.Equal(NoPlan, (await SendAsync(HttpMethod.Get, "audited/caf\u00E9")).Text);
        Assert.Equal(plan, (await SendAsync(HttpMethod.Put, "audited/cafe\u0301", plan)).Text);
        Assert.Equal(plan, (await SendAsync(HttpMethod.Get, "audited/caf\u00E9")).Text);

        await SendAsync(HttpMethod.Put, "audited/caf\u00E9", """{"total_tasks":7}""");
        Assert.Equal(
            """{"total_tasks":7,"due_date":null,"done_when":null,"total_objects":null}""",
            (await SendAsync(HttpMethod.Get, "audited/caf\u00E9")).Text
        );
        Assert.Equal(204, (await SendAsync(HttpMethod.Delete, "audited/caf\u00E9")).Status);
        Assert.Equal(NoPlan, (await SendAsync(HttpMethod.Get, "audited/caf\u00E9")).Text);

        var database = (await StatisticsHost.GetAsync()).Database!;
        Assert.Equal(
            ["PUT", "PUT", "DELETE"],
            await database.RowsAsync(
                "SELECT method FROM control.audit WHERE kind = 'change' AND path LIKE '%/audited%' ORDER BY id",
                row => row.GetString(0)
            )
        );
    }

    [Fact]
    public async Task Another_tenant_does_not_see_a_plan()
    {
        await SendAsync(HttpMethod.Put, "private", """{"total_tasks":7}""");
        var host = await StatisticsHost.GetAsync();
        await host.Database!.RowsAsync("UPDATE control.plans SET tenant = 'other' WHERE project_id = 'private'", _ =>
            0
        );
        Assert.Equal(NoPlan, (await SendAsync(HttpMethod.Get, "private")).Text);
        Assert.DoesNotContain(
            "private",
            (await host.GetAsync("/api/v1/stats/projects")).Text,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("""{"total_tasks":0}""", "invalid_parameter", "total_tasks")]
    [InlineData("""{"total_tasks":1.5}""", "invalid_parameter", "total_tasks")]
    [InlineData("""{"total_tasks":1000000001}""", "invalid_parameter", "total_tasks")]
    [InlineData("""{"total_tasks":99999999999999999999}""", "invalid_parameter", "total_tasks")]
    [InlineData("""{"total_objects":0}""", "invalid_parameter", "total_objects")]
    [InlineData("""{"total_objects":1.5}""", "invalid_parameter", "total_objects")]
    [InlineData("""{"total_objects":1000000001}""", "invalid_parameter", "total_objects")]
    [InlineData("""{"total_objects":5,"total_tasks":5}""", "invalid_parameter", "total_objects")]
    [InlineData("""{"due_date":"2027-02-30"}""", "invalid_parameter", "due_date")]
    [InlineData("""{"due_date":"31.01.2027"}""", "invalid_parameter", "due_date")]
    [InlineData("""{"due_date":"0027-01-31"}""", "invalid_parameter", "due_date")]
    [InlineData("""{"done_when":"reviewed"}""", "invalid_parameter", "done_when")]
    [InlineData("""{"done_when":1}""", "invalid_parameter", "done_when")]
    [InlineData("""{"deadline":"2027-01-31"}""", "malformed_json", null)]
    [InlineData("[]", "malformed_json", null)]
    [InlineData("{", "malformed_json", null)]
    [InlineData("{}", "empty_plan", null)]
    [InlineData("null", "empty_plan", null)]
    public async Task An_invalid_plan_is_rejected_and_the_old_one_stays(string body, string code, string? field)
    {
        var old = await SendAsync(HttpMethod.Put, "kept", """{"total_tasks":5,"due_date":"2027-01-31"}""");
        var response = await SendAsync(HttpMethod.Put, "kept", body);
        response.AssertProblem(400, code);
        Assert.Equal(field, response.Json.TryGetProperty("parameter", out var name) ? name.GetString() : null);
        Assert.Equal(old.Text, (await SendAsync(HttpMethod.Get, "kept")).Text);
    }

    [Fact]
    public async Task A_long_body_or_id_is_rejected()
    {
        (await SendAsync(HttpMethod.Put, "large", new string(' ', 5000))).AssertProblem(413, "body_too_large");
        (await SendAsync(HttpMethod.Put, new string('p', 129), """{"total_tasks":5}""")).AssertProblem(
            400,
            "invalid_id"
        );
    }
}
