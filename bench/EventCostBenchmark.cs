using System.Diagnostics;
using System.Globalization;
using Npgsql;

namespace Pipeline.Benchmarks;

/// <summary>
/// The CPU time and the bytes that one event costs in each component, for docs/operate/scaling.md. A simulated team
/// sends two weeks of work over HTTP. The first week warms up the processes, so it counts for the bytes but not for the
/// CPU time.
/// </summary>
static class EventCostBenchmark
{
    const string TableBytesSql = """
        SELECT coalesce(pg_partition_root(c.oid), c.oid)::regclass::text, sum(pg_total_relation_size(c.oid))::float8
        FROM pg_class c WHERE c.relkind = 'r' AND c.relnamespace = 'rev_1'::regnamespace GROUP BY 1 ORDER BY 2 DESC
        """;

    const string UnfollowedSql = """
        SELECT count(*)::float8 FROM rev_1.offsets o LEFT JOIN rev_1.followed_logs f USING (log_id)
        WHERE o.next_offset > coalesce(f.next_offset, o.first_offset)
        """;

    public static async Task RunAsync(Servers servers, Report report, bool quick)
    {
        var (topic, database) = (await servers.NewTopicAsync("cost"), await servers.NewDatabaseAsync());
        var bucket = await InfluxBenchmark.NewBucketAsync(servers);
        await using (var store = NpgsqlDataSource.Create(Servers.Keywords(database)))
        {
            var events = await SendAsync(servers, report, store, Settings(servers, topic, database, bucket), quick);
            await using var command = store.CreateCommand(TableBytesSql);
            await using var tables = await command.ExecuteReaderAsync();
            var total = 0.0;
            while (await tables.ReadAsync())
            {
                total += tables.GetDouble(1);
                if (tables.GetDouble(1) >= events)
                    report.Figure($"table {tables.GetString(0)}", tables.GetDouble(1) / events, "B per event");
            }
            report.Figure("all tables, with indexes", total / events, "B per event");
            var size = await ValueAsync(store, "SELECT avg(octet_length(value))::float8 FROM pipeline.events");
            report.Figure("the event as JSON", size, "B");
            report.Figure("Kafka, one replica", KafkaBytes(servers, topic) / events, "B per event");
            report.Figure("InfluxDB", await InfluxBytesAsync(servers, bucket) / events, "B per event");
        }
        await InfluxBenchmark.DropBucketAsync(servers, bucket);
        await servers.DropDatabaseAsync(database);
        await servers.DropTopicAsync(topic);
    }

    static Dictionary<string, string> Settings(Servers servers, string topic, string database, string bucket) =>
        new()
        {
            ["Pipeline__Kafka__EventsTopic"] = topic,
            ["Pipeline__Kafka__EventTopics__0__Name"] = topic,
            ["Pipeline__Kafka__GroupPrefix"] = $"{topic}.",
            ["Pipeline__Postgres__ConnectionString"] = database,
            ["Pipeline__Influx__Url"] = servers.Influx.ToString(),
            ["Pipeline__Influx__Token"] = servers.InfluxToken,
            ["Pipeline__Influx__Org"] = servers.InfluxOrg,
            ["Pipeline__Influx__Bucket"] = bucket,
        };

