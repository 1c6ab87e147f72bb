using Pipeline.Hosting.Health;

namespace Pipeline.Hosting.Telemetry;

/// <summary>
/// The time that one consumer's batches spend waiting for each server. Consumers share their clients, so an
/// <see cref="AsyncLocal{T}"/> identifies the calling consumer.
/// </summary>
sealed class ServerWaits(TimeProvider clock)
{
    static readonly AsyncLocal<ServerWaits?> Current = new();

    public IReadOnlyDictionary<string, BusyTime> ByServer { get; } =
        Dependencies.All.ToDictionary(server => server, _ => new BusyTime(clock));

    /// <summary>Starts measuring the waits of the calling async method and of everything that it calls.</summary>
    public void Track() => Current.Value = this;

    public static async Task<T> TimeAsync<T>(string server, Func<Task<T>> call)
    {
        using var waiting = Current.Value?.ByServer.GetValueOrDefault(server)?.Start();
        // A nested call must not count twice. The caller's value is restored when this method returns.
        Current.Value = null;
        return await call();
    }
}
