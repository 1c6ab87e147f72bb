using System.Net.Sockets;

namespace Pipeline.Hosting.Lifetime;

/// <summary>The addresses that a host passes to Kestrel in code, as URLs.</summary>
sealed record AddressesInCode(IReadOnlyList<string> Urls);

/// <summary>Reads and checks the addresses that a host listens on. Errors name the settings to correct.</summary>
static class ListenAddresses
{
    /// <summary>Reads the configured URLs as ASP.NET Core does.</summary>
    public static List<string> ReadUrls(IConfiguration configuration) =>
        configuration["urls"] is { Length: > 0 } urls
            ? [.. Split(urls)]
            :
            [
                .. Split(configuration["http_ports"]).Select(port => $"http://*:{port}"),
                .. Split(configuration["https_ports"]).Select(port => $"https://*:{port}"),
            ];

    /// <summary>Returns the addresses that a host will listen on. Kestrel's own endpoints replace the URLs.</summary>
    public static List<string> ReadAll(WebApplication app)
    {
        List<string> addresses =
        [
            .. app.Configuration.GetSection("Kestrel:Endpoints").GetChildren().Select(e => e["Url"]).OfType<string>(),
            .. app.Services.GetService<AddressesInCode>()?.Urls ?? [],
        ];
        if (addresses.Count == 0 || app.Configuration["preferHostingUrls"]?.ToLowerInvariant() is "true" or "1")
            addresses.AddRange(ReadUrls(app.Configuration));
        return addresses;
    }

    /// <summary>
    /// Validates the addresses. Kestrel would read a mistyped port as part of the host name, and then listen on port 80
    /// of all interfaces.
    /// </summary>
    /// <exception cref="FormatException">An address is malformed.</exception>
    public static void Check(IConfiguration configuration, string settingNames)
    {
        foreach (var url in Split(configuration["urls"]))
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

    static string[] Split(string? list) =>
        (list ?? "").Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);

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
