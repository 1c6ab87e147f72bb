using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Npgsql;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Backups;

/// <summary>PostgreSQL's own programs do a part of it: they go on without us, and may be later ones than the server.</summary>
[Slow]
public sealed class ClientProgramTests
{
    [Fact]
    [ChildProcess("Cli")]
    public async Task A_restore_that_was_killed_is_finished_by_the_same_command()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        using var folder = new BackupFolder(pipeline);
        var file = await LostAsync(pipeline, folder);
        Task<JsonNode> again;
        await using (var held = new NpgsqlConnection(TestServers.PostgresSettings(Name(pipeline)).ConnectionString))
        {
            // psql, which has read all by then, waits for this one's end.
            await held.OpenAsync(TestContext.Current.CancellationToken);
            await using var transaction = await held.BeginTransactionAsync(TestContext.Current.CancellationToken);
            await using var create = new NpgsqlCommand("CREATE SCHEMA control", held);
            await create.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
            await using var killed = new HostProcess(
                "Cli",
                [new("Pipeline__Postgres__ConnectionString", pipeline.Database.Uri)],
                "restore",
                file
            );
            await WaitsAsync(pipeline, "transactionid");
            await killed.KillAsync();
            again = folder.RestoreAsync(file);
            await WaitsAsync(pipeline, "advisory");
        }
        Assert.Equal("rev_1", (string?)(await again)["revision"]);
        Assert.Equal("rev_1", await pipeline.Database.ValueAsync<string>("SELECT revision FROM control.live"));
    }

    /// <summary>From release 17 on, pg_restore begins with a setting that earlier servers refuse.</summary>
    [Fact]
    public async Task Programs_of_a_later_release_than_the_servers_restore_too()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        using var folder = new BackupFolder(pipeline);
        var file = await LostAsync(pipeline, folder);
        var programs = Directory.CreateDirectory(Path.Combine(folder.Name, "bin")).FullName;
        var later = Path.Combine(programs, "pg_restore");
        await File.WriteAllTextAsync(
            later,
            """
            #!/bin/sh
            PATH="${PATH#*:}"
            pg_restore "$@" | sed 's/^SET lock_timeout = 0;$/&SET transaction_timeout = 0;/'
            """,
            TestContext.Current.CancellationToken
        );
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(later, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        var path = $"{programs}:{Environment.GetEnvironmentVariable("PATH")}";
        Assert.Equal("rev_1", (string?)(await folder.RestoreAsync(file, ("PATH", path)))["revision"]);
    }

    /// <summary>The connection string names no certificate: the system trusts the server's.</summary>
    [Theory]
    [InlineData("verify-ca")]
    [InlineData("verify-full")]
    public async Task They_trust_the_servers_certificate_where_hosts_do(string mode)
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        using var folder = new BackupFolder(pipeline);
        await using var server = await OwnPostgres.StartAsync();
        var (certificate, key) = Certificate("localhost");
        var trusted = await server.WriteFileAsync("server.pem", certificate);
        await server.SetAsync(
            ("ssl_cert_file", trusted),
            ("ssl_key_file", await server.WriteFileAsync("server.key", key)),
            ("ssl", "on")
        );
        await server.ExecuteAsync("CREATE DATABASE restored");
        (string, string)[] Settings(string database) =>
            [
                (
                    "Pipeline__Postgres__ConnectionString",
                    $"postgres://postgres@localhost:{server.Port}/{database}?sslmode={mode}"
                ),
                ("SSL_CERT_FILE", trusted),
                // Where nobody has certificates of PostgreSQL's own.
                ("HOME", folder.Name),
            ];
        await Until.DoneAsync(
            "a host connects by TLS",
            async () => (await pipeline.CommandAsync("Processors", ["--migrate"], Settings("postgres"))).ExitCode,
            code => code == 0
        );
        var file = await folder.BackUpAsync(Settings("postgres"));
        Assert.Equal("restored", (string?)(await folder.RestoreAsync(file, Settings("restored")))["database"]);
    }

    /// <returns>Its own authority, and its key.</returns>
    static (string Certificate, string Key) Certificate(string host)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={host}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(host);
        request.CertificateExtensions.Add(names.Build());
        using var signed = request.CreateSelfSigned(
            DateTimeOffset.UnixEpoch.AddYears(50),
            DateTimeOffset.UnixEpoch.AddYears(79)
        );
        return (signed.ExportCertificatePem(), key.ExportPkcs8PrivateKeyPem());
    }

    /// <returns>The backup of what was lost.</returns>
    static async Task<string> LostAsync(PipelineUnderTest pipeline, BackupFolder folder)
    {
        Assert.Equal(0, (await pipeline.CommandAsync("Processors", ["--migrate"])).ExitCode);
        var file = await folder.BackUpAsync();
        await folder.LoseDatabaseAsync();
        return file;
    }

    static Task WaitsAsync(PipelineUnderTest pipeline, string lockType) =>
        Until.DoneAsync(
            $"a restore waits ({lockType})",
            () =>
                pipeline.Database.ValueAsync<bool>(
                    "SELECT EXISTS (SELECT FROM pg_locks l JOIN pg_stat_activity a USING (pid) WHERE NOT l.granted AND l.locktype = $1 AND a.datname = current_database() AND a.application_name = 'pipeline-restore')",
                    lockType
                ),
            waits => waits
        );

    static string Name(PipelineUnderTest pipeline) => new Uri(pipeline.Database.Uri).AbsolutePath.TrimStart('/');
}
