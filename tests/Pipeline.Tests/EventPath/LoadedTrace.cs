using Pipeline.Support;
using Pipeline.Support.Oracle;

namespace Pipeline.Pipeline.Tests.EventPath;

[CollectionDefinition(nameof(LoadedTrace))]
public sealed class LoadedTraceCollection : ICollectionFixture<LoadedTrace>;

/// <summary>
/// A pipeline that has stored the commit trace, which is made from public commit logs. Each event was published
/// <see cref="Copies"/> times, in random order. Tests only read it.
/// </summary>
public sealed class LoadedTrace : IAsyncDisposable
{
    public const int Copies = 3;

    Task<(PipelineUnderTest, HostProcess)>? _loaded;
    PipelineUnderTest? _pipeline;

    /// <summary>The first test loads the trace, so that the seed appears in that test's output.</summary>
    public Task<(PipelineUnderTest Pipeline, HostProcess Ingest)> GetAsync() => _loaded ??= LoadAsync();

    async Task<(PipelineUnderTest, HostProcess)> LoadAsync()
    {
        _pipeline = await PipelineUnderTest.CreateAsync(withInflux: TestServers.HasInflux);
        await _pipeline.StartProcessorsAsync(("Pipeline__Processors__DaysInterval", "00:00:20"));
        await _pipeline.Topic.PublishAsync(
            Load.Records(RealEvents.All, Copies, _pipeline.Topic.Partitions, CurrentTest.NewRandom())
        );
        await _pipeline.WaitUntilStoredAsync();
        await _pipeline.WaitForTaskStatesAsync();
        await _pipeline.WaitForDailyRollupAsync();
        return (_pipeline, await _pipeline.StartIngestAsync());
    }

    public ValueTask DisposeAsync() => _pipeline?.DisposeAsync() ?? default;
}
