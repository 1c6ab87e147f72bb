using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Pipeline.Hosting.Lifetime;

namespace Pipeline.Analysis.Grpc;

/// <summary>Provides the actual gRPC port after the server has started, even if the setting is port 0.</summary>
sealed class GrpcListener
{
    public ListenOptions? Options { get; set; }
}

/// <summary>
/// Configures gRPC's TCP address and Unix socket as HTTP/2-only, because protocol negotiation needs TLS.
/// </summary>
static class GrpcAddresses
{
    const string DefaultUrl = "http://localhost:5000";

    public static void AddGrpcAddresses(this WebApplicationBuilder builder)
    {
        // The addresses are needed before the settings are validated. Validation reports invalid ones later.
        var settings = builder.Configuration.GetSection(AnalysisSettings.Section);
        IPEndPoint.TryParse(
            settings[nameof(AnalysisSettings.GrpcAddress)] ?? new AnalysisSettings().GrpcAddress,
            out var address
        );
        var socket = settings[nameof(AnalysisSettings.GrpcSocket)] is { } path && Path.IsPathRooted(path) ? path : null;
        if (address is null && socket is null)
            return;
        builder.Services.AddSingleton<SocketFiles>();
        builder
            .Services.AddOptions<SocketTransportOptions>()
            .Configure<SocketFiles>(
                (o, files) =>
                    o.CreateBoundListenSocket = endpoint =>
                        endpoint is UnixDomainSocketEndPoint unix
                            ? files.Bind(unix)
                            : SocketTransportOptions.CreateDefaultBoundListenSocket(endpoint)
            );
        // Kestrel ignores the configured URLs once code adds an address, so add those URLs too, before the gRPC ones.
        var httpUrls = builder.Configuration.GetSection("Kestrel:Endpoints").Exists()
            ? []
            : ReadAndClearUrls(builder.Configuration);
        var listener = new GrpcListener();
        builder.Services.AddSingleton(listener);
        builder.Services.AddSingleton(
            new AddressesInCode(address is null ? httpUrls : [.. httpUrls, $"http://{address}"])
        );
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            foreach (var url in httpUrls)
                Listen(kestrel, BindingAddress.Parse(url));
            if (address is not null)
                kestrel.Listen(address, o => (o.Protocols, listener.Options) = (HttpProtocols.Http2, o));
            if (socket is not null)
                kestrel.ListenUnixSocket(socket, o => o.Protocols = HttpProtocols.Http2);
        });
    }

    /// <summary>
    /// Reads the configured URLs, and clears the setting so that Kestrel doesn't warn about overridden addresses.
    /// </summary>
    static List<string> ReadAndClearUrls(IConfigurationManager configuration)
    {
        var urls = ListenAddresses.ReadUrls(configuration);
        // ";" is an empty list. With an empty string, ASP.NET Core would fall back to other settings.
        configuration["urls"] = ";";
        return urls.Count > 0 ? urls : [DefaultUrl];
    }

    static void Listen(KestrelServerOptions kestrel, BindingAddress url)
    {
        Action<ListenOptions> configure = o =>
        {
            if (url.Scheme.Equals(Uri.UriSchemeHttps, StringComparison.OrdinalIgnoreCase))
                o.UseHttps();
        };
        if (url.IsUnixPipe)
            kestrel.ListenUnixSocket(url.UnixPipePath, configure);
        else if (IPAddress.TryParse(url.Host.Trim('[', ']'), out var address))
            kestrel.Listen(address, url.Port, configure);
        else if (url.Host.Equals("localhost", StringComparison.OrdinalIgnoreCase))
            kestrel.ListenLocalhost(url.Port, configure);
        else
            kestrel.ListenAnyIP(url.Port, configure);
    }
}
