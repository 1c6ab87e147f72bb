using Npgsql;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Security;

/// <summary>
/// Servers that require TLS and a password. Their certificates are signed by a CA that the system doesn't trust.
/// </summary>
public sealed class EncryptedServers : IAsyncDisposable
{
    public const string Password = "of-every-server";
    const string User = "pipeline",
        InfluxDatabase = "points";

    readonly TestCertificateAuthority _authority = new(),
        _otherAuthority = new();
    readonly string _folder = Directory.CreateTempSubdirectory("pipeline-encrypted-").FullName;
    Task<OwnPostgres>? _postgres;
    Task<OwnInfluxV1>? _influx;
    Task<OwnRabbit>? _rabbit;
    Task<OwnKafka>? _kafka;

    public static async Task<EncryptedServers> StartAsync()
    {
        var servers = new EncryptedServers();
        try
        {
            await servers.StartAllAsync();
            return servers;
        }
        catch
        {
            // If one server is not installed, the others have already started and must be stopped.
            await servers.DisposeAsync();
            throw;
        }
    }

    async Task StartAllAsync()
    {
        _postgres = StartPostgresAsync();
        _influx = OwnInfluxV1.StartEncryptedAsync(_authority, $"{User}:{Password}");
        _rabbit = OwnRabbit.StartAsync(authority: _authority);
        _kafka = OwnKafka.StartAsync(_authority);
        await Task.WhenAll(_postgres, _influx, _rabbit, _kafka);
        await (await _influx).QueryAsync($"CREATE DATABASE {InfluxDatabase}");
        await (await _kafka).AddUserAsync(User, Password);
        await File.WriteAllTextAsync(Authority, _authority.Pem);
        await File.WriteAllTextAsync(OtherAuthority, _otherAuthority.Pem);
        var (certificate, key) = _authority.IssueCertificate();
        await File.WriteAllTextAsync(Path.Combine(_folder, "host.pem"), certificate);
        await File.WriteAllTextAsync(Path.Combine(_folder, "host.key"), key);
    }

    async Task<OwnPostgres> StartPostgresAsync()
    {
        var server = await OwnPostgres.StartAsync();
        var (certificate, key) = _authority.IssueCertificate();
        await server.SetAsync(
            ("ssl_cert_file", await server.WriteFileAsync("server.pem", certificate)),
            ("ssl_key_file", await server.WriteFileAsync("server.key", key)),
            ("ssl", "on")
        );
        await server.ExecuteAsync($"CREATE ROLE {User} LOGIN CREATEROLE PASSWORD '{Password}'");
        await server.ExecuteAsync($"CREATE DATABASE {User} OWNER {User}");
        await server.ExecuteAsync(
            $"""
            DO $do$ BEGIN EXECUTE format(
                $$COPY (VALUES ('host all postgres 127.0.0.1/32 trust'), ('hostssl all {User} 127.0.0.1/32 scram-sha-256')) TO %L$$,
                current_setting('hba_file')
            ); END $do$
            """
        );
        await server.ExecuteAsync("SELECT pg_reload_conf()");
        return server;
    }

    /// <summary>The certificate file of the CA that signed the servers' certificates.</summary>
    public string Authority => Path.Combine(_folder, "ca.pem");

    /// <summary>The certificate file of an unrelated CA.</summary>
    public string OtherAuthority => Path.Combine(_folder, "stranger.pem");

    /// <summary>Writes the secrets to files, and returns the <c>_FILE</c> settings that point to them.</summary>
    public (string Name, string Value)[] InFiles((string Name, string Value)[] secrets)
    {
        foreach (var (name, value) in secrets)
            File.WriteAllText(Path.Combine(_folder, name), value + "\n");
        return [.. secrets.Select(s => (s.Name + "_FILE", Path.Combine(_folder, s.Name)))];
    }

    /// <summary>The settings that contain secrets.</summary>
    public async Task<(string Name, string Value)[]> SecretSettingsAsync(string authority, string password) =>
        [
            (
                "Pipeline__Postgres__ConnectionString",
                $"postgres://{User}:{password}@localhost:{(await _postgres!).Port}/{User}?sslmode=verify-full&sslrootcert={authority}"
            ),
            ("Pipeline__Kafka__Client__sasl_password", password),
            (
                "Pipeline__RabbitMq__Uri",
                (await _rabbit!).EncryptedUri.Replace(
                    OwnRabbit.Password,
                    password == Password ? OwnRabbit.Password : password,
                    StringComparison.Ordinal
                )
            ),
            ("Pipeline__Influx__Token", $"{User}:{password}"),
        ];

    /// <summary>The other settings of both hosts, including the HTTPS certificate.</summary>
    public async Task<(string Name, string Value)[]> SettingsAsync(string authority) =>
        [
            // A handshake can be slow when tests are using all cores.
            ("Pipeline__Postgres__ConnectTimeout", "00:01:00"),
            ("Pipeline__Kafka__BootstrapServers", (await _kafka!).EncryptedServers),
            ("Pipeline__Kafka__Client__security_protocol", "SASL_SSL"),
            ("Pipeline__Kafka__Client__sasl_mechanism", "SCRAM-SHA-512"),
            ("Pipeline__Kafka__Client__sasl_username", User),
            ("Pipeline__Kafka__Client__ssl_ca_location", authority),
            ("Pipeline__Kafka__Partitions", "1"),
            ("Pipeline__Kafka__EventTopics__0__Name", "efficiency.events"),
            ("Pipeline__Kafka__EventTopics__0__TrustHeaders", "true"),
            ("Pipeline__Kafka__RequestTopics__0__Name", "analysis.requests"),
            ("Pipeline__Kafka__RequestTopics__0__TrustHeaders", "true"),
            ("Pipeline__RabbitMq__CaFile", authority),
            ("Pipeline__Influx__Url", (await _influx!).Url.ToString()),
            ("Pipeline__Influx__CaFile", authority),
            ("Pipeline__Influx__Api", "v1"),
            ("Pipeline__Influx__Bucket", InfluxDatabase),
            ("Kestrel__Endpoints__Https__Url", "https://127.0.0.1:0"),
            ("Kestrel__Endpoints__Https__Certificate__Path", Path.Combine(_folder, "host.pem")),
            ("Kestrel__Endpoints__Https__Certificate__KeyPath", Path.Combine(_folder, "host.key")),
        ];

    public HttpClient NewClient() => _authority.NewClient();

    public async Task<T> ValueAsync<T>(string sql)
    {
        var settings = TestServers.PostgresSettings(User, (await _postgres!).Uri(User));
        settings.Pooling = false;
        await using var connection = new NpgsqlConnection(settings.ConnectionString);
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(sql, connection);
        return (T)(await command.ExecuteScalarAsync())!;
    }

    public async Task<string> QueryInfluxAsync(string statement) =>
        await (await _influx!).QueryAsync(statement, InfluxDatabase);

    public async ValueTask DisposeAsync()
    {
        await DisposeServerAsync(_postgres);
        await DisposeServerAsync(_influx);
        await DisposeServerAsync(_rabbit);
        await DisposeServerAsync(_kafka);
        _authority.Dispose();
        _otherAuthority.Dispose();
        Directory.Delete(_folder, recursive: true);
    }

    static async Task DisposeServerAsync<T>(Task<T>? server)
        where T : IAsyncDisposable
    {
        if (server is null)
            return;
        await ((Task)server).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (server.IsCompletedSuccessfully)
            await (await server).DisposeAsync();
    }
}
