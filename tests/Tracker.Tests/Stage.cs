using Pipeline.Support;

[assembly: AssemblyFixture(typeof(Pipeline.Tracker.Tests.Stage))]

namespace Pipeline.Tracker.Tests;

/// <summary>One pipeline for all scenarios, which have a project each.</summary>
public sealed class Stage : IAsyncDisposable
{
    /// <summary>A corrected clock is wrong by as long as the request took.</summary>
    static readonly TimeSpan Tolerance = TimeSpan.FromMinutes(1);

    static readonly TimeSpan StopWithin = TimeSpan.FromMinutes(1);

    readonly Lazy<Task<Running>> _running;
    PipelineUnderTest? _pipeline;

    public Stage() => _running = new(StartAsync);

    sealed record Running(PipelineUnderTest Pipeline, HostProcess Ingest, HostProcess SmallIngest);

    /// <summary>By the first test, so that a test that lacks a server is skipped.</summary>
    async Task<Running> StartAsync()
    {
        _pipeline = await PipelineUnderTest.CreateAsync(3);
        await _pipeline.StartProcessorsAsync();
        return new(
            _pipeline,
            await _pipeline.StartIngestAsync(Scenario.Pages),
            await _pipeline.StartIngestAsync([.. Scenario.Pages, ("Pipeline__Ingest__BodyBytesMax", "16384")])
        );
    }

    /// <summary>
    /// Plays a scenario. The server then holds exactly what had reached the storage of its pages, less what they count as
    /// dropped.
    /// </summary>
    internal async Task<Scenario> ConservesAsync(string name, int run)
    {
        await Scenario.RequireBrowserAsync();
        var (pipeline, ingest, smallIngest) = await _running.Value;
        var project = $"{name}-{run}";
        var seen = await Scenario.PlayAsync(name, project, ingest.Url, smallIngest.Url);
        await pipeline.StoredToTheEndAsync();
        var held = await pipeline.Database.RowsAsync(
            "SELECT event_id, occurred_at FROM pipeline.events WHERE project_id = $1",
            row => (Id: row.GetGuid(0), At: row.GetDateTime(1)),
            project
        );

        foreach (var note in seen.Notes)
            Seeds.Say(note);
        Seeds.Say(
            $"{seen.Stored.Count} events reached the storage; the pages count {seen.Accepted} as accepted and {seen.Dropped} as dropped; PostgreSQL has {held.Count}"
        );
        Assert.True(seen.Console.Count == 0, string.Join('\n', seen.Console));
        Assert.Empty(held.Select(e => e.Id).Except(seen.Stored));
        Assert.Equal(seen.Stored.Count - seen.Dropped, held.Count);
        Assert.Equal(held.Count, held.DistinctBy(e => e.Id).Count());
        Assert.All(held, e => Assert.InRange(e.At, seen.Began - Tolerance, seen.Ended + Tolerance));
        return seen;
    }

    /// <summary>
    /// How many events pages said that they dropped. Ends Ingest, which adds to PostgreSQL then what it has counted.
    /// </summary>
    internal async Task<long> ToldDropsAsync()
    {
        var (pipeline, ingest, _) = await _running.Value;
        await ingest.StopAsync(StopWithin);
        return await pipeline.Database.ValueAsync<long>(
            "SELECT coalesce(sum(n), 0)::bigint FROM control.ingest_counts WHERE kind = 'client_dropped'"
        );
    }

    public ValueTask DisposeAsync() => _pipeline?.DisposeAsync() ?? default;
}
