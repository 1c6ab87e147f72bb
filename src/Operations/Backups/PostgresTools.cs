using System.Diagnostics;

namespace Pipeline.Operations.Backups;

/// <summary>
/// Runs PostgreSQL's client programs with the hosts' connection settings. The settings are passed as environment
/// variables, because every user of the machine can see command lines.
/// </summary>
/// <param name="application">The application name that <c>pg_stat_activity</c> shows.</param>
sealed class PostgresTools(NpgsqlConnection connection, NpgsqlConnectionStringBuilder settings, string application)
{
    const int ErrorCharactersMax = 2000,
        HeadBytes = 4096;

    /// <summary>Since this version, dumps start with a setting that older servers reject.</summary>
    const int TransactionTimeoutVersion = 17;

    /// <summary>These variables would override <c>PGHOST</c>.</summary>
    static readonly string[] ConflictingVariables = ["PGHOSTADDR", "PGSERVICE"];

    /// <returns>The program's standard output.</returns>
    /// <exception cref="BackupException">The program is not installed, or it failed.</exception>
    public async Task<string> RunAsync(
        string program,
        IEnumerable<string> arguments,
        CancellationToken cancellationToken
    )
    {
        var output = "";
        await RunAsync(
            program,
            arguments,
            async process =>
            {
                // The program must not wait for a password.
                process.StandardInput.Close();
                output = await process.StandardOutput.ReadToEndAsync(CancellationToken.None);
            },
            cancellationToken
        );
        return output;
    }

    /// <summary>
    /// Pipes a backup into psql between two scripts. The second script commits, so nothing is restored if this process
    /// is killed first. pg_restore alone would keep running, and since version 17 it fails on older servers.
    /// </summary>
    /// <exception cref="BackupException">One of the programs is not installed, or it failed.</exception>
    public Task RestoreAsync(string file, string before, string after, CancellationToken cancellationToken) =>
        RunAsync(
            "psql",
            ["--no-psqlrc", "--quiet", "--no-password", "--set=ON_ERROR_STOP=1"],
            async psql =>
            {
                var results = psql.StandardOutput.ReadToEndAsync(CancellationToken.None);
                try
                {
                    await using var script = psql.StandardInput.BaseStream;
                    // A dump sets only some of these itself. Without array_nulls, for example, NULL becomes text.
                    var start = $"{SessionSettings.BuildSql(settings)};\n{before}";
                    await script.WriteAsync(Encoding.UTF8.GetBytes(start), cancellationToken);
                    await RunAsync(
                        "pg_restore",
                        ["--no-owner", "--no-privileges", "--file=-", file],
                        restore => CopyAsync(restore.StandardOutput.BaseStream, script, cancellationToken),
                        cancellationToken
                    );
                    await script.WriteAsync(Encoding.UTF8.GetBytes(after), cancellationToken);
                }
                catch (IOException)
                {
                    // psql has exited, and its error output says why.
                    await psql.WaitForExitAsync(CancellationToken.None);
                    if (psql.ExitCode == 0)
                        throw;
                }
                await results;
            },
            cancellationToken
        );

    /// <summary>Comments out the setting near the start of the script if the server doesn't support it.</summary>
    async Task CopyAsync(Stream restored, Stream script, CancellationToken cancellationToken)
    {
        var head = new byte[HeadBytes];
        var length = await restored.ReadAtLeastAsync(head, head.Length, throwOnEndOfStream: false, cancellationToken);
        var setting = head.AsSpan().IndexOf("SET transaction_timeout"u8);
        if (setting >= 0 && connection.PostgreSqlVersion.Major < TransactionTimeoutVersion)
            "--"u8.CopyTo(head.AsSpan(setting));
        await script.WriteAsync(head.AsMemory(0, length), cancellationToken);
        await restored.CopyToAsync(script, cancellationToken);
    }

