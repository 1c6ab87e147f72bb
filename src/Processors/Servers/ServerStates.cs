using Pipeline.Hosting.Health;
using Pipeline.Operations.Health;

namespace Pipeline.Processors.Servers;

/// <summary>Reads the state of all servers of one dependency, such as Kafka's brokers.</summary>
interface IServerStateReader
{
    /// <summary>The dependency's name in <c>/health</c>.</summary>
    string Server { get; }

    Task<IReadOnlyList<ServerState>> ReadAsync(CancellationToken cancellationToken);
}

/// <summary>Reads the versions and disk usage of all servers on demand.</summary>
static class ServerStates
{
    static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Queries the servers in parallel. One failure or timeout doesn't hide the other results.</summary>
    public static async Task<IReadOnlyList<ServerState>> ReadAsync(
        IEnumerable<IServerStateReader> readers,
        TimeProvider clock,
        CancellationToken cancellationToken
    )
    {
        var states = await Task.WhenAll(readers.Select(s => ReadAsync(s, clock, cancellationToken)));
        return [.. states.SelectMany(s => s).OrderBy(s => Array.IndexOf(Dependencies.All, s.Server))];
    }

    static async Task<IReadOnlyList<ServerState>> ReadAsync(
        IServerStateReader reader,
        TimeProvider clock,
        CancellationToken cancellationToken
    )
    {
        using var deadline = new CancellationTokenSource(ReadTimeout, clock);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            return await reader.ReadAsync(linked.Token);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            return
            [
                new ServerState(
                    reader.Server,
                    null,
                    Problem: deadline.IsCancellationRequested ? "the request timed out" : e.Message
                ),
            ];
        }
    }
}
