using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Routing;
using Pipeline.Ingest.Tests.Access;
using Pipeline.Support.Http;

namespace Pipeline.Ingest.Tests.Host;

public sealed partial class RepeatedParameterTests
{
    [Fact]
    public async Task Every_route_rejects_a_parameter_that_is_given_twice()
    {
        var ingest = await GuardedIngest.GetAsync();
        var admin = await ingest.KeyAsync("admin");
        Assert.NotEmpty(ingest.Endpoints);
        foreach (var endpoint in ingest.Endpoints)
        foreach (var method in endpoint.Metadata.GetMetadata<HttpMethodMetadata>()?.HttpMethods ?? ["GET"])
        {
            var path = "/" + RouteParameter().Replace(endpoint.RoutePattern.RawText!.Trim('/'), "v1");
            var response = await ingest.SendAsync(method, $"{path}?project_id=a&project_id=b", admin);
            Assert.Equal((method, path, 400), (method, path, response.Status));
            if (method != "HEAD")
                Assert.Contains("more than once", response.Text, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("stats/people?project_id=a&project_id=a", "project_id")]
    [InlineData("stats/people?project_id=a&PROJECT_ID=b", "project_id")]
    [InlineData("stats/export?columns=user_id&columns=events", "columns")]
    [InlineData("users?search=&search=a", "search")]
    public async Task The_error_names_the_parameter(string call, string parameter)
    {
        var response = await (await StatisticsHost.GetAsync()).GetAsync($"/api/v1/{call}");
        response.AssertProblem(400, "invalid_parameter");
        Assert.Equal(parameter, response.Json.GetProperty("parameter").GetString(), ignoreCase: true);
    }

    [Fact]
    public async Task Cache_busters_may_repeat() =>
        Assert.Equal(200, (await (await StatisticsHost.GetAsync()).GetAsync("/api/v1/users?_=1&_=2")).Status);

    [GeneratedRegex(@"\{[^}]*\}")]
    private static partial Regex RouteParameter();
}
