using System.Net;
using System.Net.Sockets;

namespace Pipeline.Helpers;

public static class Ports
{
    /// <summary>
    /// Returns a free port that this process hasn't handed out yet. It is below the range that Linux uses for outgoing
    /// connections, so none of them takes it while a server starts.
    /// </summary>
    /// <param name="inARow">The number of consecutive ports that must be free.</param>
    public static int Free(int inARow = 1)
    {
        lock (Given)
            while (true)
            {
                var ports = Enumerable.Range(Random.Shared.Next(20_000, 32_000 - inARow), inARow).ToList();
                if (Given.Overlaps(ports) || !ports.TrueForAll(IsFree))
                    continue;
                Given.UnionWith(ports);
                return ports[0];
            }
    }

    static readonly HashSet<int> Given = [];

    static bool IsFree(int port)
    {
        using var listener = new TcpListener(IPAddress.Loopback, port);
        try
        {
            listener.Start();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
