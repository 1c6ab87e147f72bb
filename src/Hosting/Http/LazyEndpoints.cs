using System.Diagnostics.CodeAnalysis;

// C# searches the enclosing namespaces before the imported ones, so all of Pipeline gets these methods.
namespace Pipeline;

/// <summary>
/// Replaces ASP.NET Core's <c>MapGet</c> and its siblings with versions that compile a handler's parameter binding and
/// filters on its first request. ASP.NET Core compiles all handlers before it serves any, which takes seconds.
/// Metadata, such as the required scope, is not deferred.
/// </summary>
static class LazyEndpoints
{
    extension(IEndpointRouteBuilder routes)
    {
        public RouteHandlerBuilder MapGet([StringSyntax("Route")] string pattern, Delegate handler) =>
            routes.MapMethods(pattern, [HttpMethods.Get], handler);

        public RouteHandlerBuilder MapPost([StringSyntax("Route")] string pattern, Delegate handler) =>
            routes.MapMethods(pattern, [HttpMethods.Post], handler);

        public RouteHandlerBuilder MapPut([StringSyntax("Route")] string pattern, Delegate handler) =>
            routes.MapMethods(pattern, [HttpMethods.Put], handler);

        public RouteHandlerBuilder MapPatch([StringSyntax("Route")] string pattern, Delegate handler) =>
            routes.MapMethods(pattern, [HttpMethods.Patch], handler);

        public RouteHandlerBuilder MapDelete([StringSyntax("Route")] string pattern, Delegate handler) =>
            routes.MapMethods(pattern, [HttpMethods.Delete], handler);

        public RouteHandlerBuilder MapMethods(
            [StringSyntax("Route")] string pattern,
            string[] methods,
            Delegate handler
        ) =>
            RouteHandlerServices.Map(
                routes,
                pattern,
                handler,
                methods,
                RequestDelegateFactory.InferMetadata,
                CompileOnFirstRequest
            );

        /// <summary>
        /// Builds the mapped endpoints once, before the background workers compete for the CPU. Otherwise, routing
        /// builds them during the first request, and authorization builds its own copy.
        /// </summary>
        public void BuildEndpoints()
        {
            var cached = new CompositeEndpointDataSource([.. routes.DataSources]);
            routes.DataSources.Clear();
            routes.DataSources.Add(cached);
            _ = cached.Endpoints;
        }
    }

    static RequestDelegateResult CompileOnFirstRequest(
        Delegate handler,
        RequestDelegateFactoryOptions options,
        RequestDelegateMetadataResult? metadata
    )
    {
        var compiled = new Lazy<RequestDelegate>(() =>
            RequestDelegateFactory.Create(handler, options, metadata).RequestDelegate
        );
        return new RequestDelegateResult(http => compiled.Value(http), []);
    }
}
