using Pipeline.Faults.Requests;

namespace Pipeline.Faults.Harness;

/// <summary>
/// The load of a run: HTTP clients and direct Kafka producers, which are started and stopped together.
/// </summary>
sealed class FaultLoad(FaultRun run) : IAsyncDisposable
{
    readonly CancellationTokenSource _stop = new();
    readonly HttpClients _http = new(
        () => run.IngestAddress(),
        run.Ledger,
        run.Fault.FaultLoad,
        new Random(run.Random.Next())
    );
    Task _running = Task.CompletedTask;

    public HttpClients Http => _http;

    public DirectProducer Direct { get; } =
        new(run.Brokers, run.Topic.Name, run.Ledger, run.Fault.FaultLoad, new Random(run.Random.Next()));

    /// <summary>Null if the fault sends no analysis jobs.</summary>
    public RequestLoad? Requests { get; } = run.Fault.Requests is { } shape ? new RequestLoad(run, shape) : null;

    public void Start() =>
        _running = Task.WhenAll(
            _http.RunAsync(_stop.Token),
            Direct.RunAsync(_stop.Token),
            Requests?.RunAsync(_stop.Token) ?? Task.CompletedTask
        );

    /// <summary>Stops sending new data, and gives pending retries this long to finish.</summary>
    public async Task StopAsync(TimeSpan timeout)
    {
        await _stop.CancelAsync();
        await _running;
        await Task.WhenAll(
            _http.SettleAsync(timeout),
            Direct.SettleAsync(),
            Requests?.SettleAsync(timeout) ?? Task.CompletedTask
        );
    }

    public async ValueTask DisposeAsync()
    {
        await StopAsync(TimeSpan.Zero);
        _http.Dispose();
        Direct.Dispose();
        Requests?.Dispose();
        _stop.Dispose();
    }
}
