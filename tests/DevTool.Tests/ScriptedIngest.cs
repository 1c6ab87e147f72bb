using System.Net;
using System.Text.Json;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Pipeline.DevTool.Tests;

/// <summary>The response to one request.</summary>
/// <param name="RetryIndexes">The indexes of the events that the client must retry.</param>
sealed record ScriptedResponse(
    HttpStatusCode Status = HttpStatusCode.OK,
    string? RetryAfter = null,
    params int[] RetryIndexes
);

/// <summary>
/// A fake Ingest on loopback that simulates lasting failures. It returns the scripted responses in order, and then
/// accepts everything.
/// </summary>
sealed class ScriptedIngest : IAsyncDisposable
{
    readonly WebApplication _host;
    readonly Queue<ScriptedResponse> _script;
    readonly Lock _sync = new();

    ScriptedIngest(IEnumerable<ScriptedResponse> script)
    {
        _script = new Queue<ScriptedResponse>(script);
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        _host = builder.Build();
        _host.MapPost("/api/v1/events/batch", RespondAsync);
    }

    public Uri Url => new(_host.Urls.Single());

    /// <summary>The events of each request.</summary>
    public List<string[]> Requests { get; } = [];

    /// <summary>The accepted events. An event appears once for each time that it was accepted.</summary>
    public List<string> Accepted { get; } = [];

    public static async Task<ScriptedIngest> StartAsync(params IEnumerable<ScriptedResponse> script)
    {
        var ingest = new ScriptedIngest(script);
        await ingest._host.StartAsync();
        return ingest;
    }

    async Task RespondAsync(HttpContext http)
    {
        using var body = await JsonDocument.ParseAsync(http.Request.Body);
        string[] events = [.. body.RootElement.GetProperty("events").EnumerateArray().Select(e => e.GetRawText())];
        ScriptedResponse? response;
        lock (_sync)
        {
            response = _script.TryDequeue(out var next) ? next : new ScriptedResponse();
            Requests.Add(events);
            if (response.Status == HttpStatusCode.OK)
                Accepted.AddRange(events.Where((_, i) => !response.RetryIndexes.Contains(i)));
        }
        http.Response.StatusCode = (int)response.Status;
        if (response.RetryAfter is not null)
            http.Response.Headers.RetryAfter = response.RetryAfter;
        await http.Response.WriteAsJsonAsync(
            new
            {
                detail = "The log holds what PostgreSQL has not taken yet.",
                processed_count = events.Length - response.RetryIndexes.Length,
                total_count = events.Length,
                results = response.RetryIndexes.Select(i => new
                {
                    index = i,
                    verdict = "retry",
                    reason = "not_acknowledged",
                }),
            }
        );
    }

    public ValueTask DisposeAsync() => _host.DisposeAsync();
}
