using Pipeline.Benchmarks.Postgres;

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
        var windows = quick ? 1 : 3;
        var now = MeasureAsync("now", servers, report, windows);
        if (servers.Before is { } folder)
        {
            var before = await MeasureAsync("before", new Servers { Repository = folder }, report, windows);
            report.Ratio("idle CPU / before", [.. (await now).Zip(before, (a, b) => a / b)]);
        }
        await now;
    }

    /// <returns>The share of a core that the process used in each window.</returns>
    static async Task<List<double>> MeasureAsync(string name, Servers build, Report report, int windows)
    {
        await using var database = await BenchDatabase.CreateAsync(build);
        await database.CountAsync("CREATE EXTENSION pg_stat_statements");
        await using var installation = await Installation.CreateAsync(build, database);
        new Trace(build.Repository, InfluxBenchmark.InOneMonth).Publish(
            build.Kafka,
            installation.Topic,
            Events,
            seed: 1
        );
        await using var host = installation.Start();
        await Progress.WaitForAsync(Events, () => Progress.StoredAsync(database.Source));
        // By then, the work that runs once a minute has run with these events.
        await Task.Delay(1.25 * Window);
        var shares = new List<double>();
        while (shares.Count < windows)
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

    /// <summary>The topics, queues and bucket of one build.</summary>
    sealed record Installation(Servers Build, BenchDatabase Database, string Topic, string Bucket) : IAsyncDisposable
    {
        public static async Task<Installation> CreateAsync(Servers build, BenchDatabase database) =>
            new(build, database, await build.NewTopicAsync("idle"), await InfluxBenchmark.NewBucketAsync(build));

        public HostProcess Start() =>
            new(
                "dotnet",
                [
                    Path.Combine(Build.Repository, "src/Cli/bin/Release/net10.0/pipeline.dll"),
                    "all",
                    "--urls",
                    FreeUrl(),
                    "--processors-urls",
                    FreeUrl(),
                ],
                new Dictionary<string, string>
                {
                    ["Pipeline__Kafka__BootstrapServers"] = Build.Kafka,
                    ["Pipeline__Kafka__GroupPrefix"] = $"{Topic}.",
                    ["Pipeline__Kafka__EventsTopic"] = Topic,
                    ["Pipeline__Kafka__EventTopics__0__Name"] = Topic,
                    ["Pipeline__Kafka__RequestsTopic"] = $"{Topic}.requests",
                    ["Pipeline__Kafka__RequestTopics__0__Name"] = $"{Topic}.requests",
                    ["Pipeline__Kafka__ResultsTopic"] = $"{Topic}.results",
                    ["Pipeline__Postgres__ConnectionString"] = Database.Uri,
                    ["Pipeline__RabbitMq__Uri"] = Build.RabbitMq,
                    ["Pipeline__RabbitMq__Prefix"] = "idle",
                    ["Pipeline__Influx__Url"] = Build.Influx.ToString(),
                    ["Pipeline__Influx__Token"] = Build.InfluxToken,
                    ["Pipeline__Influx__Org"] = Build.InfluxOrg,
                    ["Pipeline__Influx__Bucket"] = Bucket,
                    ["Pipeline__Analysis__GrpcAddress"] = "127.0.0.1:0",
                }
            );

        static string FreeUrl()
        {
            using var listener = new System.Net.Sockets.TcpListener(System.Net.IPAddress.Loopback, 0);
            listener.Start();
            return $"http://{listener.LocalEndpoint}";
        }

        public async ValueTask DisposeAsync()
        {
            await InfluxBenchmark.DropBucketAsync(Build, Bucket);
            foreach (var suffix in (string[])["", ".requests", ".results"])
                await Build.DropTopicAsync(Topic + suffix);
        }
    }
}
