using System.Text.RegularExpressions;
using Pipeline.Hosting.Http;

namespace Pipeline.Hosting.Access;

/// <summary>A host name or an origin that was rejected, and how to allow it.</summary>
sealed record RejectedSource(string Subject, string Problem, string Fix);

/// <summary>
/// Rejects host names and origins, and reports each in the response, the log and <c>/health</c>. The status is 403,
/// because trackers drop their events after a 400. Anyone can send these values, so their size and number are limited.
/// </summary>
sealed partial class RejectedSources(TimeProvider clock, ILogger<RejectedSources> log)
{
    const int MaxSources = 20,
        MaxLength = 300;

    static readonly TimeSpan KeptFor = TimeSpan.FromHours(1);

    readonly Dictionary<RejectedSource, long> _lastRejectedAt = [];

    public List<RejectedSource> Recent
    {
        get
        {
            lock (_lastRejectedAt)
            {
                RemoveExpired();
                return [.. _lastRejectedAt.Keys];
            }
        }
    }

    public Task RejectNameAsync(HttpContext http, string name) =>
        RejectAsync(http, "unknown_host", "for the host name", name, "add it to Pipeline:Auth:HostNames");

    public Task RejectOriginAsync(HttpContext http, string origin, string fix) =>
        RejectAsync(
            http,
            "foreign_page",
            "from a web page with the origin",
            origin,
            // Every website can get the origin null, so never suggest listing it.
            origin.Split("://")
                is [_, not ""]
                ? fix
                : "serve the page over HTTP instead of from a file or a sandbox"
        );

    Task RejectAsync(HttpContext http, string code, string kind, string value, string fix)
    {
        value = UnsafeCharacter().Replace(value[..Math.Min(value.Length, MaxLength)], "?");
        var source = new RejectedSource(value, $"rejected a request {kind} {value}", $"if it is yours, {fix}");
        var message = $"Pipeline rejected a request {kind} {value}. If it is yours, {fix}.";
        lock (_lastRejectedAt)
        {
            RemoveExpired();
            if (_lastRejectedAt.ContainsKey(source))
                _lastRejectedAt[source] = clock.GetTimestamp();
            else if (_lastRejectedAt.Count < MaxSources && _lastRejectedAt.TryAdd(source, clock.GetTimestamp()))
                log.SourceRejected(message);
        }
        return new Problem(403, code, message).WriteAsync(http);
    }

    void RemoveExpired()
    {
        foreach (var (source, at) in _lastRejectedAt)
            if (clock.GetElapsedTime(at) > KeptFor)
                _lastRejectedAt.Remove(source);
    }

    [GeneratedRegex(@"[^A-Za-z0-9._:/\[\]-]")]
    private static partial Regex UnsafeCharacter();
}
