using Npgsql;

namespace Pipeline.Benchmarks.Postgres;

/// <summary>A new database for one run. Disposing drops it.</summary>
sealed class BenchDatabase(Servers servers, string uri) : IAsyncDisposable
{
    public string Uri => uri;

    public NpgsqlDataSource Source { get; } = NpgsqlDataSource.Create(Servers.Keywords(uri));

    public static async Task<BenchDatabase> CreateAsync(Servers servers) =>
        new(servers, await servers.NewDatabaseAsync());

    /// <returns>0 if the process under test has not created the table yet.</returns>
    public async Task<long> CountAsync(string sql)
    {
        try
        {
            await using var command = Source.CreateCommand(sql);
            return await command.ExecuteScalarAsync() as long? ?? 0;
        }
        catch (PostgresException e) when (e.SqlState is PostgresErrorCodes.UndefinedTable)
        {
            return 0;
        }
    }

    /// <summary>The CPU time of all the server's processes, or NaN if it runs on another machine.</summary>
    public async Task<double> CpuSecondsAsync() => await StoreCpu.SecondsAsync(Source) ?? double.NaN;

    public Task<long> WalBytesAsync() => CountAsync("SELECT (pg_current_wal_lsn() - '0/0')::bigint");

    public async ValueTask DisposeAsync()
    {
        await Source.DisposeAsync();
        await servers.DropDatabaseAsync(uri);
    }
}
