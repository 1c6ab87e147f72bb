using System.Net.Sockets;
using Pipeline.Contracts.Tls;
using Pipeline.Hosting.Engines;
using Pipeline.Hosting.Workers;

namespace Pipeline.Operations.Discovery;

/// <summary>Probes the readiness of every engine, and moves requests away from engines that hang.</summary>
sealed partial class EngineProbeWorker(
    EngineDirectory directory,
    DiscoveryOptions options,
    TimeProvider clock,
    ILogger<EngineProbeWorker> log
) : PeriodicWorker(clock, log)
{
    readonly Dictionary<Engine, Task> _probes = [];
    readonly HttpClient _http = new(
        new ConnectErrors(new SocketsHttpHandler { AllowAutoRedirect = false, Proxy = directory.Proxy })
    )
    {
        Timeout = options.ProbeTimeout,
    };

    /// <summary>A lone engine gets every request anyway, so it is probed less often while it is ready.</summary>
    protected override TimeSpan Interval =>
        EngineDirectory.ProbeInterval * (directory.Known is [{ Engine.Health: EngineHealth.Ready }] ? 3 : 1);

    protected override string FailureMessage => "Probing an analysis engine failed and will be retried.";

    /// <summary>Doesn't wait for running probes, so an engine that hangs doesn't delay the others.</summary>
    protected override Task RunOnceAsync(CancellationToken cancellationToken)
    {
        var finished = _probes.Where(p => p.Value.IsCompleted).ToList();
        finished.ForEach(p => _probes.Remove(p.Key));
        foreach (var known in directory.Known.Where(k => !_probes.ContainsKey(k.Engine)))
            _probes[known.Engine] = ProbeAsync(known.Engine, cancellationToken);
        return Task.WhenAll(finished.Select(p => p.Value));
    }

    public async Task ProbeAsync(Engine engine, CancellationToken cancellationToken)
    {
        var (health, error) = await ReadHealthAsync(engine, cancellationToken);
        if (error is not null && health != engine.Health)
            LogLeftOut(Logger, engine.Address, error);
        else if (error is null && engine.ProbeError is not null)
            LogBack(Logger, engine.Address);
        (engine.Health, engine.ProbeError) = (health, error);
        // If no other engine responds, waiting is the requests' best chance.
        if (health == EngineHealth.Hung && directory.Engines.Any(e => e.Health <= EngineHealth.NotReady))
            await engine.AbandonRequestsAsync();
    }

    async Task<(EngineHealth, string? Error)> ReadHealthAsync(Engine engine, CancellationToken cancellationToken)
    {
        try
        {
            using var request = engine.NewRequest(HttpMethod.Get, "health/ready");
            using var response = await _http.SendAsync(request, cancellationToken);
            engine.MarkAlive();
            engine.Weight =
                response.Headers.TryGetValues(Engine.WeightHeader, out var values)
                && int.TryParse(values.First(), out var weight)
                    ? Math.Clamp(weight, 1, DiscoveryOptions.WeightMax)
                    : 1;
            return (response.IsSuccessStatusCode ? EngineHealth.Ready : EngineHealth.NotReady, null);
        }
        catch (Exception e)
            when (e is HttpRequestException or IOException or OperationCanceledException
                && !cancellationToken.IsCancellationRequested
            )
        {
            // An engine that shuts down rejects connections, but it finishes its requests.
            if (e.GetBaseException() is SocketException { SocketErrorCode: SocketError.ConnectionRefused })
                engine.MarkAlive();
            return (
                engine.TimeSinceAlive >= options.ProbeTimeout ? EngineHealth.Hung : EngineHealth.Unreachable,
                e is OperationCanceledException
                    ? $"No response to a probe within {options.ProbeTimeout.TotalSeconds} s."
                    : Reason.Of(e)
            );
        }
    }

    public override void Dispose()
    {
        base.Dispose();
        _http.Dispose();
    }

    [LoggerMessage(270, LogLevel.Warning, "The analysis engine {Address} is left out until it responds: {Reason}")]
    static partial void LogLeftOut(ILogger log, Uri address, string reason);

    [LoggerMessage(271, LogLevel.Information, "The analysis engine {Address} responds again.")]
    static partial void LogBack(ILogger log, Uri address);
}
