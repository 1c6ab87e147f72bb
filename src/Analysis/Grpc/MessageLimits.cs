using Grpc.AspNetCore.Server;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Pipeline.Analysis.Grpc;

/// <summary>
/// Limits the total memory of incoming gRPC messages, and the time that each may take to arrive. It wraps the endpoint,
/// because the server buffers a whole message before the service sees the call.
/// </summary>
sealed class MessageLimits(AnalysisSettings settings, BinaryBodyBudget budget)
{
    const string StatusHeader = "grpc-status",
        Unknown = "2",
        Internal = "13";

    public void Apply(EndpointBuilder endpoint)
    {
        var next = endpoint.RequestDelegate!;
        var isAnalyze = endpoint.Metadata.Any(m =>
            m is GrpcMethodMetadata { Method.Name: nameof(AnalyticsGrpcService.Analyze) }
        );
        endpoint.RequestDelegate = context => InvokeAsync(context, next, isAnalyze ? new DataFieldReader() : null);
    }

    async Task InvokeAsync(HttpContext context, RequestDelegate next, DataFieldReader? data)
    {
        // IncomingMessage enforces its own size limit and timeout instead.
        context.Features.Get<IHttpMaxRequestBodySizeFeature>()?.MaxRequestBodySize = null;
        context.Features.Get<IHttpMinRequestBodyDataRateFeature>()?.MinDataRate = null;
        using var message = new IncomingMessage(
            context.Request.BodyReader,
            settings.GrpcMessageBytesMax,
            budget,
            settings.BodyTimeout,
            data
        );
        context.Features.Set(data);
        context.Features.Set<IRequestBodyPipeFeature>(message);
        BudgetedGzipProvider.CurrentMessage = message;
        await next(context);
        // gRPC's statuscodes.md specifies INTERNAL for a message that can't be parsed.
        var headers = context.Response.HasStarted
            ? context.Features.Get<IHttpResponseTrailersFeature>()?.Trailers
            : context.Response.Headers;
        if (headers is not null && headers[StatusHeader].ToString() == Unknown)
            headers[StatusHeader] = Internal;
    }
}
