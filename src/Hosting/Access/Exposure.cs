using System.Net;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;

namespace Pipeline.Hosting.Access;

/// <summary>
/// Detects a host that listens on a network address without authentication, unless
/// <see cref="AuthOptions.AllowAnonymous"/> permits that.
/// </summary>
public sealed class Exposure(IServer server, AuthOptions options)
{
    public const string Warning =
        "Authentication is off: anyone who can reach this host can read and change everything. Set Pipeline:Auth:Mode=Keys, or AllowAnonymous=true if a proxy or firewall restricts access.";

    public bool IsOpenToAll =>
        options is { IsOn: false, AllowAnonymous: false }
        && server.Features.Get<IServerAddressesFeature>() is { } listening
        && listening.Addresses.Any(IsNetworkAddress);

    static bool IsNetworkAddress(string address)
    {
        var binding = BindingAddress.Parse(address);
        return !binding.IsUnixPipe
            && !binding.IsNamedPipe
            && !binding.Host.Equals("localhost", StringComparison.OrdinalIgnoreCase)
            && !(IPAddress.TryParse(binding.Host, out var ip) && IPAddress.IsLoopback(ip));
    }
}
