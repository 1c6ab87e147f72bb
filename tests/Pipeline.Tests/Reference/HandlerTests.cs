using System.Reflection;
using Pipeline.Hosting.Http;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Reference;

public sealed class HandlerTests
{
    [Fact]
    [Smoke]
    public async Task Every_handler_of_both_hosts_is_mapped_lazily_and_compiles()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        foreach (var (host, settings) in UnstartedHost.Configurations)
        {
            await using var app = await UnstartedHost.BuildAsync(host, settings, pipeline);
            // Libraries map the other endpoints, such as those of gRPC and OpenAPI.
            var endpoints = app.Routes()
                .Where(e => ProductAssemblies.All.Contains(e.Metadata.GetMetadata<MethodInfo>()?.Module.Assembly))
                .ToList();

            Assert.NotEmpty(endpoints);
            Assert.All(endpoints, endpoint =>
            {
                var handler = endpoint.Metadata.GetMetadata<LazyHandler>();
                Assert.True(handler is not null, "Map this route with MapLazyGet or one of its siblings.");
                Assert.NotNull(handler.Compiled.Value);
            });
        }
    }
}
