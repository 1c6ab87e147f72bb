using System.Text.RegularExpressions;
using Pipeline.Support;

namespace Pipeline.Deploy.Tests.Clients;

/// <summary>A pipeline with API keys, analyses and jobs, which the tests of the Python client share.</summary>
public sealed class PythonClientPipeline : IAsyncDisposable
{
    PipelineUnderTest? _pipeline;
    Task<string>? _started;

    /// <returns>A shell command that exports Ingest's address and an admin key.</returns>
    public Task<string> StartOnceAsync() => _started ??= StartAsync();

    async Task<string> StartAsync()
    {
        _pipeline = await PipelineUnderTest.CreateAsync(2);
        await _pipeline.WithAnalysisAsync(1);
        var (_, created) = await _pipeline.CommandAsync("Cli", ["keys", "init"]);
        var key = Assert.Single(Regex.Matches(created, "plk_[0-9a-f]{12}_[0-9A-Za-z_-]{43}")).Value;
        var processors = await _pipeline.StartProcessorsAsync(
            ("Pipeline__Auth__Mode", "Keys"),
            ("Pipeline__Kafka__EventTopics__0__TrustHeaders", "true"),
            ("Pipeline__Kafka__RequestTopics__0__TrustHeaders", "true"),
            ("Pipeline__Processors__Roles", "events-postgres,analysis,results-postgres,failures"),
            ("Pipeline__Analysis__Python", "off")
        );
        var ingest = await _pipeline.StartIngestAsync(
            ("Pipeline__Auth__Mode", "Keys"),
            ("Pipeline__Analysis__Engines__0", processors.Url.ToString())
        );
        await _pipeline.WaitUntilStoredAsync();
        return $"export INGEST_URL={ingest.Url} PIPELINE_API_KEY={key} no_proxy='*'";
    }

    public ValueTask DisposeAsync() => _pipeline?.DisposeAsync() ?? default;
}
