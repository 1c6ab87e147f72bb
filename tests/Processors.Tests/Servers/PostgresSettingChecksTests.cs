using Pipeline.Processors.Servers;
using Pipeline.Sinks.Postgres;
using Pipeline.Support;

namespace Pipeline.Processors.Tests.Servers;

public sealed class PostgresSettingChecksTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    [Slow]
    public async Task A_missing_standby_is_a_finding_and_planner_settings_and_a_switched_role_are_notes()
    {
        await using var server = await OwnPostgres.StartAsync("synchronous_standby_names=missing");
        await using var connection = server.NewConnection("postgres");
        await connection.OpenAsync(Cancellation);
        var usual = await PostgresSettingChecks.RunAsync(connection, Cancellation);
        async Task<List<SettingProblem>> CheckAsync() =>
            [.. (await PostgresSettingChecks.RunAsync(connection, Cancellation)).Except(usual)];

        var commit = server.ExecuteAsync("CREATE ROLE other");
        var problems = await Until.DoneAsync("the commit is reported", CheckAsync, found => found.Count > 0);
        Assert.Contains(
            "synchronous_standby_names",
            Assert.Single(problems, p => !p.IsNote).Fix,
            StringComparison.Ordinal
        );
        await server.ExecuteAsync("SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'");
        await commit;

        await connection.Command("SET enable_nestloop = off; SET ROLE other").RunAsync(Cancellation);
        Assert.Collection(
            (await CheckAsync()).Where(p => p.IsNote),
            planner => Assert.Contains("enable_nestloop", planner.Fix, StringComparison.Ordinal),
            role => Assert.Contains("pg_signal_backend", role.Fix, StringComparison.Ordinal)
        );
    }
}
