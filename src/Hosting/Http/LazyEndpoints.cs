using System.Diagnostics.CodeAnalysis;

namespace Pipeline.Hosting.Http;

/// <summary>
/// Versions of ASP.NET Core's <c>MapGet</c> and its siblings that compile a handler's parameter binding and filters on
/// its first request. ASP.NET Core compiles all handlers before it serves any, which takes seconds. Metadata, such as
/// the required scope, is not deferred.
/// </summary>
static class LazyEndpoints
{
    extension(IEndpointRouteBuilder routes)
    {
        public RouteHandlerBuilder MapLazyGet([StringSyntax("Route")] string pattern, Delegate handler) =>
            routes.MapLazyMethods(pattern, [HttpMethods.Get], handler);

        public RouteHandlerBuilder MapLazyPost([StringSyntax("Route")] string pattern, Delegate handler) =>
            routes.MapLazyMethods(pattern, [HttpMethods.Post], handler);

        public RouteHandlerBuilder MapLazyPut([StringSyntax("Route")] string pattern, Delegate handler) =>
            routes.MapLazyMethods(pattern, [HttpMethods.Put], handler);

        public RouteHandlerBuilder MapLazyPatch([StringSyntax("Route")] string pattern, Delegate handler) =>
            routes.MapLazyMethods(pattern, [HttpMethods.Patch], handler);

        public RouteHandlerBuilder MapLazyDelete([StringSyntax("Route")] string pattern, Delegate handler) =>
            routes.MapLazyMethods(pattern, [HttpMethods.Delete], handler);

        public RouteHandlerBuilder MapLazyMethods(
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
        options.EndpointBuilder!.Metadata.Add(new LazyHandler(compiled));
        return new RequestDelegateResult(http => compiled.Value(http), []);
    }
}

/// <summary>
/// Endpoint metadata with which a test compiles every handler. Otherwise, an error in that step, for example in a
/// filter factory, would be noticed only on the route's first request.
/// </summary>
sealed record LazyHandler(Lazy<RequestDelegate> Compiled);
