using System.Net.Sockets;
using Pipeline.Contracts;

namespace Pipeline.Unit.Tests.Contracts;

public sealed class ConnectErrorsTests
{
    [Fact]
    public async Task A_bare_error_of_the_socket_is_a_failure_to_connect()
    {
        using var http = new HttpClient(new ConnectErrors(new Reset()));
        var failure = await Assert.ThrowsAsync<HttpRequestException>(() =>
            http.GetAsync(new Uri("http://127.0.0.1/"), TestContext.Current.CancellationToken)
        );
        Assert.Equal(HttpRequestError.ConnectionError, failure.HttpRequestError);
        Assert.IsType<SocketException>(failure.InnerException);
    }

    /// <summary>What the handler throws when it asks a connection that is already reset for its other end.</summary>
    sealed class Reset : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request,
            CancellationToken cancellationToken
        ) => throw new SocketException((int)SocketError.NotConnected);
    }
}
