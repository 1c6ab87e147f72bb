using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.WebUtilities;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Pipeline.Helpers.Fuzzing;
using Pipeline.Hosting.Http;
using Pipeline.Hosting.Http.Queries;
using Pipeline.Hosting.Privacy;
using Pipeline.Operations.DeadLetters;

namespace Pipeline.Unit.Tests.Operations.DeadLetters;

public sealed class DeadLetterQueryFuzzTests
{
    [Fact]
    public async Task Any_query_string_becomes_a_safe_filter_or_an_explained_error()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddSingleton(TimeProvider.System).AddSingleton(new Pseudonyms(new PrivacyOptions()));
        await using var app = builder.Build();
        app.MapLazyGet("/", Handle).AddEndpointFilter(CaptureAsync).CheckQuery();
        var endpoint = ((IEndpointRouteBuilder)app).DataSources.Single().Endpoints.Single().RequestDelegate!;
        await Fuzz.TextAsync(
            [
                "consumer=events-postgres&topic=t&partition=3&stage=processing&kind=invalid&state=all&limit=500&from=2026-01-01T00:00:00Z",
                "reason=malformed_json&fingerprint=f&days=7&tenant=default&_=1",
            ],
            text =>
            {
                var http = new DefaultHttpContext
                {
                    Request = { Method = "GET", Query = new QueryCollection(QueryHelpers.ParseQuery(text)) },
                    RequestServices = app.Services,
                };
                // Nothing in this pipeline waits.
                endpoint(http).GetAwaiter().GetResult();
                if (http.Items["result"] is not Problem problem)
                {
                    Assert.Equal(200, http.Response.StatusCode);
                    return true;
                }
                Assert.InRange(problem.Status, 400, 499);
                Assert.NotEmpty(problem.Detail);
                return false;
            }
        );
    }

    static async ValueTask<object?> CaptureAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next)
    {
        context.HttpContext.Items["result"] = await next(context);
        return Results.Empty;
    }

    static IResult Handle([AsParameters] DeadLetterQuery query)
    {
        if (query.Validate() is { } problem)
            return problem;
        var filter = query.ToFilter();
        Assert.InRange(query.PageSize, 1, 500);
        string?[] texts = [filter.Consumer, filter.Topic, filter.Tenant, filter.Reason, filter.Fingerprint];
        Assert.DoesNotContain(texts, t => t?.Any(char.IsControl) == true);
        return Results.Empty;
    }
}
