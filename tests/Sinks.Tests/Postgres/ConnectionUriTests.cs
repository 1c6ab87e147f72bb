using Npgsql;
using Pipeline.Sinks.Postgres;
using Pipeline.Support;

namespace Pipeline.Sinks.Tests.Postgres;

/// <summary>
/// Tests the URIs that other programs and hosting providers produce, with libpq's parameter names and values.
/// </summary>
public sealed class ConnectionUriTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("sslmode=verify-full", "SSL Mode", SslMode.VerifyFull)]
    [InlineData("sslmode=verify-ca", "SSL Mode", SslMode.VerifyCA)]
    [InlineData("sslmode=disable", "SSL Mode", SslMode.Disable)]
    [InlineData("ssl=true", "SSL Mode", SslMode.Require)]
    [InlineData("sslmode=require&sslrootcert=%2Fca.pem", "SSL Mode", SslMode.VerifyCA)]
    [InlineData("sslrootcert=system", "SSL Mode", SslMode.VerifyFull)]
    [InlineData("sslrootcert=%2Fca.pem", "Root Certificate", "/ca.pem")]
    [InlineData("sslcert=c&sslkey=k", "SSL Key", "k")]
    [InlineData("channel_binding=require", "Channel Binding", ChannelBinding.Require)]
    [InlineData("connect_timeout=10", "Timeout", 10)]
    [InlineData("connect_timeout=0", "Timeout", 5)]
    [InlineData("keepalives=1&keepalives_idle=30", "TCP Keepalive Time", 30)]
    [InlineData("application_name=mine&fallback_application_name=x", "Application Name", "mine")]
    [InlineData("options=-c%20geqo%3Doff", "Options", "-c geqo=off")]
    [InlineData("Command%20Timeout=7", "Command Timeout", 7)]
    [InlineData("dbname=other", "Database", "other")]
    [InlineData("host=%2Frun%2Fpostgresql", "Host", "/run/postgresql")]
    public void A_URI_accepts_libpq_parameters(string parameters, string keyword, object expected) =>
        Assert.Equal(expected, Parse($"postgres://u:p@localhost/db?{parameters}")[keyword]);

    [Theory]
    [InlineData("u@a.example,b.example/db", "a.example:5432,b.example:5432")]
    [InlineData("u@a.example:6432,[::1]:5433/db", "a.example:6432,[::1]:5433")]
    [InlineData("u@/db?host=a.example,b.example&port=6432", "a.example:6432,b.example:6432")]
    [InlineData("u@a.example,b.example/db?port=1,2", "a.example:1,b.example:2")]
    public void A_URI_with_several_hosts_targets_the_writable_one_by_default(string uri, string hosts)
    {
        var built = Parse($"postgres://{uri}");
        Assert.Equal((hosts, "read-write"), (built.Host, built.TargetSessionAttributes));
        var any = (uri.Contains('?', StringComparison.Ordinal) ? "&" : "?") + "target_session_attrs=any";
        Assert.Equal("any", Parse($"postgres://{uri}{any}").TargetSessionAttributes);
    }

    [Theory]
    [InlineData("u@localhost/db?sslcrl=x", "sslcrl")]
    [InlineData("u@localhost/db?sslmode=sometimes", "ssl")]
    [InlineData("u@a.example,b.example/db?port=1,2,3", "2 hosts but 3 ports")]
    [InlineData("u@localhost:x/db", "x")]
    [InlineData("u@localhost:99999999999/db", "99999999999 is not a valid port")]
    [InlineData("u@localhost/db?sslmode=verify-full&sslrootcert=%2Fnone.pem", "root certificate cannot be read")]
    public void An_unsupported_or_invalid_parameter_is_rejected_by_name(string uri, string named)
    {
        var options = new PostgresOptions { ConnectionString = $"postgres://{uri}" };
        var error = Assert.Single(options.Validate(new(options)));
        Assert.Contains(named, error.ErrorMessage, StringComparison.OrdinalIgnoreCase);
    }

    [Theory]
    [InlineData("Host=localhost;Timeout=9;Max Auto Prepare=0;Application Name=mine")]
    [InlineData("postgres://localhost/db?connect_timeout=9&Max%20Auto%20Prepare=0&application_name=mine")]
    public void The_connection_string_overrides_the_options(string text)
    {
        var built = new PostgresOptions { ConnectionString = text, ConnectTimeout = TimeSpan.FromSeconds(3) }.Build(
            "ours"
        );
        Assert.Equal((9, 0, "mine"), (built.Timeout, built.MaxAutoPrepare, built.ApplicationName));
    }

    [Fact]
    public async Task The_SSL_mode_decides_how_strictly_the_server_certificate_is_verified()
    {
        await using var server = await OwnPostgres.StartAsync();
        using var trusted = new TestCertificateAuthority();
        using var untrusted = new TestCertificateAuthority();
        var (certificate, key) = trusted.IssueCertificate("localhost");
        await server.SetAsync(
            ("ssl_cert_file", await server.WriteFileAsync("server.pem", certificate)),
            ("ssl_key_file", await server.WriteFileAsync("server.key", key)),
            ("ssl", "on")
        );
        var (own, other) = (
            await server.WriteFileAsync("ca.pem", trusted.Pem),
            await server.WriteFileAsync("stranger.pem", untrusted.Pem)
        );
        Task<bool> Encrypts(string host, string mode, string authority) =>
            EncryptsAsync(
                server.Uri().Replace("127.0.0.1", host, StringComparison.Ordinal)
                    + $"?sslmode={mode}&sslrootcert={Uri.EscapeDataString(authority)}"
            );
        await Until.TrueAsync("the server accepts TLS", TimeSpan.FromSeconds(30), () =>
            Encrypts("localhost", "verify-full", own)
        );

        Assert.True(await Encrypts("127.0.0.1", "verify-ca", own));
        Assert.True(await Encrypts("127.0.0.1", "require", own));
        Assert.False(await Encrypts("127.0.0.1", "verify-full", own));
        foreach (var mode in (string[])["require", "verify-ca", "verify-full"])
            Assert.False(await Encrypts("localhost", mode, other));
    }

    [Fact]
    public async Task A_URI_with_several_hosts_connects_to_the_primary()
    {
        await using var primary = await OwnPostgres.StartAsync();
        await using var standby = await primary.StartStandbyAsync();
        var settings = Parse($"postgres://postgres@127.0.0.1:{standby.Port},127.0.0.1:{primary.Port}/postgres");
        foreach (var pooling in (bool[])[true, false])
        {
            settings.Pooling = pooling;
            await using var database = NpgsqlDataSource.Create(settings);
            await using var command = database.CreateCommand("CREATE TABLE IF NOT EXISTS written ()");
            await command.ExecuteNonQueryAsync(Cancellation);
        }
    }

    static NpgsqlConnectionStringBuilder Parse(string uri) =>
        new PostgresOptions { ConnectionString = uri }.Build("app");

    static async Task<bool> EncryptsAsync(string uri)
    {
        await using var database = NpgsqlDataSource.Create(Parse(uri));
        try
        {
            await using var command = database.CreateCommand(
                "SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()"
            );
            return (bool)(await command.ExecuteScalarAsync(Cancellation))!;
        }
        catch (NpgsqlException)
        {
            return false;
        }
    }
}
