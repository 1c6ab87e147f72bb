using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Pipeline.Hosting.Telemetry;

namespace Pipeline.Unit.Tests.Hosting;

public sealed class RequestTracesTests : IAsyncLifetime
{
    readonly ConcurrentBag<Activity> _spans = [];
    readonly HttpClient _client = new();
    readonly ActivityListener _listener;
    WebApplication _app = null!;

    public RequestTracesTests()
    {
        _listener = new()
        {
            ShouldListenTo = source => source.Name == RequestTraces.SourceName,
            Sample = (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = _spans.Add,
        };
        ActivitySource.AddActivityListener(_listener);
    }

    public async ValueTask InitializeAsync()
    {
        var builder = WebApplication.CreateSlimBuilder(
            new WebApplicationOptions { EnvironmentName = Environments.Production }
        );
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.Services.AddSingleton<IStartupFilter, RequestTraces>();
        _app = builder.Build();
        _app.MapMethods("things/{id}", ["GET", "BREW"], (string id) => id);
        _app.MapGet("/fails", string () => throw new InvalidOperationException("no"));
        await _app.StartAsync();
        _client.BaseAddress = new Uri(_app.Urls.Single());
    }

    [Theory]
    [InlineData("GET", "things/7", "GET /things/{id}", "GET", 200, null)]
    [InlineData("BREW", "things/7", "HTTP /things/{id}", "_OTHER", 200, null)]
    [InlineData("GET", "nowhere", "GET", "GET", 404, null)]
    [InlineData("GET", "fails", "GET /fails", "GET", 500, "System.InvalidOperationException")]
    public async Task A_span_describes_the_request_and_the_response(
        string method,
        string path,
        string name,
        string shown,
        int status,
        string? error
    )
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        using var response = await _client.SendAsync(request, TestContext.Current.CancellationToken);
        Assert.Equal(status, (int)response.StatusCode);
        // A listener receives the spans of every server in the process.
        var span = await Until.DoneAsync(
            "the span has ended",
            () =>
                Task.FromResult(
                    _spans.FirstOrDefault(s => Equals(s.GetTagItem("server.port"), _client.BaseAddress!.Port))
                ),
            found => found is not null
        );
        Assert.Equal(name, span!.DisplayName);
        Assert.Equal(
            [shown, $"/{path}", status, error, "1.1"],
            new[]
            {
                "http.request.method",
                "url.path",
                "http.response.status_code",
                "error.type",
                "network.protocol.version",
            }.Select(span.GetTagItem)
        );
        Assert.Equal(status >= 500 ? ActivityStatusCode.Error : ActivityStatusCode.Unset, span.Status);
    }

    public async ValueTask DisposeAsync()
    {
        _listener.Dispose();
        _client.Dispose();
        await _app.DisposeAsync();
    }
}
