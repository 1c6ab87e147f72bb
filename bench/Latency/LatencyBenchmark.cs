using System.Diagnostics;
using System.Text.Json;

namespace Pipeline.Benchmarks.Latency;

/// <summary>The time from an accepted event to its row, and to the statistics, with a short linger.</summary>
static class LatencyBenchmark
{
    const string ShortLinger = "1ms";

    static readonly int[] Rates = [5000, 100];

    public static async Task RunAsync(Servers servers, Report report, bool quick)
    {
        await using var ours = await LiveConsumer.StartAsync("Pipeline", servers, ShortLinger);
        await using var peer = servers.Toolbox is null ? null : await LiveConsumer.StartPeerAsync(servers, "10ms");
        await using var before = servers.Before is { } folder
            ? await LiveConsumer.StartAsync("before", new Servers { Repository = folder })
            : null;
        LiveConsumer[] consumers = [.. new[] { ours, peer, before }.OfType<LiveConsumer>()];
        var duration = TimeSpan.FromSeconds(quick ? 5 : 10);
        foreach (var consumer in consumers)
            await consumer.Events.MeasureAsync(1000, 4 * duration);
        foreach (var rate in Rates)
            await CompareAsync(report, consumers, rate, duration, rounds: quick ? 2 : 5);
        if (!quick)
            await MeasureStatisticsAsync(report, ours, 2 * duration);
    }

    static async Task CompareAsync(Report report, LiveConsumer[] consumers, int rate, TimeSpan duration, int rounds)
    {
        var runs = Array.ConvertAll(consumers, _ => new List<Latencies>());
        for (var round = 0; round < rounds; round++)
        for (var turn = 0; turn < consumers.Length; turn++)
        {
            var index = (round + turn) % consumers.Length;
            var (name, _, _, database, process, events) = consumers[index];
            var (processCpu, postgresCpu) = (process.Cpu, await database.CpuSecondsAsync());
            runs[index].Add(await events.MeasureAsync(rate, duration));
            // The task follower must finish before the next consumer's turn.
            await Task.Delay(rate > 1000 ? 2500 : 1000);
            report.Line(
                $"  {rate, 5}/s {name, -17} {runs[index][^1]}; cores: {(process.Cpu - processCpu) / duration:N2}, "
                    + $"and {(await database.CpuSecondsAsync() - postgresCpu) / duration.TotalSeconds:N2} in PostgreSQL"
            );
        }
        foreach (var (other, otherRuns) in consumers.Zip(runs).Skip(1))
        {
            report.Ratio(
                $"latency at {rate}/s: p50 / {other.Name}",
                [.. runs[0].Zip(otherRuns, (a, b) => a.P50 / b.P50)]
            );
            report.Ratio(
                $"latency at {rate}/s: p99 / {other.Name}",
                [.. runs[0].Zip(otherRuns, (a, b) => a.P99 / b.P99)]
            );
        }
    }

    static async Task MeasureStatisticsAsync(Report report, LiveConsumer ours, TimeSpan duration)
    {
        await using var ingest = HostProcess.Ours(
            ours.Servers,
            "Ingest",
            new()
            {
                ["Pipeline__Kafka__EventsTopic"] = ours.Topic,
                ["Pipeline__Postgres__ConnectionString"] = ours.Database.Uri,
            }
        );
        using var http = new HttpClient { BaseAddress = await ingest.ListeningAsync() };
        await Progress.WaitForAsync(1, async () => (await http.GetAsync("health/ready")).IsSuccessStatusCode ? 1 : 0);
        for (var warmUp = 0; warmUp < 100; warmUp++)
            await TimeUntilCountedAsync(http);
        foreach (var rate in Rates.Order())
        {
            var (load, probes) = (ours.Events.MeasureAsync(rate, duration), new List<Task<double>>());
            using var timer = new PeriodicTimer(duration / 100);
            while (probes.Count < 100 && await timer.WaitForNextTickAsync())
                probes.Add(TimeUntilCountedAsync(http));
            report.Line($"  {rate, 5}/s until statistics show it: {new Latencies(await Task.WhenAll(probes))}");
            await load;
        }
    }

    /// <returns>The milliseconds from Ingest's response until the statistics count a new user's event.</returns>
    static async Task<double> TimeUntilCountedAsync(HttpClient http)
    {
        var id = Guid.NewGuid();
        var e = new
        {
            event_id = id,
            event_type = "annotation",
            timestamp = DateTimeOffset.UtcNow.AddSeconds(-1),
            user_id = id,
            project_id = "probe",
            data = new
            {
                type = "create",
                annotationType = "box",
                duration = 1000,
                success = true,
            },
        };
        using var response = await http.PostAsJsonAsync("api/v1/events/batch", new { events = new[] { e } });
        response.EnsureSuccessStatusCode();
        for (
            var clock = Stopwatch.StartNew();
            clock.Elapsed.TotalMinutes < 1;
            await Task.Delay(1 + ((int)clock.ElapsedMilliseconds / 10))
        )
            if (
                (await http.GetFromJsonAsync<JsonElement>($"api/v1/events/raw-stats/{id}"))
                    .GetProperty("total_events")
                    .GetInt64() > 0
            )
                return clock.Elapsed.TotalMilliseconds;
        throw new TimeoutException("The statistics didn't show an event within a minute.");
    }
}
