using Pipeline.Hosting.Access;

namespace Pipeline.Hosting.Engines;

/// <summary>The result of an engine's last probe. The values are ordered from best to worst.</summary>
enum EngineHealth
{
    Ready,

    /// <summary>The engine is starting, stopping or can't reach a dependency. It may still run analyses.</summary>
    NotReady,
    Unreachable,
    Hung,
}

/// <summary>The state of an analysis engine, as seen by one Ingest instance.</summary>
/// <param name="address">Ends with a slash.</param>
/// <param name="host">The DNS name that resolved to the address, or null. A TLS certificate must match it.</param>
sealed class Engine(Uri address, string? host, TimeProvider clock)
{
    /// <summary>The header in which an engine's readiness response reports its weight.</summary>
    public const string WeightHeader = "X-Engine-Weight";

    CancellationTokenSource _abandon = new();
    int _pending;
    long _responses,
        _lastAliveAt = clock.GetTimestamp();
    Failure? _failure;

    sealed record Failure(string Error, DateTimeOffset AvoidUntil);

    public Uri Address => address;

    public int Weight { get; set; } = 1;

    public EngineHealth Health { get; set; } = EngineHealth.NotReady;

    public string? ProbeError { get; set; }

    /// <summary>The number of requests that are waiting for the engine's response.</summary>
    public int Pending => Volatile.Read(ref _pending);

    /// <summary>The number of requests that the engine has responded to, excluding probes.</summary>
    public long Responses => Volatile.Read(ref _responses);

    public TimeSpan TimeSinceAlive => clock.GetElapsedTime(Volatile.Read(ref _lastAliveAt));

    /// <summary>The error of the last probe or of a recent request, or null.</summary>
    public string? LastError =>
        ProbeError ?? (_failure is { } failure && failure.AvoidUntil > clock.GetUtcNow() ? failure.Error : null);

    /// <summary>Canceled when the pending requests should go to another engine.</summary>
    public CancellationToken Abandoned => Volatile.Read(ref _abandon).Token;

    public HttpRequestMessage NewRequest(HttpMethod method, string path)
    {
        var request = new HttpRequestMessage(method, new Uri(address, path)) { Headers = { Host = host } };
        request.Headers.Add(HostNameCheck.ClientHeader, "ingest");
        return request;
    }

    public void BeginRequest() => Interlocked.Increment(ref _pending);

    public void EndRequest() => Interlocked.Decrement(ref _pending);

    public void RecordResponse()
    {
        Interlocked.Increment(ref _responses);
        MarkAlive();
    }

    public void MarkAlive() => Volatile.Write(ref _lastAliveAt, clock.GetTimestamp());

    public void RecordFailure(string error, TimeSpan avoidFor) => _failure = new(error, clock.GetUtcNow() + avoidFor);

    public Task AbandonRequestsAsync() => Interlocked.Exchange(ref _abandon, new()).CancelAsync();
}
