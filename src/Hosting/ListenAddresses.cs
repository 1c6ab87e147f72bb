using System.Net.Sockets;

namespace Pipeline.Hosting;

/// <summary>Reports errors in the addresses that a host listens on, and names the settings to correct.</summary>
static class ListenAddresses
{
    /// <summary>
    /// Validates the addresses. Kestrel would read a mistyped port as part of the host name, and then listen on port 80
    /// of all interfaces.
    /// </summary>
    /// <exception cref="FormatException">An address is malformed.</exception>
    public static void Check(IConfiguration configuration, string settingNames)
    {
        var urls = configuration["urls"] ?? "";
        foreach (var url in urls.Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
            if (!IsValid(url))
                throw new FormatException(
                    $"Cannot listen on '{url}': expected an address like http://127.0.0.1:8080. Check {settingNames}."
                );
    }

    /// <returns>Null if the exception wasn't caused by a failure to bind a socket.</returns>
    public static IOException? ToBindError(Exception e, string settingNames) =>
        e.GetBaseException() is SocketException
            ? new IOException($"Cannot listen: {e.Message.TrimEnd('.')}. Check {settingNames}.")
            : null;

    static bool IsValid(string url)
    {
        try
        {
            var address = BindingAddress.Parse(url);
            return address.Scheme.ToLowerInvariant() is "http" or "https"
                && (
                    address.IsUnixPipe
                    || address.IsNamedPipe
                    || (address.Port is >= 0 and <= ushort.MaxValue && !HasUnparsedPort(address.Host))
                );
        }
        catch (FormatException)
        {
            return false;
        }
    }

    static bool HasUnparsedPort(string host) =>
        host.LastIndexOf(':') > host.LastIndexOf(']') && !System.Net.IPAddress.TryParse(host, out _);
}
