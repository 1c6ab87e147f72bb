using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.RegularExpressions;
using Pipeline.Support;

namespace Pipeline.Console.Tests;

/// <summary>
/// Both hosts with API keys and tokens, and nine simulated weeks of a team in the default tenant.
/// </summary>
public sealed class ConsolePipeline : IAsyncDisposable
{
    const int Partitions = 2;

    PipelineUnderTest? _pipeline;
    OwnAlertmanager? _alertmanager;

    /// <summary>The simulator's arguments.</summary>
    public string Team { get; init; } = "--users 9 --projects 3 --days 63 --rate 45";

    /// <returns>The environment variables of the specs, in shell syntax.</returns>
    public async Task<string> StartAsync()
    {
        Assert.SkipWhen(
            TestServers.IsEmbedded,
            "The simulated team doesn't fit into the embedded broker. Install Java 17 for Kafka."
        );
        TestServers.NeedsPostgresClient();
        _pipeline = await PipelineUnderTest.CreateAsync(Partitions);
        await _pipeline.WithAnalysisAsync(Partitions);
        var key = await CreateAdminKeyAsync(_pipeline);
        _alertmanager = await OwnAlertmanager.StartAsync();
        var processors = await _pipeline.StartProcessorsAsync(
            ("Pipeline__Auth__Mode", "Keys"),
            ("Pipeline__Kafka__EventTopics__0__TrustHeaders", "true"),
            ("Pipeline__Kafka__RequestTopics__0__TrustHeaders", "true"),
            ("Pipeline__Processors__Roles", "events-postgres,analysis,results-postgres,schedules"),
            ("Pipeline__Analysis__SchedulesFile", Path.Combine(Repository.Root, "src/Console/tests/schedules.yaml")),
            ("Pipeline__Advisor__AlertmanagerUrl", _alertmanager.Url),
            ("Pipeline__Analysis__PythonAlgorithms", Repository.PathOf("examples/python/transforms")),
            ("Pipeline__Analysis__PythonFolder", Path.Combine(Repository.Root, "python"))
        );
        using var signingKey = RSA.Create(2048);
        var ingest = await _pipeline.StartIngestAsync(
            ("Pipeline__Auth__Mode", "Keys"),
            ("Pipeline__Auth__JwtIssuer", "https://localhost"),
            ("Pipeline__Auth__JwtAudience", "pipeline"),
            ("Pipeline__Auth__JwtUserClaim", "sub"),
            ("Pipeline__Auth__JwtKeys", await WriteKeySetAsync(signingKey)),
            ("Pipeline__Ingest__AllowedOrigins__0", "http://127.0.0.2:*"),
            ("Pipeline__Connectors__KeyFile", Path.Combine(AppContext.BaseDirectory, "connector.key")),
            ("Pipeline__Analysis__Engines__0", processors.Url.ToString())
        );

        var (exitCode, output) = await Bash.RunAsync(
            $"dotnet {HostBuild.Program("DevTool")} simulate {Team} --to topic --kafka {_pipeline.Topic.Servers} --topic {_pipeline.Topic.Name}",
            WaitLimits.Default.Total
        );
        Assert.True(exitCode == 0, output);
        await _pipeline.WaitUntilStoredAsync();
        await _pipeline.WaitForTaskStatesAsync();
        return $"INGEST_URL={ingest.Url.GetLeftPart(UriPartial.Authority)} PIPELINE_API_KEY={key} "
            + $"TOKEN_SIGNING_KEY={Convert.ToBase64String(signingKey.ExportPkcs8PrivateKey())} "
            + $"PROCESSORS_URL={processors.Url.GetLeftPart(UriPartial.Authority)} "
            + $"DATABASE_URL='{_pipeline.Database.Uri}' "
            + $"ALERTMANAGER_URL='{_alertmanager.Url}' "
            + $"KAFKA={_pipeline.Topic.Servers} TOPIC={_pipeline.Topic.Name} DEVTOOL={HostBuild.Program("DevTool")}";
    }

    internal static async Task<string> CreateAdminKeyAsync(PipelineUnderTest pipeline)
    {
        var (_, created) = await pipeline.CommandAsync("Cli", ["keys", "init"]);
        return Assert.Single(Regex.Matches(created, "plk_[0-9a-f]{12}_[0-9A-Za-z_-]{43}")).Value;
    }

    /// <returns>The path of a JWKS file with the public key.</returns>
    static async Task<string> WriteKeySetAsync(RSA key)
    {
        var parameters = key.ExportParameters(includePrivateParameters: false);
        var publicKey = new
        {
            kty = "RSA",
            n = Base64Url.EncodeToString(parameters.Modulus),
            e = Base64Url.EncodeToString(parameters.Exponent),
        };
        var path = Path.Combine(AppContext.BaseDirectory, $"jwks-{Guid.NewGuid():N}.json");
        await File.WriteAllTextAsync(path, JsonSerializer.Serialize(new { keys = new[] { publicKey } }));
        return path;
    }

    public async ValueTask DisposeAsync()
    {
        await (_pipeline?.DisposeAsync() ?? default);
        await (_alertmanager?.DisposeAsync() ?? default);
    }
}
