using System.Diagnostics;
using System.Net.Http.Headers;
using System.Text;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Pipeline.Features.Connectors.LabelStudio;
using Pipeline.Features.Connectors.Tools;
using Pipeline.Helpers.Connectors;

namespace Pipeline.Unit.Tests.Features.Connectors;

public sealed class ToolHttpTests
{
    const string Token = "a-secret-token";

    static Task<ToolServer> StartAsync() => ToolServer.StartAsync(http => http.Response.WriteAsync("{}"));

    static ToolHttp Client(ToolServer server)
    {
        var http = server.Connect(LabelStudioClient.Kind, Token).Http;
        http.Authorize = (_, _) => new(new AuthenticationHeaderValue("Bearer", Token));
        return http;
    }

    static Task<ToolException> FailsAsync(ToolServer server) =>
        Assert.ThrowsAsync<ToolException>(async () => (await Client(server).GetAsync("api/", default)).RequireJson());

    [Theory]
    [InlineData(429)]
    [InlineData(500)]
    [InlineData(503)]
    public async Task A_temporary_failure_is_retried(int status)
    {
        await using var server = await StartAsync();
        server.Fail("/api", status, times: 2);
        Assert.Equal(200, (await Client(server).GetAsync("api/", default)).Status);
        Assert.Equal(3, server.Requests.Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_failing_login_uses_the_attempts_of_the_request_that_needs_it(bool failsFast)
    {
        await using var server = await StartAsync();
        server.Fail("/api", 503, times: 100);
        var http = Client(server);
        http.Authorize = new LabelStudioLogin(http, Token).AuthorizeAsync;

        var error = await Assert.ThrowsAsync<ToolException>(() =>
            failsFast ? http.GetOrFailFastAsync("api/", default) : http.GetAsync("api/", default)
        );

        Assert.Equal(ToolException.Failed, error.Code);
        Assert.Equal(Enumerable.Repeat("POST /api/token/refresh/", 5), server.Requests);
    }

    [Fact]
    public async Task A_short_Retry_After_is_honored_and_a_long_one_fails_the_sync()
    {
        await using var server = await StartAsync();
        server.Fail("/api", 429, retryAfter: "2");
        var started = Stopwatch.GetTimestamp();
        await Client(server).GetAsync("api/", default);
        Assert.True(Stopwatch.GetElapsedTime(started) > TimeSpan.FromSeconds(1.9));

        server.Fail("/api", 429, retryAfter: "3600");
        var error = await FailsAsync(server);
        Assert.Equal(
            (ToolException.RateLimited, TimeSpan.FromHours(1), 3),
            (error.Code, error.RetryAfter, server.Requests.Count)
        );
    }

    [Theory]
    [InlineData(302)]
    [InlineData(307)]
    public async Task A_redirect_to_another_origin_is_reported_and_not_followed(int status)
    {
        await using var other = await StartAsync();
        await using var server = await ToolServer.StartAsync(http =>
        {
            (http.Response.StatusCode, http.Response.Headers.Location) = (status, $"{other.Url}api/?token={Token}");
            return Task.CompletedTask;
        });
        var error = await FailsAsync(server);
        await Assert.ThrowsAsync<ToolException>(() => Client(server).LogInAsync("api/", new { Token }, default));
        Assert.Equal(ToolException.Redirected, error.Code);
        Assert.Contains(other.Url.Authority, error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(Token, error.Message, StringComparison.Ordinal);
        Assert.Empty(other.Requests);
    }

    [Fact]
    public async Task A_redirect_within_the_origin_is_followed_but_not_forever()
    {
        await using var server = await ToolServer.StartAsync(http =>
        {
            if (http.Request.Path == "/new")
                return http.Response.WriteAsync("{}");
            http.Response.Redirect(http.Request.Path == "/old" ? "/new" : "/api/");
            return Task.CompletedTask;
        });
        Assert.Equal(200, (await Client(server).GetAsync("old", default)).Status);
        Assert.Equal(ToolException.UnexpectedResponse, (await FailsAsync(server)).Code);
    }

    [Fact]
    public async Task A_URL_from_a_response_is_requested_from_the_tool_itself()
    {
        await using var other = await StartAsync();
        await using var server = await StartAsync();
        await Client(server).GetAsync($"{other.Url}api/next?page=2", default);
        await Client(server).GetAsync($"//{other.Url.Authority}/result", default);
        Assert.Equal(["GET /api/next?page=2", "GET /result"], server.Requests);
        Assert.Empty(other.Requests);
    }

    [Theory]
    [InlineData(200, "<html>Sign in with a-secret-token</html>", ToolException.UnexpectedResponse)]
    [InlineData(401, """{"detail":"a-secret-token is invalid"}""", ToolException.TokenRejected)]
    [InlineData(403, """{"task_data_password":"a-secret-token"}""", ToolException.Forbidden)]
    public async Task An_error_has_a_code_and_no_token(int status, string body, string code)
    {
        await using var server = await ToolServer.StartAsync(http =>
        {
            http.Response.StatusCode = status;
            return http.Response.WriteAsync(body);
        });
        var error = await FailsAsync(server);
        Assert.Equal(code, error.Code);
        Assert.DoesNotContain(Token, error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("SSH-2.0-private\r\n")]
    [InlineData("HTTP/1.1 200 OK\r\nprivate\r\n\r\n")]
    [InlineData("HTTP/1.1 200 OK\r\nprivate name: 1\r\n\r\n")]
    [InlineData("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\n{private\r\n")]
    public async Task A_response_that_is_not_HTTP_is_not_quoted(string response)
    {
        await using var server = await ToolServer.StartAsync(http =>
            http.Features.Get<IConnectionSocketFeature>()!.Socket.SendAsync(Encoding.ASCII.GetBytes(response))
        );
        var error = await Assert.ThrowsAsync<ToolException>(() => Client(server).GetOrFailFastAsync("api/", default));
        Assert.Equal(ToolException.Unreachable, error.Code);
        Assert.Contains("valid HTTP", error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("private", error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_response_that_exceeds_the_size_limit_is_not_read()
    {
        await using var server = await ToolServer.StartAsync(async http =>
        {
            http.Response.ContentLength = ToolHttp.JsonBytesMax + 1;
            await http.Response.WriteAsync("[");
            await Task.Delay(Timeout.Infinite, http.RequestAborted);
        });
        Assert.Equal(ToolException.TooLarge, (await FailsAsync(server)).Code);
    }
}
