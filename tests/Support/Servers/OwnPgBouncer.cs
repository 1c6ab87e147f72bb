namespace Pipeline.Support;

/// <summary>
/// A PgBouncer in front of a test's own PostgreSQL. The test is skipped if PgBouncer isn't installed.
/// </summary>
public sealed class OwnPgBouncer : IAsyncDisposable
{
    const string Program = "/usr/sbin/pgbouncer";

    readonly OwnProcess _pooler;

    OwnPgBouncer(OwnProcess pooler) => _pooler = pooler;

    public string Uri(string database = "postgres") => $"postgres://postgres@127.0.0.1:{_pooler.Port}/{database}";

    /// <param name="mode">session, transaction or statement.</param>
    public static async Task<OwnPgBouncer> StartAsync(OwnPostgres server, string mode)
    {
        if (!File.Exists(Program))
            Assert.Skip($"{Program} is not installed (apt-get install pgbouncer).");
        var pooler = await OwnProcess.NewAsync();
        pooler.Start(
            Program,
            await pooler.WriteAsync(
                "pgbouncer.ini",
                $"""
                [databases]
                * = host=127.0.0.1 port={server.Port} user=postgres
                [pgbouncer]
                listen_addr = 127.0.0.1
                listen_port = {pooler.Port}
                unix_socket_dir =
                auth_type = any
                pool_mode = {mode}

                """
            )
        );
        await pooler.WaitUntilReadyAsync("PgBouncer", pooler.IsListeningAsync);
        return new OwnPgBouncer(pooler);
    }

    public ValueTask DisposeAsync() => _pooler.DisposeAsync();
}
