using System.Net;
using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Http;
using Pipeline.Sinks.Influx;
using Pipeline.Support;

namespace Pipeline.Sinks.Tests.Influx;

/// <summary>The client library must report errors and protect the token like our own requests do.</summary>
public sealed class InfluxV2ApiTests : IAsyncLifetime
{
    const string Token = "secret-token",
        CountHeader =
            "#datatype,string,long,long\r\n#group,false,false,false\r\n#default,_result,,\r\n,result,table,_value\r\n";

    static readonly DateTime Noon = new(2024, 5, 1, 12, 0, 0, DateTimeKind.Utc);
    static readonly BucketPolicy Policy = new("1", TimeSpan.FromDays(1), TimeSpan.FromHours(1)) { OrgId = "2" };

    FakeInflux _server = null!;
    InfluxConnection _connection = null!;

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        _server = await FakeInflux.StartAsync("v2.7.12");
        _connection = Connect(_server.Url, TimeSpan.FromMinutes(1));
    }

    public async ValueTask DisposeAsync()
    {
        _connection.Dispose();
        await _server.DisposeAsync();
    }

    static InfluxConnection Connect(Uri url, TimeSpan timeout) =>
        new(new InfluxOptions { Url = url, Token = Token }, timeout);

    static Func<Task>[] Calls(InfluxV2Api api, CancellationToken cancellationToken) =>
        [
            () => api.FindBucketAsync("b", cancellationToken),
            () => api.CreateReadTokenAsync(Policy, "reads b", cancellationToken),
            () => api.CountAsync("script", [], cancellationToken),
            () => api.CreateBucketAsync("b", Policy, cancellationToken),
            () => api.SetRetentionAsync("1", TimeSpan.FromDays(2), null, cancellationToken),
            () => api.DeleteAsync("b", "a=\"b\"", 0, 1, cancellationToken),
        ];

    void Respond(int status, string body) =>
        _server.Respond = http =>
        {
            http.Response.StatusCode = status;
            return http.Response.WriteAsync(body);
        };

    /// <summary>An erasure's scan can take minutes. Waiting out HttpClient's default would take 100 seconds.</summary>
    [Fact]
    public void Only_the_connection_limits_the_duration_of_a_call()
    {
        Assert.Equal(Timeout.InfiniteTimeSpan, ClientOf(_connection.V2).Timeout);

        [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_http")]
        static extern ref HttpClient ClientOf(InfluxV2Api api);
    }

    [Theory]
    [InlineData(401, true)]
    [InlineData(404, true)]
    [InlineData(429, false)]
    [InlineData(503, false)]
    public async Task An_error_has_the_status_and_the_body_but_not_the_token(int status, bool isRejection)
    {
        Respond(status, "<html>no</html>");
        foreach (var call in Calls(_connection.V2, Cancellation))
        {
            var error = await Assert.ThrowsAsync<InfluxUnavailableException>(call);
            Assert.Equal(
                ($"{status} <html>no</html>", (HttpStatusCode)status, isRejection),
                (error.Message, error.Status, error.IsRejection)
            );
            Assert.DoesNotContain(Token, error.ToString(), StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("<html>\r\n</html>")]
    [InlineData("{}")]
    [InlineData("[1,2,3]")]
    [InlineData("""{"buckets":[{}]}""")]
    public async Task A_malformed_response_throws_an_unavailable_error_that_is_not_a_rejection(string body)
    {
        Respond(200, body);
        // The other calls don't use the response.
        foreach (var call in Calls(_connection.V2, Cancellation)[..3])
            Assert.False((await Assert.ThrowsAsync<InfluxUnavailableException>(call)).IsRejection);
    }

    [Theory]
    [InlineData("", 0)]
    [InlineData("\r\n", 0)]
    [InlineData(CountHeader, 0)]
    [InlineData(CountHeader + ",,0,7\r\n\r\n", 7)]
    [InlineData(CountHeader + ",_result", null)]
    [InlineData(CountHeader + ",,0,many\r\n", null)]
    [InlineData("#datatype,string,string\r\n#group,true,true\r\n#default,,\r\n,error,reference\r\n,failed,\r\n", null)]
    public async Task A_count_is_a_number_or_an_error(string csv, int? count)
    {
        Respond(200, csv);
        if (count is null)
            await Assert.ThrowsAsync<InfluxUnavailableException>(() =>
                _connection.V2.CountAsync("script", [], Cancellation)
            );
        else
            Assert.Equal((long)count, await _connection.V2.CountAsync("script", [], Cancellation));
    }

    [Theory]
    [InlineData("x\") |> drop() //")]
    [InlineData("${user}\\")]
    [InlineData("2024-05-01T12:00:00Z")]
    [InlineData("é漢😀")]
    public async Task A_parameter_is_never_part_of_the_script(string text)
    {
        JsonNode? body = null;
        _server.Respond = async http => body = await JsonNode.ParseAsync(http.Request.Body);
        await _connection.V2.CountAsync("script", new() { ["user"] = text }, Cancellation);
        Assert.Equal("script", (string?)body!["query"]);
        Assert.Equal(text, (string?)body["extern"]!["body"]![0]!["assignment"]!["init"]!["value"]);
    }

    [Fact]
    public async Task The_token_is_not_sent_to_the_target_of_a_redirect()
    {
        await using var target = await FakeInflux.StartAsync("v2.7.12");
        var tokens = new List<string>();
        target.Respond = http =>
        {
            tokens.Add($"target: {http.Request.Headers.Authorization}");
            http.Response.StatusCode = 401;
            return Task.CompletedTask;
        };
        _server.Respond = http =>
        {
            tokens.Add($"server: {http.Request.Headers.Authorization}");
            http.Response.Redirect(target.Url.AbsoluteUri, permanent: false, preserveMethod: true);
            return Task.CompletedTask;
        };
        foreach (var call in Calls(_connection.V2, Cancellation))
            await Assert.ThrowsAsync<InfluxUnavailableException>(call);
        Assert.Equal([$"server: Token {Token}", "target: "], tokens.Distinct());
    }

    [Fact]
    public async Task A_timeout_is_an_outage_and_a_cancellation_is_not()
    {
        _server.Respond = http => Task.Delay(Timeout.Infinite, http.RequestAborted);
        using var shortTimeout = Connect(_server.Url, TimeSpan.FromMilliseconds(50));
        foreach (var call in Calls(shortTimeout.V2, Cancellation))
            Assert.Contains(
                "timed out",
                (await Assert.ThrowsAsync<InfluxUnavailableException>(call)).Message,
                StringComparison.Ordinal
            );
        using var canceled = new CancellationTokenSource(TimeSpan.FromMilliseconds(50));
        foreach (var call in Calls(_connection.V2, canceled.Token))
            await Assert.ThrowsAnyAsync<OperationCanceledException>(call);
    }

    [Fact]
    public async Task Requests_keep_the_path_of_the_base_url_and_escape_names()
    {
        using var proxied = Connect(new Uri(_server.Url, "influx/"), TimeSpan.FromMinutes(1));
        (string? Path, string? Name) seen = default;
        _server.Respond = http =>
        {
            seen = (http.Request.Path.Value, http.Request.Query["name"]);
            return http.Response.WriteAsync("""{"buckets":[]}""");
        };
        Assert.Null(await proxied.V2.FindBucketAsync("a+b&c=%2F é", Cancellation));
        Assert.Equal(("/influx/api/v2/buckets", "a+b&c=%2F é"), seen);
    }

    [Fact]
    public async Task A_read_token_reads_only_its_bucket()
    {
        if (TestServers.InfluxIsV1)
            Assert.Skip("This test needs InfluxDB 2. Set INFLUXD to its binary.");
        await using var store = await InfluxStore.CreateAsync($"reader_{Guid.NewGuid():N}");
        InfluxOptions Options(string token) =>
            new()
            {
                Url = store.Url,
                Org = TestServers.InfluxOrg,
                Bucket = store.Bucket,
                Token = token,
            };
        using var admin = new InfluxWriter(Options(store.Token));
        Assert.Null(await admin.EnsureBucketAsync("acme", Cancellation));
        var token = await admin.CreateReadTokenAsync("acme", Cancellation);

        using var reader = new InfluxErasure(Options(token!));
        Assert.Equal(0, await reader.CountAsync("acme", "u", Noon, Noon.AddHours(1), Cancellation));
        await Assert.ThrowsAsync<InfluxUnavailableException>(() =>
            reader.CountAsync("default", "u", Noon, Noon.AddHours(1), Cancellation)
        );
        await Assert.ThrowsAsync<InfluxUnavailableException>(() =>
            reader.DeleteAsync(InfluxErasure.Select("acme", Noon, Noon.AddHours(1)), Cancellation)
        );
    }
}