    /// <returns>The number of stored events.</returns>
    static async Task<double> SendAsync(
        Servers servers,
        Report report,
        NpgsqlDataSource store,
        Dictionary<string, string> settings,
        bool quick
    )
    {
        HostProcess Processor(string role) =>
            HostProcess.Ours(servers, "Processors", new(settings) { ["Pipeline__Processors__Roles"] = role });
        await using var rows = Processor("events-postgres");
        await using var points = Processor("events-influx");
        await using var ingest = HostProcess.Ours(servers, "Ingest", new(settings));
        using var pointsHttp = new HttpClient { BaseAddress = await points.ListeningAsync() };
        var url = await ingest.ListeningAsync();

        var first = await SendWeekAsync(seed: 1, "2026-06-08");
        var (before, wal) = (await CpuAsync(), await WalAsync());
        var total = await SendWeekAsync(seed: 2, "2026-06-15");
        report.Line($"  {first:N0} events in the first week and {total - first:N0} in the second");
        foreach (var (part, seconds) in await CpuAsync())
            if (seconds - before[part] is { } used)
                report.Figure($"CPU of {part}", used * 1e6 / (total - first), "µs per event");
        report.Figure("WAL", (await WalAsync() - wal) / (total - first), "B per event");
        return total;

        Task<double> WalAsync() => ValueAsync(store, "SELECT (pg_current_wal_lsn() - '0/0')::float8");

        async Task<Dictionary<string, double?>> CpuAsync() =>
            new()
            {
                ["Ingest"] = ingest.Cpu.TotalSeconds,
                ["Kafka"] = StoreCpu.OfProcess(servers.KafkaProcess),
                ["events-postgres"] = rows.Cpu.TotalSeconds,
                ["PostgreSQL"] = await StoreCpu.SecondsAsync(store),
                ["events-influx"] = points.Cpu.TotalSeconds,
                ["InfluxDB"] = StoreCpu.OfProcess(servers.InfluxProcess),
            };

        async Task<double> SendWeekAsync(int seed, string until)
        {
            using var simulation = Process.Start(
                "dotnet",
                [
                    Path.Combine(servers.Repository, "tools/DevTool/bin/Release/net11.0/Pipeline.DevTool.dll"),
                    .. $"simulate --users {(quick ? 20 : 100)} --days 7 --seed {seed} --until {until}".Split(' '),
                    .. (string[])["--url", $"{url}", "--kafka", servers.Kafka],
                    .. (string[])["--topic", settings["Pipeline__Kafka__EventsTopic"]],
                    .. (string[])["--postgres", settings["Pipeline__Postgres__ConnectionString"]],
                ]
            );
            await simulation.WaitForExitAsync();
            if (simulation.ExitCode != 0)
                throw new InvalidOperationException($"The simulation failed. The processor printed:\n{rows.LastLines}");
            var stored = await ValueAsync(
                store,
                "SELECT sum(next_offset - first_offset)::float8 FROM pipeline.offsets"
            );
            await UntilAsync(async () =>
                await InfluxBenchmark.WrittenAsync(pointsHttp) >= stored && await ValueAsync(store, UnfollowedSql) == 0
            );
            return stored;
        }
    }

    /// <summary>The size of the topic's segments, which the broker keeps open.</summary>
    static double KafkaBytes(Servers servers, string topic) =>
        servers.KafkaProcess is not { } broker
            ? double.NaN
            : new DirectoryInfo($"/proc/{broker}/fd")
                .EnumerateFiles()
                .Select(descriptor => descriptor.LinkTarget ?? "")
                .Where(file =>
                    file.Contains($"/{topic}-", StringComparison.Ordinal) && Path.GetExtension(file) == ".log"
                )
                .Distinct()
                .Sum(file => new FileInfo(file).Length);

    /// <summary>InfluxDB compresses a shard's cache after ten minutes without a write, unless configured otherwise.</summary>
    static async Task<double> InfluxBytesAsync(Servers servers, string bucket)
    {
        using var http = InfluxBenchmark.Client(servers);
        var id = await InfluxBenchmark.BucketIdAsync(http, bucket);
        await UntilAsync(async () => await MetricAsync("storage_wal_size") == 0);
        return await MetricAsync("storage_tsm_files_disk_bytes");

        async Task<double> MetricAsync(string name) =>
            (await http.GetStringAsync("metrics"))
                .Split('\n')
                .Where(line => line.StartsWith($"{name}{{bucket=\"{id}\"", StringComparison.Ordinal))
                .Sum(line => double.Parse(line.Split(' ')[^1], CultureInfo.InvariantCulture));
    }

    static async Task<double> ValueAsync(NpgsqlDataSource store, string sql)
    {
        await using var command = store.CreateCommand(sql);
        return (double)(await command.ExecuteScalarAsync())!;
    }

    static async Task UntilAsync(Func<Task<bool>> isDone)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(15));
        while (!await isDone())
            await Task.Delay(TimeSpan.FromSeconds(1), deadline.Token);
    }
}
