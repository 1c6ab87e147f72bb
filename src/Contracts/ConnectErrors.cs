using System.Net.Sockets;

namespace Pipeline.Contracts;

/// <summary>
/// An HTTP handler that wraps a <see cref="SocketException"/> in an <see cref="HttpRequestException"/>, which callers
/// expect for every connection failure. <see cref="SocketsHttpHandler"/> throws the unwrapped exception if the server
/// resets a connection right after accepting it.
/// </summary>
sealed class ConnectErrors(HttpMessageHandler inner) : DelegatingHandler(inner)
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
