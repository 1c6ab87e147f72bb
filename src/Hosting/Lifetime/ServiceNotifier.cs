using System.Net.Sockets;
using Microsoft.Extensions.Hosting.Systemd;

namespace Pipeline.Hosting.Lifetime;

/// <summary>
/// Notifies systemd (<c>Type=notify</c>) when all hosts in the process are listening, and when the first host begins to
/// stop. Without <c>NOTIFY_SOCKET</c> it does nothing.
/// </summary>
/// <remarks>
/// <c>AddSystemd()</c> would report readiness for each host separately. It would also change the log format and the
/// signal handling of units that don't ask for notifications.
/// </remarks>
sealed class ServiceNotifier(int hosts)
{
    readonly SystemdNotifier _systemd = new();
    readonly Lock _sync = new();
    int _startingHosts = hosts;
    bool _isStopping;

    public void Register(IHostApplicationLifetime lifetime)
    {
        lifetime.ApplicationStarted.Register(() =>
        {
            lock (_sync)
                if (--_startingHosts == 0 && !_isStopping)
                    Send(ServiceState.Ready);
        });
        lifetime.ApplicationStopping.Register(() =>
        {
            lock (_sync)
            {
                if (!_isStopping)
                    Send(ServiceState.Stopping);
                _isStopping = true;
            }
        });
    }

    void Send(ServiceState state)
    {
        try
        {
            _systemd.Notify(state);
        }
        catch (Exception e) when (e is SocketException or ArgumentException)
        {
            Console.Error.WriteLine($"warning: cannot send {state} to NOTIFY_SOCKET: {e.Message}");
        }
    }
}
