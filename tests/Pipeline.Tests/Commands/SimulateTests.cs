using Pipeline.Pipeline.Tests.EventPath;
using Pipeline.Support;
using Pipeline.Support.Oracle;

namespace Pipeline.Pipeline.Tests.Commands;

/// <summary>
/// The events from <c>./dev simulate</c> are stored unchanged. The simulated period is in the past, so that no event is
/// ahead of the machine's clock.
/// </summary>
[Release]
public sealed class SimulateTests : IDisposable
{
    const string Work = "--users 8 --days 4 --rate 60 --seed 3 --until 2024-06-14T20:00:00Z";

    readonly string _file = Path.Combine(Path.GetTempPath(), $"simulate-{Guid.NewGuid():N}.ndjson");

    [Fact]
    public async Task Events_published_to_the_topic_are_stored_once_with_their_simulated_delays()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(withInflux: true);
        await pipeline.StartProcessorsAsync();
        const string options = $"{Work} --late 0.05 --duplicates 0.05";
        var events = await WrittenAsync(options);
        await SimulateAsync($"{options} --to topic --topic {pipeline.Topic.Name}", $"KAFKA={TestServers.Kafka}");

        var distinct = events.DistinctBy(e => e.Id).ToList();
        Assert.InRange(events.Count - distinct.Count, distinct.Count / 25, distinct.Count / 16);
        await new Expected(distinct, events.Count).AssertStoredAsync(pipeline);
        await Until.TrueAsync(
            $"InfluxDB holds {distinct.Count} points",
            TimeSpan.FromSeconds(60),
            pipeline.Influx!.PointsAsync,
            points => points == Points.Of(distinct)
        );
        // The header holds the simulated receipt time. All events except the late ones arrive within seconds, and none
        // gets the date of this test run.
        var late = await pipeline.Database.ValueAsync<long>(
            "SELECT count(*) FROM rev_1.events WHERE received_at - occurred_at > interval '5 min'"
        );
        Assert.InRange(late, distinct.Count / 25, distinct.Count / 16);
        Assert.Equal(
            0,
            await pipeline.Database.ValueAsync<long>(
                "SELECT count(*) FROM rev_1.events WHERE received_at - occurred_at > interval '7 h'"
            )
        );
    }

    [Fact]
    public async Task Events_sent_over_HTTP_with_skewed_clocks_are_stored_with_corrected_times()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(3);
        await pipeline.StartProcessorsAsync();
        var ingest = await pipeline.StartIngestAsync();
        var events = await WrittenAsync(Work);
        await SimulateAsync($"{Work} --skew 0.5", $"INGEST_URL={ingest.Url}");

        await pipeline.WaitUntilStoredAsync();
        Assert.Equal(new Outcomes(Stored: events.Count), await pipeline.Database.OutcomesAsync());
        var happened = events.ToDictionary(e => Guid.Parse(e.Id!), e => e.Timestamp);
        var stored = await pipeline.Database.RowsAsync("SELECT event_id, occurred_at FROM rev_1.events", r =>
            (Id: r.GetGuid(0), At: r.GetDateTime(1))
        );
        var errorsInSeconds = stored.Select(s => (s.At - happened[s.Id]).TotalSeconds).ToList();
        // The remaining error is the request's latency, and not the clock skew of minutes to hours.
        Assert.All(errorsInSeconds, seconds => Assert.InRange(seconds, 0, 20));
        Assert.InRange(errorsInSeconds.Count(seconds => seconds > 0), events.Count / 5, events.Count * 4 / 5);
    }

    [Fact]
    public async Task Simulate_exits_only_after_every_event_is_stored()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(3);
        await pipeline.StartProcessorsAsync();
        var ingest = await pipeline.StartIngestAsync();
        var events = await WrittenAsync(Work);
        var storageOptions = $"--topic {pipeline.Topic.Name} --postgres {pipeline.Database.Uri}";
        var printed = await SimulateAsync(
            $"{Work} {storageOptions}",
            $"INGEST_URL={ingest.Url} KAFKA={TestServers.Kafka}"
        );
        Assert.Equal(new Outcomes(Stored: events.Count), await pipeline.Database.OutcomesAsync());
        Assert.Contains(
            $"all events have arrived in PostgreSQL: {events.Count} stored",
            printed,
            StringComparison.Ordinal
        );
        var example = printed.Split('\n').Single(line => line.StartsWith("try: ", StringComparison.Ordinal))[
            "try: ".Length..
        ];
        var (_, statistics) = await Bash.RunAsync(example, TimeSpan.FromSeconds(30));
        Assert.Contains("\"known\":true", statistics, StringComparison.Ordinal);

        var tool = $"dotnet '{HostBuild.Program("DevTool")}'";
        var (exitCode, week) = await Bash.RunAsync(
            $"{tool} week --url {ingest.Url} {storageOptions}",
            TimeSpan.FromSeconds(30)
        );
        CurrentTest.Log(week);
        Assert.Equal(0, exitCode);
        Assert.Contains("conservation difference: 0, so no event is missing", week, StringComparison.Ordinal);
        Assert.Contains($"{events.Count} events received: {events.Count} stored", week, StringComparison.Ordinal);
        Assert.All(week.Split('\n'), line => Assert.InRange(line.Length, 0, 80));
    }

    async Task<List<RawEvent>> WrittenAsync(string options)
    {
        await SimulateAsync($"{options} --out {_file}", "INGEST_URL=");
        return [.. File.ReadLines(_file).Select(RawEvent.Read)];
    }

    static async Task<string> SimulateAsync(string options, string environment)
    {
        var (exitCode, output) = await Bash.RunAsync(
            $"{environment} ./dev simulate {options}",
            TimeSpan.FromMinutes(2)
        );
        CurrentTest.Log(output);
        Assert.True(exitCode == 0, output);
        return output;
    }

    public void Dispose() => File.Delete(_file);
}
