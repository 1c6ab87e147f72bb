using System.Net;
using System.Net.Sockets;
using Pipeline.Contracts.Client;
using Pipeline.Contracts.Events;

namespace Pipeline.Unit.Tests.Contracts.Client;

/// <summary>Responses that don't come from Ingest. Deploy.Tests runs the producer against the real one.</summary>
public sealed class PipelineProducerTests
{
    const string Accepted = """{"total_count":1,"results":[]}""";

    readonly PipelineEvent[] _events =
    [
        new()
        {
            Type = EventType.Error,
            Timestamp = DateTimeOffset.UnixEpoch,
            UserId = "ada",
            ProjectId = "streets",
            Data = [],
        },
    ];

    [Theory]
    [InlineData(200, "<html>Sign in</html>")]
    [InlineData(200, "")]
    [InlineData(200, "[]")]
    [InlineData(200, """{"total_count":2,"results":[]}""")]
    [InlineData(200, """{"total_count":1}""")]
    [InlineData(302, "")]
    [InlineData(404, "Not found")]
    public async Task A_response_of_another_server_acknowledges_nothing_and_ends_the_call(int status, string body)
    {
        using var proxy = new Proxy((status, body, null));

        var result = await new PipelineProducer(proxy.Client).SendAsync(_events);

        Assert.Equal((0, 1), (result.Accepted, proxy.Requests.Count));
        Assert.Equal(_events, result.Unsent);
        Assert.StartsWith($"HTTP {status} ", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(408)]
    [InlineData(429)]
    [InlineData(502)]
    public async Task A_temporary_error_of_a_proxy_is_retried_at_the_same_path(int status)
    {
        using var proxy = new Proxy((status, "Try again", "Sat, 01 Jan 2000 00:00:00 GMT"), (200, Accepted, null));

        var result = await new PipelineProducer(proxy.Client).SendAsync(_events);

        Assert.Equal((1, null), (result.Accepted, result.Error));
        Assert.Equal(["/pipeline/api/v1/events/batch", "/pipeline/api/v1/events/batch"], proxy.Requests);
    }

    [Theory]
    [InlineData("3600")]
    [InlineData("Fri, 01 Jan 2500 00:00:00 GMT")]
    public async Task A_Retry_After_beyond_the_timeout_ends_the_call_without_waiting(string retryAfter)
    {
        using var proxy = new Proxy((429, "", retryAfter));

        Assert.Equal(_events, (await new PipelineProducer(proxy.Client).SendAsync(_events)).Unsent);
    }

    [Fact]
    public async Task A_server_that_is_down_is_named_without_the_password_of_its_address()
    {
        var port = Ports.Free();
        var producer = new PipelineProducer(new Uri($"http://ada:secret@127.0.0.1:{port}"))
        {
            RetryTimeout = TimeSpan.Zero,
        };

        var result = await producer.SendAsync(_events);

        Assert.Equal(_events, result.Unsent);
        Assert.StartsWith($"No response from 127.0.0.1:{port}: ", result.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", result.Error, StringComparison.Ordinal);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => producer.SendAsync(_events, new(canceled: true)));
    }

    [Fact]
    public async Task A_connection_that_is_reset_as_it_opens_is_retried()
    {
        using var proxy = new Proxy((Proxy.Reset, "", null), (200, Accepted, null));

        Assert.Equal(1, (await new PipelineProducer(proxy.Client).SendAsync(_events)).Accepted);
    }

    [Fact]
    public void A_malformed_address_or_key_is_rejected_without_showing_the_key()
    {
        using var withoutAddress = new HttpClient();
        Assert.Throws<ArgumentException>(() => new PipelineProducer(withoutAddress));
        Assert.Throws<ArgumentException>(() => new PipelineProducer(new Uri("localhost:8080")));
        var error = Assert.Throws<ArgumentException>(() =>
            new PipelineProducer(new Uri("http://localhost"), "top\nsecret")
        );
        Assert.DoesNotContain("secret", error.Message, StringComparison.Ordinal);
    }

    sealed class Proxy(params (int Status, string Body, string? RetryAfter)[] responses) : HttpMessageHandler
    {
        /// <summary>As a status, it throws what .NET's handler throws for a connection that was reset at once.</summary>
        public const int Reset = 0;

        public List<string> Requests { get; } = [];

        public HttpClient Client => new(this) { BaseAddress = new Uri("http://localhost/pipeline") };

        protected override Task<HttpResponseMessage> SendAsync(
            HttpRequestMessage request,
            CancellationToken cancellationToken
        )
        {
            var (status, body, retryAfter) = responses[Requests.Count];
            Requests.Add(request.RequestUri!.AbsolutePath);
            if (status == Reset)
                throw new SocketException((int)SocketError.NotConnected);
            var response = new HttpResponseMessage((HttpStatusCode)status) { Content = new StringContent(body) };
            if (retryAfter is not null)
                response.Headers.Add("Retry-After", retryAfter);
            return Task.FromResult(response);
        }
    }
}
