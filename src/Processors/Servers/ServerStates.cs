using Pipeline.Hosting.Health;

namespace Pipeline.Processors.Servers;

/// <summary>Reads the versions and disk usage of all servers on demand.</summary>
static class ServerStates
{
    static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    /// <summary>
    /// Queries the servers in parallel. A server that fails or times out doesn't hide the others' results.
    /// </summary>
    public static async Task<IReadOnlyList<ServerState>> ReadAsync(
        IEnumerable<IServerStates> servers,
        TimeProvider clock,
        CancellationToken stop
    )
    {
        var states = await Task.WhenAll(servers.Select(s => ReadAsync(s, clock, stop)));
        return [.. states.SelectMany(s => s).OrderBy(s => Array.IndexOf(Dependencies.All, s.Server))];
    }

    static async Task<IReadOnlyList<ServerState>> ReadAsync(
        IServerStates servers,
        TimeProvider clock,
        CancellationToken stop
    )
    {
        using var deadline = new CancellationTokenSource(Patience, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, stop);
        try
        {
            return await servers.ReadAsync(either.Token);
        }
        catch (Exception e) when (!stop.IsCancellationRequested)
        {
            return
            [
                new ServerState(
                    servers.Server,
                    null,
                    Problem: deadline.IsCancellationRequested ? "the request timed out" : e.Message
                ),
            ];
        }
    }
}
