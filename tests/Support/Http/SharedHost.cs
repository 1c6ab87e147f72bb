[assembly: AssemblyFixture(typeof(Pipeline.Support.Http.SharedHost))]

namespace Pipeline.Support.Http;

/// <summary>One host for all tests that use the default settings. It starts on first use.</summary>
public sealed class SharedHost : IAsyncLifetime
{
    static readonly Lazy<Task<IngestUnderTest>> Host = new(StartAsync);

    static async Task<IngestUnderTest> StartAsync()
    {
        var host = await IngestUnderTest.StartAsync(
            new()
            {
                ["Pipeline__Ingest__AllowedOrigins__0"] = "http://tool.example",
                ["Pipeline__Ingest__BodyBytesMax"] = "1000000",
                ["Pipeline__Ingest__Operations"] = "true",
            },
            database: true
        );
        await Until.DoneAsync(
            "the schema exists",
            host.Database!.HasSchemaAsync,
            exists => exists,
            host.Process.ProgressAsync
        );
        return host;
    }

    internal static Task<IngestUnderTest> GetAsync() => Host.Value;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        if (Host.IsValueCreated && Host.Value.IsCompletedSuccessfully)
            await (await Host.Value).DisposeAsync();
    }
}
