using System.Globalization;
using Npgsql;

namespace Pipeline.Support;

/// <summary>
/// A PostgreSQL cluster that a test owns, for settings and faults that must not affect the shared server. The test is
/// skipped if the server binaries aren't installed.
/// </summary>
public sealed class OwnPostgres : IAsyncDisposable
{
    readonly OwnProcess _server;
    readonly string[] _settings;

    OwnPostgres(OwnProcess server, string bin, string[] settings) =>
        (_server, Bin, _settings) = (server, bin, settings);

    /// <summary>The folder of this server's binaries.</summary>
    public string Bin { get; }

    public int Port => _server.Port;

    public string Address => _server.Address;

    /// <summary>The URI for a superuser that needs no password.</summary>
    public string Uri(string database = "postgres") => UriAt(Port, database);

    /// <summary>The URI for a port that leads to the server, such as a proxy's.</summary>
    public static string UriAt(int port, string database) => $"postgres://postgres@127.0.0.1:{port}/{database}";

    public static void SkipIfMissing() => _ = FindBin();

    /// <param name="settings">As in postgresql.conf: <c>wal_level=logical</c>.</param>
    public static Task<OwnPostgres> StartAsync(params string[] settings) => CreateAsync(FindBin(), settings);

    /// <summary>Starts the version that <c>tools/dev.d/postgres-conda.sh</c> installs.</summary>
    public static Task<OwnPostgres> StartNewestAsync()
    {
        var bin = Environment.GetEnvironmentVariable("PIPELINE_TEST_NEWEST_POSTGRES_BIN");
        Assert.SkipWhen(
            string.IsNullOrEmpty(bin),
            "These tests need PostgreSQL 18 from conda-forge. Install micromamba, and run ./dev test --slow."
        );
        return CreateAsync(bin, []);
    }

    static async Task<OwnPostgres> CreateAsync(string bin, string[] settings)
    {
        var postgres = new OwnPostgres(await OwnProcess.NewAsync(OwnProcess.SigQuit), bin, settings);
        await OwnProcess.RunAsUserAsync(
            Path.Combine(bin, "initdb"),
            "-D",
            postgres.Cluster,
            "-U",
            "postgres",
            "--auth=trust",
            "--encoding=UTF8",
            "--locale=C",
            "--no-sync"
        );
        await postgres.EnsureRunningAsync();
        return postgres;
    }

    /// <summary>
    /// Starts a standby of this server. It stops the server and copies its files, because a PostgreSQL bundle may not
    /// include pg_basebackup.
    /// </summary>
    public async Task<OwnPostgres> StartStandbyAsync()
    {
        var standby = new OwnPostgres(
            await OwnProcess.NewAsync(OwnProcess.SigQuit),
            Bin,
            [.. _settings, $"primary_conninfo=host=127.0.0.1 port={Port} user=postgres"]
        );
        await _server.StopAsync(OwnProcess.SigInt);
        await OwnProcess.RunAsUserAsync("cp", "-a", Cluster, standby.Cluster);
        await OwnProcess.RunAsUserAsync("touch", Path.Combine(standby.Cluster, "standby.signal"));
        await EnsureRunningAsync();
        await standby.EnsureRunningAsync();
        return standby;
    }

    /// <summary>Writes a file that only this server can read.</summary>
    public Task<string> WriteFileAsync(string name, string text) => _server.WriteAsync(name, text);

    /// <summary>Changes settings of the running server, and reloads its configuration.</summary>
    public async Task SetAsync(params (string Name, string Value)[] settings)
    {
        foreach (var (name, value) in settings)
            await ExecuteAsync($"ALTER SYSTEM SET {name} = '{value}'");
        await ExecuteAsync("SELECT pg_reload_conf()");
    }

    /// <summary>Creates an unpooled connection, which the caller opens.</summary>
    public NpgsqlConnection NewConnection(string database)
    {
        var settings = TestServers.PostgresSettings(database, Uri());
        (settings.Pooling, settings.CommandTimeout) = (false, 60);
        return new NpgsqlConnection(settings.ConnectionString);
    }

    public async Task ExecuteAsync(string sql, string database = "postgres")
    {
        await using var connection = NewConnection(database);
        await connection.OpenAsync();
        await using var command = new NpgsqlCommand(sql, connection);
        await command.ExecuteNonQueryAsync();
    }

    /// <summary>The current log file of a server with <c>logging_collector=on</c>.</summary>
    public async Task<string> LogAsync()
    {
        var current = await File.ReadAllTextAsync(Path.Combine(Cluster, "current_logfiles"));
        return await File.ReadAllTextAsync(Path.Combine(Cluster, current.Trim().Split(' ')[1]));
    }

    /// <summary>SIGINT is a fast shutdown, SIGQUIT an immediate one, and SIGKILL a crash of the postmaster.</summary>
    public Task StopAsync(int signal = OwnProcess.SigQuit) => _server.StopAsync(signal);

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    string Cluster => Path.Combine(_server.Folder, "cluster");

    /// <summary>Starts the server with its data, unless it is running.</summary>
    public async Task EnsureRunningAsync()
    {
        string[] command =
        [
            Path.Combine(Bin, "postgres"),
            "-D",
            Cluster,
            "-p",
            $"{Port}",
            "-c",
            "listen_addresses=127.0.0.1",
            "-c",
            "unix_socket_directories=",
            "-c",
            "timezone=UTC",
            "-c",
            "fsync=off",
            .. _settings.SelectMany(s => (string[])["-c", s]),
        ];
        await _server.EnsureRunningAsync("PostgreSQL", command, async () =>
        {
            try
            {
                await ExecuteAsync("SELECT");
                return true;
            }
            catch (NpgsqlException)
            {
                return false;
            }
        });
    }

    /// <summary>
    /// Finds the binaries of the PostgreSQL that ./dev runs, or else the newest versioned folder. Programs with the
    /// same names in other folders may be wrappers.
    /// </summary>
    static string FindBin()
    {
        const string versions = "/usr/lib/postgresql";
        static double Version(string folder) =>
            double.TryParse(Path.GetFileName(folder), CultureInfo.InvariantCulture, out var version) ? version : 0;
        var installed = (Directory.Exists(versions) ? Directory.GetDirectories(versions) : [])
            .OrderByDescending(Version)
            .Select(d => Path.Combine(d, "bin"));
        var bin = installed
            .Prepend(Environment.GetEnvironmentVariable("PIPELINE_TEST_POSTGRES_BIN") ?? "")
            .FirstOrDefault(f => File.Exists(Path.Combine(f, "initdb")));
        if (bin is null)
            Assert.Skip("These tests start PostgreSQL, but initdb is not installed: apt-get install postgresql");
        return bin;
    }
}
