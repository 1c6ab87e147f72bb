using System.Net.Sockets;

namespace Pipeline.Contracts;

/// <summary>
/// Wraps a <see cref="SocketException"/> in the <see cref="HttpRequestException"/> that callers expect.
/// <see cref="SocketsHttpHandler"/> doesn't do so if the server resets a connection right after accepting it.
/// </summary>
public sealed class ConnectErrors(HttpMessageHandler inner) : DelegatingHandler(inner)
{
    /// <inheritdoc/>
    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await base.SendAsync(request, cancellationToken);
        }
        catch (SocketException e)
        {
            throw new HttpRequestException(HttpRequestError.ConnectionError, e.Message, e);
        }
    }
}
