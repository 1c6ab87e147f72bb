using Pipeline.Sinks.Postgres;
using Pipeline.Support;

namespace Pipeline.Sinks.Tests.Postgres;

public sealed class SessionSettingsTests
{
    [Fact]
    public async Task A_reused_connection_keeps_its_settings_and_the_connection_string_may_set_a_timeout()
    {
        await using var store = await Store.EmptyAsync();
        await AssertOverriddenAsync(store, "-c lock_timeout=7s", "7s");
    }

    [Fact]
    [Slow]
    public async Task The_settings_pass_through_PgBouncer()
    {
        await using var server = await OwnPostgres.StartAsync();
        await using var pooler = await OwnPgBouncer.StartAsync(server, "session");
        await using var store = await Store.EmptyAsync(pooler.Uri());
        await AssertOverriddenAsync(store, null, "0");
    }

    static async Task AssertOverriddenAsync(Store store, string? options, string lockTimeout)
    {
        (string Name, string Given, string Expected)[] cases =
        [
            ("DateStyle", "SQL, DMY", "ISO, MDY"),
            ("TimeZone", "Asia/Jakarta", "UTC"),
            ("statement_timeout", "1min", "0"),
            ("idle_session_timeout", "1min", "0"),
            ("lock_timeout", "1min", lockTimeout),
            ("synchronous_commit", "off", "local"),
            ("jit", "on", "off"),
            ("default_transaction_isolation", "serializable", "read committed"),
        ];
        var settings = new PostgresOptions { ConnectionString = store.Database.Uri }.Build("test");
        (settings.Options, settings.MaxPoolSize, settings.Timeout) = (options, 1, 30);
        foreach (var (name, given, _) in cases)
            await store.ExecuteAsync($"ALTER DATABASE {settings.Database} SET {name} = '{given}'");
        await using var database = SessionSettings.CreateDataSource(settings);
        foreach (var (name, _, expected) in cases)
            Assert.Equal(
                expected,
                await database.Command($"SHOW {name}").SingleAsync<string>(TestContext.Current.CancellationToken)
            );
    }
}
