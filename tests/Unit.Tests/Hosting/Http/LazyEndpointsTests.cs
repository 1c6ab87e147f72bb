using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Pipeline.Hosting.Http;

namespace Pipeline.Unit.Tests.Hosting.Http;

public sealed class LazyEndpointsTests
{
    [Fact]
    public async Task Endpoints_are_built_once_and_only_requested_handlers_are_compiled_with_their_filters()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddAuthorization();
        await using var app = builder.Build();
        var (built, compiled) = (0, 0);
        var group = app.MapGroup("")
            .AddEndpointFilterFactory(
                (_, next) =>
                {
                    Interlocked.Increment(ref compiled);
                    return async call => $"filtered {await next(call)}";
                }
            );
        group.MapLazyGet("used/{id}", (int id) => $"{id}").Add(_ => built++);
        group.MapLazyPost("unused", () => "");
        app.BuildEndpoints();
        await app.StartAsync(TestContext.Current.CancellationToken);
        using var http = new HttpClient();

        var responses = await Task.WhenAll(
            Enumerable.Range(0, 8).Select(_ => http.GetStringAsync($"{app.Urls.Single()}/used/7"))
        );

        Assert.All(responses, response => Assert.Equal("filtered 7", response));
        Assert.Equal((1, 1), (built, compiled));
    }

    [Fact]
    public async Task An_error_in_a_filter_factory_is_thrown_when_the_handler_is_compiled()
    {
        await using var app = WebApplication.CreateSlimBuilder().Build();
        app.MapLazyGet("rows", () => "").AddEndpointFilterFactory((_, _) => throw new InvalidOperationException());

        var endpoint = ((IEndpointRouteBuilder)app).DataSources.SelectMany(source => source.Endpoints).Single();

        Assert.Throws<InvalidOperationException>(() =>
            endpoint.Metadata.GetRequiredMetadata<LazyHandler>().Compiled.Value
        );
    }
}