    /// <param name="interact">Must read the standard output to its end.</param>
    async Task RunAsync(
        string program,
        IEnumerable<string> arguments,
        Func<Process, Task> interact,
        CancellationToken cancellationToken
    )
    {
        using var process = Start(program, arguments);
        await using var kill = cancellationToken.Register(process.Kill);
        var errors = process.StandardError.ReadToEndAsync(CancellationToken.None);
        try
        {
            await interact(process);
        }
        catch
        {
            // Otherwise the program may block forever on a full pipe.
            process.Kill();
            throw;
        }
        await process.WaitForExitAsync(CancellationToken.None);
        cancellationToken.ThrowIfCancellationRequested();
        if (process.ExitCode != 0)
            throw new BackupException(DescribeFailure(program, (await errors).Trim()));
    }

    static string DescribeFailure(string program, string errors)
    {
        var required =
            errors.Contains("version mismatch", StringComparison.Ordinal) ? "the server"
            : errors.Contains("unsupported version", StringComparison.Ordinal) ? "the one that wrote the file"
            : null;
        return $"{program} failed: {errors[..Math.Min(errors.Length, ErrorCharactersMax)]}"
            + (required is null ? "" : $"\nInstall a PostgreSQL client that is at least as new as {required}.");
    }

    Process Start(string program, IEnumerable<string> arguments)
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var name in ConflictingVariables)
            start.Environment.Remove(name);
        foreach (var (name, value) in Variables())
            if (!string.IsNullOrEmpty(value))
                start.Environment[name] = value;
        try
        {
            return Process.Start(start)!;
        }
        catch (Win32Exception e)
        {
            throw new BackupException(
                $"{program} cannot be started ({e.Message}). Install the PostgreSQL client package: "
                    + "postgresql-client on Debian and Alpine, postgresql on Fedora and Homebrew."
            );
        }
    }

    /// <summary>If several servers are configured, uses the connected one, because only it has the snapshot.</summary>
    IEnumerable<(string Name, string? Value)> Variables() =>
        [
            ("PGHOST", connection.Host),
            ("PGPORT", $"{connection.Port}"),
            ("PGDATABASE", connection.Database),
            ("PGUSER", settings.Username),
            ("PGPASSWORD", settings.Password),
            ("PGPASSFILE", settings.Passfile),
            ("PGOPTIONS", settings.Options),
            ("PGCLIENTENCODING", "UTF8"),
            ("PGAPPNAME", application),
            ("PGSSLMODE", Mode(settings.SslMode)),
            ("PGSSLROOTCERT", settings.RootCertificate ?? RootCertificates(settings.SslMode)),
            ("PGSSLCERT", settings.SslCertificate),
            ("PGSSLKEY", settings.SslKey),
            ("PGGSSENCMODE", settings.GssEncryptionMode == GssEncryptionMode.Disable ? "disable" : null),
        ];

    /// <summary>
    /// The root certificates that Npgsql uses by default. libpq finds those in PostgreSQL's own locations by itself,
    /// but it supports <c>system</c> only since version 16, and not for <c>verify-ca</c>.
    /// </summary>
    static string? RootCertificates(SslMode mode)
    {
        var userFolder = OperatingSystem.IsWindows()
            ? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.ApplicationData), "postgresql")
            : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".postgresql");
        if (
            mode < SslMode.VerifyCA
            || Environment.GetEnvironmentVariable("PGSSLROOTCERT") is { Length: > 0 }
            || File.Exists(Path.Combine(userFolder, "root.crt"))
        )
            return null;
        string?[] systems = [Environment.GetEnvironmentVariable("SSL_CERT_FILE"), "/etc/ssl/certs/ca-certificates.crt"];
        return systems.FirstOrDefault(File.Exists) ?? "system";
    }

    static string Mode(SslMode mode) =>
        mode switch
        {
            SslMode.VerifyCA => "verify-ca",
            SslMode.VerifyFull => "verify-full",
            _ => mode.ToString().ToLowerInvariant(),
        };
}
