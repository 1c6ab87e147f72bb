using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Npgsql;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Backups;

/// <summary>
/// Backup and restore use PostgreSQL's client programs, which can outlive the command and can be newer than the server.
/// </summary>
[Release]
public sealed class ClientProgramTests
{
    [Fact]
    [ChildProcess("Cli")]
    public async Task A_restore_that_was_killed_is_finished_by_the_same_command()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        using var folder = new BackupFolder(pipeline);
        var file = await BackUpAndLoseDatabaseAsync(pipeline, folder);
        Task<JsonNode> again;
        await using (var held = new NpgsqlConnection(TestServers.PostgresSettings(Name(pipeline)).ConnectionString))
        {
            // psql has already read all its input when it blocks on this transaction.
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
            await WaitUntilRestoreBlocksAsync(pipeline, "transactionid");
            await killed.KillAsync();
            again = folder.RestoreAsync(file);
            await WaitUntilRestoreBlocksAsync(pipeline, "advisory");
        }
        Assert.Equal("rev_1", (string?)(await again)["revision"]);
        Assert.Equal("rev_1", await pipeline.Database.ValueAsync<string>("SELECT revision FROM control.live"));
    }

    /// <summary>Since version 17, pg_restore's output starts with a setting that older servers reject.</summary>
    [Fact]
    public async Task Restore_works_with_client_programs_that_are_newer_than_the_server()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        using var folder = new BackupFolder(pipeline);
        var file = await BackUpAndLoseDatabaseAsync(pipeline, folder);
        var programs = Directory.CreateDirectory(Path.Combine(folder.Name, "bin")).FullName;
        var newerProgram = Path.Combine(programs, "pg_restore");
        await File.WriteAllTextAsync(
            newerProgram,
            """
            #!/bin/sh
            PATH="${PATH#*:}"
            pg_restore "$@" | sed 's/^SET lock_timeout = 0;$/&SET transaction_timeout = 0;/'
            """,
            TestContext.Current.CancellationToken
        );
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(newerProgram, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        var path = $"{programs}:{Environment.GetEnvironmentVariable("PATH")}";
        Assert.Equal("rev_1", (string?)(await folder.RestoreAsync(file, ("PATH", path)))["revision"]);
    }

    /// <summary>The connection string names no root certificate, so the system's trust store must be used.</summary>
    [Theory]
    [InlineData("verify-ca")]
    [InlineData("verify-full")]
    public async Task Backup_and_restore_trust_the_same_server_certificates_as_the_hosts(string mode)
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
                // This home folder has no PostgreSQL-specific certificates.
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

    /// <returns>A self-signed certificate and its private key.</returns>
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

    /// <returns>The path of the backup.</returns>
    static async Task<string> BackUpAndLoseDatabaseAsync(PipelineUnderTest pipeline, BackupFolder folder)
    {
        Assert.Equal(0, (await pipeline.CommandAsync("Processors", ["--migrate"])).ExitCode);
        var file = await folder.BackUpAsync();
        await folder.LoseDatabaseAsync();
        return file;
    }

    static Task WaitUntilRestoreBlocksAsync(PipelineUnderTest pipeline, string lockType) =>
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
