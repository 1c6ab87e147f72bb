using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Pipeline.Analysis.Grpc;

/// <summary>
/// Limits the total memory of incoming gRPC messages, and the time that each may take to arrive. It wraps the endpoint,
/// because the server buffers a whole message before the service sees the call.
/// </summary>
sealed class MessageLimits(AnalysisSettings settings, BinaryBodies inFlight)
{
    const string Status = "grpc-status",
        Unknown = "2",
        Internal = "13";

    public void Apply(EndpointBuilder endpoint)
    {
        var answer = endpoint.RequestDelegate!;
        endpoint.RequestDelegate = context => AnswerAsync(context, answer);
    }

    async Task AnswerAsync(HttpContext context, RequestDelegate answer)
    {
        // IncomingMessage enforces its own size limit and timeout instead.
        context.Features.Get<IHttpMaxRequestBodySizeFeature>()?.MaxRequestBodySize = null;
        context.Features.Get<IHttpMinRequestBodyDataRateFeature>()?.MinDataRate = null;
        using var message = new IncomingMessage(
            context.Request.BodyReader,
            settings.GrpcMessageBytesMax,
            inFlight,
            settings.BodyTimeout
        );
        context.Features.Set<IRequestBodyPipeFeature>(message);
        CountedGzip.Message = message;
        await answer(context);
        // gRPC's statuscodes.md specifies INTERNAL for a message that can't be parsed.
        var place = context.Response.HasStarted
            ? context.Features.Get<IHttpResponseTrailersFeature>()?.Trailers
            : context.Response.Headers;
        if (place is not null && place[Status].ToString() == Unknown)
            place[Status] = Internal;
    }
}
