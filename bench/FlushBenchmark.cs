namespace Pipeline.Benchmarks;

/// <summary>Compares Ingest on a topic with <c>flush.messages=1</c> with Ingest on one without it, in turns.</summary>
static class FlushBenchmark
{
    /// <param name="RequestsPerSecond">Null for as many as Ingest accepts.</param>
    sealed record Load(string Name, int BatchEvents, double? RequestsPerSecond);

    static readonly Load[] Loads = [new("full load", 100, null), new("100 single events/s", 1, 100)];

    public static async Task RunAsync(Servers servers, Report report, bool quick)
    {
        var (trace, database) = (new Trace(servers.Repository), await servers.NewDatabaseAsync());
        string[] topics =
        [
            await servers.NewTopicAsync("flushed", flushes: true),
            await servers.NewTopicAsync("cached"),
        ];
        HostProcess Start(string topic) =>
            HostProcess.Ours(
                servers,
                "Ingest",
                new() { ["Pipeline__Kafka__EventsTopic"] = topic, ["Pipeline__Postgres__ConnectionString"] = database }
            );
        await using (
            HostProcess flushed = Start(topics[0]),
                cached = Start(topics[1])
        )
        {
            Uri[] hosts = [await flushed.ListeningAsync(), await cached.ListeningAsync()];
            foreach (var load in Loads)
                await CompareAsync(report, trace, hosts, load, rounds: quick ? 3 : 7);
        }
        foreach (var topic in topics)
            await servers.DropTopicAsync(topic);
        await servers.DropDatabaseAsync(database);
    }

    static async Task CompareAsync(Report report, Trace trace, Uri[] hosts, Load load, int rounds)
    {
        var requests = Array.ConvertAll(hosts, host =>
            trace.Batches(load.BatchEvents, seed: 1).Select(batch => HttpLoad.Request(host, batch)).ToList()
        );
        List<LoadResult>[] results =
        [
            [],
            [],
        ];
        // Round 0 warms up.
        for (var round = 0; round <= rounds; round++)
            foreach (var i in (int[])[round % 2, 1 - (round % 2)])
            {
                var time = TimeSpan.FromSeconds(round == 0 ? 8 : 4);
                var result = await HttpLoad.RunAsync(
                    hosts[i],
                    requests[i],
                    load.BatchEvents,
                    32,
                    time,
                    load.RequestsPerSecond
                );
                if (round > 0)
                    results[i].Add(result);
            }
        if (load.RequestsPerSecond is null)
            Print("rate", "events/s", result => result.EventsPerSecond);
        Print("p50", "ms", result => result.Percentile(0.50));
        Print("p99", "ms", result => result.Percentile(0.99));

        void Print(string name, string unit, Func<LoadResult, double> value)
        {
            report.Figure($"{load.Name}: {name}, flushed", Report.Median([.. results[0].Select(value)]), unit);
            report.Figure($"{load.Name}: {name}, not flushed", Report.Median([.. results[1].Select(value)]), unit);
            report.Ratio(
                $"{load.Name}: {name}",
                [.. results[0].Zip(results[1], (one, other) => value(one) / value(other))]
            );
        }
    }
}
