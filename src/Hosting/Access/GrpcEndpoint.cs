namespace Pipeline.Hosting.Access;

/// <summary>
/// Endpoint metadata that exempts gRPC calls from the checks of names and origins. They need HTTP/2, which browsers use
/// only with a valid certificate, and a content type that needs a CORS preflight.
/// </summary>
sealed class GrpcEndpoint
{
    public static bool IsCalled(HttpContext http) =>
        http.GetEndpoint()?.Metadata.GetMetadata<GrpcEndpoint>() is not null
        && (HttpProtocol.IsHttp2(http.Request.Protocol) || HttpProtocol.IsHttp3(http.Request.Protocol));
}
