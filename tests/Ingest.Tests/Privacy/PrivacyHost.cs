using Pipeline.Helpers.Samples;
using Pipeline.Hosting.Privacy;
using Pipeline.Support.Http;

namespace Pipeline.Ingest.Tests.Privacy;

/// <summary>A shared host with every privacy option enabled.</summary>
public sealed class PrivacyHost : IAsyncLifetime
{
    internal static readonly Pseudonyms Pseudonyms = new(
        new PrivacyOptions { PseudonymKey = PseudonymKey.Hexadecimal }
    );

    internal IngestUnderTest Ingest { get; private set; } = null!;

    internal static string PseudonymOf(string user) => Pseudonyms.Pseudonymize("default", user);

    public async ValueTask InitializeAsync()
    {
        Ingest = await IngestUnderTest.StartAsync(
            new()
            {
                ["Pipeline__Ingest__Operations"] = "true",
                ["Pipeline__Privacy__PseudonymKey"] = PseudonymKey.Base64,
                ["Pipeline__Privacy__RemoveFields__0"] = "metadata.address",
                ["Pipeline__Privacy__RemovePatterns__0"] = @"\w+@[\w.]+\w",
            },
            database: true
        );
        await Until.TrueAsync("the schema exists", TimeSpan.FromSeconds(60), Ingest.Database!.HasSchemaAsync);
    }

    public ValueTask DisposeAsync() => Ingest.DisposeAsync();
}
