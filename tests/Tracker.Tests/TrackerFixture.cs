using System.Text.Json.Nodes;
using Pipeline.Support;

[assembly: AssemblyFixture(typeof(Pipeline.Tracker.Tests.TrackerFixture))]

namespace Pipeline.Tracker.Tests;

/// <summary>One pipeline that all scenarios share. Each scenario uses its own project.</summary>
public sealed class TrackerFixture : IAsyncDisposable
{
    /// <summary>A corrected timestamp is off by the latency of the request.</summary>
    static readonly TimeSpan Tolerance = TimeSpan.FromMinutes(1);

    static readonly TimeSpan StopWithin = TimeSpan.FromMinutes(1);

    readonly Lazy<Task<Running>> _running;
    PipelineUnderTest? _pipeline;

    public TrackerFixture() => _running = new(StartAsync);

    sealed record Running(PipelineUnderTest Pipeline, HostProcess Ingest, HostProcess SmallIngest);

    /// <summary>
    /// The first test starts the pipeline, so that a missing server skips tests instead of failing the fixture.
    /// </summary>
    async Task<Running> StartAsync()
    {
        _pipeline = await PipelineUnderTest.CreateAsync(3);
        await _pipeline.StartProcessorsAsync();
        return new(
            _pipeline,
            await _pipeline.StartIngestAsync(Scenario.AllowedOrigins),
            await _pipeline.StartIngestAsync([.. Scenario.AllowedOrigins, ("Pipeline__Ingest__BodyBytesMax", "16384")])
        );
    }

    /// <summary>
    /// Runs a scenario, and asserts that PostgreSQL has exactly the events that reached the pages' storage, minus those
    /// that the pages counted as dropped.
    /// </summary>
    /// <param name="age">How long before the run the pages' events occurred. They may span two hours from then.</param>
    internal async Task<Scenario> RunAndVerifyAsync(string name, int run, TimeSpan? age = null)
    {
        await Scenario.RequireBrowserAsync();
        var (pipeline, ingest, smallIngest) = await _running.Value;
        var project = $"{name}-{run}";
        var result = await Scenario.RunAsync(name, project, ingest.Url, smallIngest.Url);
        await pipeline.WaitUntilStoredAsync();
        var rows = await pipeline.Database.RowsAsync(
            "SELECT event_id, occurred_at FROM pipeline.events WHERE project_id = $1",
            row => (Id: row.GetGuid(0), At: row.GetDateTime(1)),
            project
        );

        foreach (var note in result.Notes)
            CurrentTest.Log(note);
        CurrentTest.Log(
            $"{result.Stored.Count} events reached the storage; the pages count {result.Accepted} as accepted and {result.Dropped} as dropped; PostgreSQL has {rows.Count}"
        );
        Assert.True(result.Console.Count == 0, string.Join('\n', result.Console));
        Assert.Empty(rows.Select(e => e.Id).Except(result.Stored));
        Assert.Equal(result.Stored.Count - result.Dropped, rows.Count);
        Assert.Equal(rows.Count, rows.DistinctBy(e => e.Id).Count());
        var (from, to) = age is { } ago
            ? (result.Began - ago, result.Ended - ago + TimeSpan.FromHours(2))
            : (result.Began, result.Ended);
        Assert.All(rows, e => Assert.InRange(e.At, from - Tolerance, to + Tolerance));
        return result;
    }

    internal async Task<JsonNode> GetAsync(string path) =>
        JsonNode.Parse(
            await PipelineUnderTest.Http.GetStringAsync(new Uri((await _running.Value).Ingest.Url, $"/api/v1/{path}"))
        )!;

    /// <summary>
    /// Returns how many dropped events the pages reported. Stops Ingest, so that it flushes its counts to PostgreSQL.
    /// </summary>
    internal async Task<long> ReportedDropsAsync()
    {
        var (pipeline, ingest, _) = await _running.Value;
        await ingest.StopAsync(StopWithin);
        return await pipeline.Database.ValueAsync<long>(
            "SELECT coalesce(sum(n), 0)::bigint FROM control.ingest_counts WHERE kind = 'client_dropped'"
        );
    }

    public ValueTask DisposeAsync() => _pipeline?.DisposeAsync() ?? default;
}
