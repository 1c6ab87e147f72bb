using Npgsql;
using Pipeline.Sinks.Postgres;
using Pipeline.Sinks.Postgres.Schema;
using Pipeline.Support;
using static Pipeline.Helpers.Samples.Rows;

namespace Pipeline.Sinks.Tests.Postgres.Schema;

public sealed class ServerCheckTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_direct_connection_passes_the_session_check()
    {
        await using var store = await Store.EmptyAsync();
        await ServerCheck.AssertStableSessionsAsync(store.Pool, Cancellation);
    }

    [Fact]
    public async Task Events_are_stored_through_session_pooling()
    {
        await using var server = await OwnPostgres.StartAsync();
        await using var pooler = await OwnPgBouncer.StartAsync(server, "session");
        await using var store = await Store.MigratedAsync(pooler.Uri());
        await ServerCheck.AssertStableSessionsAsync(store.Pool, Cancellation);
        var writer = await store.AcquireWriterAsync();
        for (var i = 0; i < 3; i++)
            await writer.WriteAsync(Batch(i, i + 1, Row(i, objectId: "o")), Cancellation);
        await store.AssertConservedAsync();
    }

    [Fact]
    public async Task Behind_a_pooler_a_small_client_pool_is_enough()
    {
        await using var server = await OwnPostgres.StartAsync();
        await using var pooler = await OwnPgBouncer.StartAsync(server, "session");
        var settings = new PostgresOptions { ConnectionString = pooler.Uri() }.Build("app");
        (settings.MaxPoolSize, settings.Timeout) = (2, 10);
        await using var database = NpgsqlDataSource.Create(settings);
        await ServerCheck.AssertStableSessionsAsync(database, Cancellation);
    }

    [Fact]
    public async Task Transaction_pooling_is_rejected_with_advice()
    {
        await using var server = await OwnPostgres.StartAsync();
        await using var pooler = await OwnPgBouncer.StartAsync(server, "transaction");
        await using var database = NpgsqlDataSource.Create(
            new PostgresOptions { ConnectionString = pooler.Uri() }.Build("app")
        );
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() =>
            ServerCheck.AssertStableSessionsAsync(database, Cancellation)
        );
        Assert.Contains("pool_mode = session", error.Message, StringComparison.Ordinal);
        Assert.Equal(StoreFault.Fatal, PostgresFaults.Classify(error));

        // Ingest skips that check. Its second process finds the prepared statements of the first in the session.
        async Task MigrateAsync(string uri)
        {
            await using var ingest = NpgsqlDataSource.Create(
                new PostgresOptions { ConnectionString = uri }.Build("app")
            );
            await new Migrations(ingest).ApplyAsync(Cancellation);
        }
        var failure = await Assert.ThrowsAsync<PostgresException>(async () =>
        {
            await MigrateAsync(pooler.Uri());
            await MigrateAsync(pooler.Uri());
        });
        Assert.Contains("MaxAutoPrepare=0", PostgresErrors.Describe(failure), StringComparison.Ordinal);
        await MigrateAsync($"{pooler.Uri()}?MaxAutoPrepare=0&MaxPoolSize=5");
    }

    /// <summary>A relay makes the server report an older version.</summary>
    [Fact]
    public async Task A_server_that_is_too_old_is_rejected()
    {
        await using var store = await Store.EmptyAsync();
        var (host, port) = (new Uri(store.Database.Uri).Host, new Uri(store.Database.Uri).Port);
        await using var relay = new TcpProxy(host, port > 0 ? port : 5432)
        {
            OnResponse = bytes =>
            {
                var at = bytes.Span.IndexOf("server_version\0"u8);
                if (at >= 0)
                    "13"u8.CopyTo(bytes.Span[(at + "server_version\0".Length)..]);
            },
        };
        var older = new UriBuilder(store.Database.Uri) { Host = "127.0.0.1", Port = relay.Port }.Uri.ToString();
        await using var database = NpgsqlDataSource.Create(
            new PostgresOptions { ConnectionString = older }.Build("app")
        );
        foreach (
            var check in (Func<Task>[])
                [
                    () => new Migrations(database).ApplyAsync(Cancellation),
                    () => ServerCheck.AssertStableSessionsAsync(database, Cancellation),
                ]
        )
        {
            var error = await Assert.ThrowsAsync<InvalidOperationException>(check);
            Assert.StartsWith(
                "PostgreSQL 14 or later is required, but this server is 13.",
                error.Message,
                StringComparison.Ordinal
            );
        }
        Assert.False(await store.Database.HasSchemaAsync());
    }
}
