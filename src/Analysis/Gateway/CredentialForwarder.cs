using Pipeline.Hosting.Access;

namespace Pipeline.Analysis.Gateway;

/// <summary>
/// Forwards the caller's key and tenant to the engine, which checks the key again. The tenant determines which events
/// an analysis may read.
/// </summary>
sealed class CredentialForwarder(IHttpContextAccessor contextAccessor, HttpMessageHandler inner)
    : DelegatingHandler(inner)
{
    static readonly string[] CredentialHeaders = ["X-API-Key", "Authorization"];

    protected override Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        if (contextAccessor.HttpContext is { } http)
        {
            foreach (var name in CredentialHeaders)
                if (http.Request.Headers.TryGetValue(name, out var values))
                    request.Headers.TryAddWithoutValidation(name, [.. values]);
            request.Headers.TryAddWithoutValidation(AccessServices.TenantHeader, http.Tenant());
        }
        return base.SendAsync(request, cancellationToken);
    }
}
