using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Pipeline.Hosting.Https;
using Pipeline.Hosting.Settings;

namespace Pipeline.Unit.Tests.Hosting;

/// <summary>Tests HTTPS configured with Kestrel's own settings, and what the hosts add to it.</summary>
public sealed class HttpsTests : IDisposable
{
    static readonly CancellationToken Token = TestContext.Current.CancellationToken;

    readonly TestCertificateAuthority _authority = new();
    readonly FakeTimeProvider _clock = new();
    readonly string _folder = Directory.CreateTempSubdirectory("pipeline-https-").FullName;

    string CertificatePath => Path.Combine(_folder, "server.pem");

    string KeyPath => Path.Combine(_folder, "server.key");

    [Fact]
    public async Task The_server_accepts_TLS_1_2_and_1_3_and_can_be_restricted_to_1_3()
    {
        Write(_authority.IssueCertificate());
        await using var usual = await StartAsync();
        Assert.NotNull(await CertificateAsync(usual, SslProtocols.Tls12));
        Assert.NotNull(await CertificateAsync(usual, SslProtocols.Tls13));
        await using var strict = await StartAsync("--Kestrel:EndpointDefaults:SslProtocols:0=Tls13");
        Assert.NotNull(await CertificateAsync(strict, SslProtocols.Tls13));
        await Assert.ThrowsAnyAsync<Exception>(() => CertificateAsync(strict, SslProtocols.Tls12));
    }

    [Fact]
    public async Task A_replaced_certificate_is_used_without_a_restart_and_open_connections_stay()
    {
        var (first, second) = (_authority.IssueCertificate(), _authority.IssueCertificate());
        Write(first);
        await using var app = await StartAsync();
        using var client = _authority.NewClient();
        var connection = await client.GetStringAsync(app.Urls.First(), Token);
        var before = await CertificateAsync(app);

        // A certificate is unusable without its key, so the previous one stays in use until the key is written.
        await File.WriteAllTextAsync(CertificatePath, second.Certificate, Token);
        _clock.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal(before, await CertificateAsync(app));
        await File.WriteAllTextAsync(KeyPath, second.Key, Token);
        _clock.Advance(TimeSpan.FromSeconds(2));
        Assert.NotEqual(before, await CertificateAsync(app));
        Assert.Equal(connection, await client.GetStringAsync(app.Urls.First(), Token));
    }

    [Theory]
    [InlineData("pipeline.example", true)]
    [InlineData("pipeline.example:443", true)]
    [InlineData("pipeline.example:8443", false)]
    [InlineData("localhost", false)]
    [InlineData("127.0.0.1", false)]
    public async Task HSTS_is_sent_only_for_a_non_loopback_host_on_the_default_port(string host, bool hasHsts)
    {
        Write(_authority.IssueCertificate());
        await using var app = await StartAsync();
        // The client would validate the certificate against the Host header, so validation is turned off.
        using var client = new HttpClient(
            new SocketsHttpHandler { SslOptions = { RemoteCertificateValidationCallback = (_, _, _, _) => true } }
        );
        using var request = new HttpRequestMessage(HttpMethod.Get, app.Urls.First()) { Headers = { Host = host } };
        using var response = await client.SendAsync(request, Token);
        Assert.Equal(hasHsts, response.Headers.Contains("Strict-Transport-Security"));
    }

    [Fact]
    public void A_certificate_that_cannot_be_read_is_an_error_that_names_its_setting()
    {
        var (mine, other) = (_authority.IssueCertificate(), _authority.IssueCertificate());
        Write(mine with { Key = other.Key });
        Assert.Contains("Kestrel:Endpoints:Https:Certificate", Assert.Single(Errors()), StringComparison.Ordinal);
        File.Delete(CertificatePath);
        Assert.Contains("server.pem", Assert.Single(Errors()), StringComparison.Ordinal);
        Write(mine);
        Assert.Empty(Errors());
    }

    IEnumerable<string> Errors() => HttpsServices.GetErrors(NewBuilder().Configuration, _folder);

    void Write(TestCertificate certificate)
    {
        File.WriteAllText(CertificatePath, certificate.Certificate);
        File.WriteAllText(KeyPath, certificate.Key);
    }

    WebApplicationBuilder NewBuilder(params string[] settings) =>
        SettingSources.NewBuilder([
            "--Kestrel:Endpoints:Https:Url=https://127.0.0.1:0",
            $"--Kestrel:Endpoints:Https:Certificate:Path={CertificatePath}",
            $"--Kestrel:Endpoints:Https:Certificate:KeyPath={KeyPath}",
            .. settings,
        ]);

    async Task<WebApplication> StartAsync(params string[] settings)
    {
        var builder = NewBuilder(settings);
        builder.Logging.ClearProviders();
        builder.Services.AddSingleton<TimeProvider>(_clock);
        builder.AddHttps();
        var app = builder.Build();
        app.UseHstsOnDefaultPort();
        app.MapGet("/", (HttpContext http) => http.Connection.Id);
        await app.StartAsync(Token);
        return app;
    }

    /// <summary>Returns the hash of the certificate that the server presents to a new connection.</summary>
    static async Task<string?> CertificateAsync(WebApplication app, SslProtocols protocols = SslProtocols.None)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(IPAddress.Loopback, new Uri(app.Urls.First()).Port, Token);
        await using var tls = new SslStream(client.GetStream());
        await tls.AuthenticateAsClientAsync(
            new SslClientAuthenticationOptions
            {
                TargetHost = "localhost",
                EnabledSslProtocols = protocols,
                RemoteCertificateValidationCallback = (_, _, _, _) => true,
            },
            Token
        );
        return tls.RemoteCertificate?.GetCertHashString();
    }

    public void Dispose()
    {
        _authority.Dispose();
        Directory.Delete(_folder, recursive: true);
    }
}
