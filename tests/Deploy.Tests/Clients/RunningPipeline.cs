using Pipeline.Support;

namespace Pipeline.Deploy.Tests.Clients;

/// <summary>One pipeline for all tests of a class. Each test uses a project of its own.</summary>
public sealed class RunningPipeline : IAsyncDisposable
{
    readonly Lazy<Task<(PipelineUnderTest Pipeline, Uri Ingest)>> _started = new(async () =>
    {
        var pipeline = await PipelineUnderTest.CreateAsync(2);
        pipeline.LaunchProcessors();
        return (pipeline, (await pipeline.StartIngestAsync()).Url);
    });

    public Task<(PipelineUnderTest Pipeline, Uri Ingest)> GetAsync() => _started.Value;

    /// <summary>Waits until the topic is stored, and returns an SQL expression for each event of the project, sorted.</summary>
    public async Task<List<string>> StoredAsync(string project, string expression)
    {
        var (pipeline, _) = await GetAsync();
        await pipeline.WaitUntilStoredAsync();
        var database = pipeline.Database;
        Assert.Equal(
            0,
            await database.ValueAsync<long>("SELECT count(*) FROM pipeline.conservation WHERE difference <> 0")
        );
        Assert.Equal(0, (await database.OutcomesAsync()).DeadLettered);
        var rows = await database.RowsAsync(
            $"SELECT ({expression})::text FROM pipeline.events WHERE project_id = $1",
            row => row.GetString(0),
            project
        );
        return [.. rows.Order(StringComparer.Ordinal)];
    }

    public async ValueTask DisposeAsync()
    {
        if (_started is { IsValueCreated: true, Value.IsCompletedSuccessfully: true })
            await (await _started.Value).Pipeline.DisposeAsync();
    }
}
