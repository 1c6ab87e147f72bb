using System.Net.Sockets;
using Pipeline.Contracts;

namespace Pipeline.Unit.Tests.Contracts;

public sealed class ConnectErrorsTests
{
    [Fact]
    public async Task An_unwrapped_SocketException_becomes_a_connection_error()
    {
        using var http = new HttpClient(new ConnectErrors(new Reset()));
        var failure = await Assert.ThrowsAsync<HttpRequestException>(() =>
            http.GetAsync(new Uri("http://127.0.0.1/"), TestContext.Current.CancellationToken)
        );
        Assert.Equal(HttpRequestError.ConnectionError, failure.HttpRequestError);
        Assert.IsType<SocketException>(failure.InnerException);
    }

    /// <summary>
    /// Throws what the HTTP handler throws when it reads the remote endpoint of a connection that was already reset.
    /// </summary>
    sealed class Reset : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request,
            CancellationToken cancellationToken
        ) => throw new SocketException((int)SocketError.NotConnected);
    }
}
