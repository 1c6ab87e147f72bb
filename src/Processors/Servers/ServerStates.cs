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
sealed class ServerStates(IEnumerable<IServerStateReader> readers, TimeProvider clock)
{
    static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Queries the servers in parallel. One failure or timeout doesn't hide the other results.</summary>
    public async Task<IReadOnlyList<ServerState>> ReadAsync(CancellationToken cancellationToken)
    {
        var states = await Task.WhenAll(readers.Select(s => ReadAsync(s, cancellationToken)));
        return [.. states.SelectMany(s => s).OrderBy(s => Array.IndexOf(Dependencies.All, s.Server))];
    }

    async Task<IReadOnlyList<ServerState>> ReadAsync(IServerStateReader reader, CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(ReadTimeout, clock);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            return await reader.ReadAsync(linked.Token);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            var problem = deadline.IsCancellationRequested ? "the request timed out" : e.Message;
            return [new ServerState(reader.Server, null, Problem: problem)];
        }
    }
}
