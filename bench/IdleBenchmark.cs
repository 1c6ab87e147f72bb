namespace Pipeline.Benchmarks;

/// <summary>
/// What <c>pipeline all</c> costs while nothing arrives. With <c>--before</c>, both builds idle at the same time.
/// </summary>
static class IdleBenchmark
{
    const int Events = 2000;

    const string StatementsSql = """
        SELECT sum(calls)::bigint FROM pg_stat_statements s JOIN pg_database d ON d.oid = s.dbid
        WHERE d.datname = current_database()
        """;

    const string SessionsSql = "SELECT sessions FROM pg_stat_database WHERE datname = current_database()";

    static readonly TimeSpan Window = TimeSpan.FromMinutes(1);

    public static async Task RunAsync(Servers servers, Report report, bool quick)
    {
        var now = MeasureAsync("now", servers, report, quick);
        if (servers.Before is { } folder)
        {
            var before = await MeasureAsync("before", new Servers { Repository = folder }, report, quick);
            report.Ratio("idle CPU / before", [.. (await now).Zip(before, (a, b) => a / b)]);
        }
        await now;
    }

    /// <returns>The share of a core that the process used in each window.</returns>
    static async Task<List<double>> MeasureAsync(string name, Servers build, Report report, bool quick)
    {
        await using var installation = await Installation.CreateAsync(build, name);
        var database = installation.Database;
        await database.CountAsync("CREATE EXTENSION pg_stat_statements");
        new Trace(build.Repository, InfluxBenchmark.InOneMonth).Publish(
            build.Kafka,
            installation.EventsTopic,
            Events,
            seed: 1
        );
        await using var host = installation.Start(Installation.BuiltProgram(build.Repository));
        await Progress.WaitForAsync(Events, () => Progress.StoredAsync(database.Source));
        // The work that runs once a minute must have seen these events. The JIT compiler needs some minutes more.
        await Task.Delay((quick ? 1.25 : 5.25) * Window);
        var shares = new List<double>();
        while (shares.Count < (quick ? 1 : 3))
        {
            var (cpu, statements, sessions) = (
                host.Cpu,
                await database.CountAsync(StatementsSql),
                await database.CountAsync(SessionsSql)
            );
            await Task.Delay(Window);
            shares.Add((host.Cpu - cpu) / Window);
            report.Line(
                $"  {name, -7} {shares[^1]:P1} of a core, "
                    + $"{(await database.CountAsync(StatementsSql) - statements) / Window.TotalSeconds:N1} statements/s, "
                    + $"{await database.CountAsync(SessionsSql) - sessions} new connections a minute"
            );
        }
        return shares;
    }
}
