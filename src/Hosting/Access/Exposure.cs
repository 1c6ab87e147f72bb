using System.Net;
using Pipeline.Hosting.Lifetime;

namespace Pipeline.Hosting.Access;

/// <summary>
/// Keeps a host without authentication from listening on a network address, unless
/// <see cref="AuthOptions.AllowAnonymous"/> permits that. It reads the settings, so that it can fail before the host
/// migrates the schema or serves a request.
/// </summary>
static class Exposure
{
    const string AllowAnonymous = $"{AuthOptions.Section}:{nameof(AuthOptions.AllowAnonymous)}";

    public static IEnumerable<string> GetErrors(WebApplication app) =>
        AccessServices.AsksForKeys(app.Configuration)
        || (bool.TryParse(app.Configuration[AllowAnonymous], out var isAllowed) && isAllowed)
            ? []
            : ListenAddresses
                .ReadAll(app)
                .Where(IsNetworkAddress)
                .Select(address =>
                    $"Authentication is off, so anyone who can reach {address} could read and change data. "
                    + $"Set {AuthOptions.Section}:Mode=Keys, or listen on 127.0.0.1. If a proxy or firewall restricts "
                    + $"access, set {AllowAnonymous}=true."
                );

    static bool IsNetworkAddress(string address)
    {
        var binding = BindingAddress.Parse(address);
        return !binding.IsUnixPipe
            && !binding.IsNamedPipe
            && !binding.Host.Equals("localhost", StringComparison.OrdinalIgnoreCase)
            && !(IPAddress.TryParse(binding.Host, out var ip) && IPAddress.IsLoopback(ip));
    }
}
