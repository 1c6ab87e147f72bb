using System.Security.Authentication;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging.Abstractions;

namespace Pipeline.Hosting.Https;

/// <summary>Adds TLS defaults, certificate reloading and HSTS to Kestrel's HTTPS settings.</summary>
static class HttpsServices
{
    const string EndpointsSection = "Kestrel:Endpoints",
        DefaultCertificateSection = "Kestrel:Certificates:Default",
        CertificateSection = "Certificate";

    /// <summary>
    /// Disables Kestrel's own certificate reloading, which closes the listener for up to five seconds and drops
    /// connections. Kestrel also misses a key that is written after its certificate, and a retargeted symbolic link.
    /// </summary>
    const string DisableFileWatchingSwitch = "Microsoft.AspNetCore.Server.Kestrel.DisableCertificateFileWatching";

    /// <summary>Enables certificate reloading, and makes TLS 1.2 and 1.3 the default versions.</summary>
    public static void AddHttps(this WebApplicationBuilder builder)
    {
        var (settings, folder) = (builder.Configuration, builder.Environment.ContentRootPath);
        var endpoints = settings.GetSection(EndpointsSection).GetChildren().ToList();
        // With SNI or HTTP/3, Kestrel reloads the certificates itself.
        var usesHttp3 = endpoints
            .Append(settings.GetSection("Kestrel:EndpointDefaults"))
            .Any(e => e["Protocols"]?.Contains("Http3", StringComparison.OrdinalIgnoreCase) == true);
        AppContext.SetSwitch(
            DisableFileWatchingSwitch,
            !usesHttp3 && !endpoints.Exists(e => e.GetSection("Sni").Exists())
        );
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            var (clock, log) = (
                kestrel.ApplicationServices.GetRequiredService<TimeProvider>(),
                kestrel.ApplicationServices.GetRequiredService<ILoggerFactory>().CreateLogger("Pipeline.Hosting.Https")
            );
            void EnableReload(HttpsConnectionAdapterOptions https, IConfigurationSection certificate)
            {
                // Clear the default certificate's callback, which could override a certificate from the system store.
                https.OnAuthenticate = null;
                if (usesHttp3 || !IsFile(certificate))
                    return;
                var file = new CertificateFile(certificate, folder, clock, log);
                https.OnAuthenticate = (_, tls) =>
                    tls.ServerCertificateContext = file.GetCurrent() ?? tls.ServerCertificateContext;
            }
            kestrel.ConfigureHttpsDefaults(https =>
            {
                if (https.SslProtocols == SslProtocols.None)
                    https.SslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13;
                EnableReload(https, settings.GetSection(DefaultCertificateSection));
            });
            foreach (var endpoint in endpoints.Where(e => e.GetSection(CertificateSection).Exists()))
                kestrel.ConfigurationLoader?.Endpoint(endpoint.Key, configured =>
                    EnableReload(configured.HttpsOptions, endpoint.GetSection(CertificateSection))
                );
        });
    }

    /// <summary>Returns an error message for each certificate that can't be loaded.</summary>
    public static IEnumerable<string> GetErrors(IConfiguration settings, string folder) =>
        settings
            .GetSection(EndpointsSection)
            .GetChildren()
            .Select(e => e.GetSection(CertificateSection))
            .Append(settings.GetSection(DefaultCertificateSection))
            .Where(IsFile)
            .Select(c => new CertificateFile(c, folder, TimeProvider.System, NullLogger.Instance).Validate())
            .OfType<string>();

    static bool IsFile(IConfigurationSection certificate) => certificate["Path"] is { Length: > 0 };

    /// <summary>
    /// Sends the HSTS header, but only on port 443 and never for loopback names. Browsers apply HSTS to every port of a
    /// host name, and a host on a custom port often shares its name with plain HTTP services, such as a dashboard.
    /// </summary>
    public static void UseHstsOnDefaultPort(this WebApplication app) =>
        app.UseWhen(
            http => new HostString(http.Request.Headers.Host.ToString()).Port is null or 443,
            branch => branch.UseHsts()
        );
}
