using System.Net;

namespace Pipeline.Operations.Discovery;

/// <summary>
/// Applies the system's HTTP proxy to the static engines only. NO_PROXY can't list addresses that are found later, and
/// requests carry the caller's key.
/// </summary>
sealed class StaticEngineProxy(IReadOnlyList<Uri> staticEngines, IWebProxy system) : IWebProxy
{
    public ICredentials? Credentials
    {
        get => system.Credentials;
        set => system.Credentials = value;
    }

    public Uri? GetProxy(Uri destination) => system.GetProxy(destination);

    public bool IsBypassed(Uri host) =>
        !staticEngines.Any(e => e.Authority == host.Authority) || system.IsBypassed(host);
}
