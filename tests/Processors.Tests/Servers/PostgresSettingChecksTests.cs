using System.Text.RegularExpressions;
using Npgsql;
using Pipeline.Operations.Health;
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

    [Theory]
    [InlineData("doctor")]
    [InlineData("compose")]
    public async Task A_Grafana_role_with_advisory_locks_is_reported_until_the_command_takes_them_away(string source)
    {
        await using var store = await Store.MigratedAsync();
        await using var connection = await store.Database.OpenAsync();
        var role = $"grafana_{Guid.NewGuid():N}";
        await using var transaction = await connection.BeginTransactionAsync(Cancellation);
        async Task<List<SettingProblem>> CheckAsync() =>
            [
                .. (await PostgresSettingChecks.RunAsync(connection, Cancellation)).Where(p =>
                    p.Problem.Contains("advisory")
                ),
            ];
        await connection.Command($"CREATE ROLE {role} LOGIN IN ROLE pipeline_grafana").RunAsync(Cancellation);

        var fix = Assert.Single(await CheckAsync()).Fix;
        var compose = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "compose/compose.yaml"), Cancellation);
        // psql's \gexec runs each row of the query as a command.
        var commands =
            source == "doctor"
                ? [fix[fix.IndexOf("DO $$", StringComparison.Ordinal)..]]
                : await connection
                    .Command(Regex.Match(compose, @"(?s)SELECT format\('REVOKE.*?(?=\\gexec)").Value)
                    .ToListAsync<string>(Cancellation);
        foreach (var command in commands)
            await connection.Command(command).RunAsync(Cancellation);

        Assert.Empty(await CheckAsync());
        await connection.Command($"SELECT pg_advisory_xact_lock(1); SET LOCAL ROLE {role}").RunAsync(Cancellation);
        const string Allowed = """
            SELECT proname::text FROM pg_proc
            WHERE proname LIKE '%advisory%' AND proname NOT LIKE '%unlock%' AND has_function_privilege(oid, 'EXECUTE')
            """;
        Assert.Empty(await connection.Command(Allowed).ToListAsync<string>(Cancellation));
        var error = await Assert.ThrowsAsync<PostgresException>(() =>
            connection.Command("SELECT pg_advisory_lock(1)").RunAsync(Cancellation)
        );
        Assert.Equal(PostgresErrorCodes.InsufficientPrivilege, error.SqlState);
    }
}
