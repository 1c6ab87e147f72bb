using System.Net.Http.Headers;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Pipeline.Contracts;
using Pipeline.Hosting.Access;
using Pipeline.Hosting.Lifetime;
using Pipeline.Operations.Keys;
using Pipeline.Support;
using Pipeline.Support.Http;

[assembly: AssemblyFixture(typeof(Pipeline.Ingest.Tests.Access.GuardedIngest))]

namespace Pipeline.Ingest.Tests.Access;

/// <summary>
/// An Ingest host that requires API keys. It runs in the test process, so that tests can enumerate its endpoints. All
/// tests share one instance, which starts on first use.
/// </summary>
public sealed class GuardedIngest : IAsyncLifetime
{
    static readonly Lazy<Task<GuardedIngest>> Shared = new(StartAsync);

    WebApplication? _app;
    TestDatabase? _database;
    TestTopic? _topic;

    internal static Task<GuardedIngest> GetAsync() => Shared.Value;

    internal HttpClient Http { get; private set; } = null!;

    internal IServiceProvider Services => _app!.Services;

    internal TestDatabase Database => _database!;

    internal IReadOnlyList<RouteEndpoint> Endpoints =>
        [
            .. _app!
                .Services.GetServices<EndpointDataSource>()
                .SelectMany(s => s.Endpoints)
                .OfType<RouteEndpoint>()
                .DistinctBy(e => (e.RoutePattern.RawText, e.DisplayName)),
        ];

    static async Task<GuardedIngest> StartAsync()
    {
        const string Name = "guarded-ingest";
        var ingest = new GuardedIngest
        {
            _topic = await TestTopic.CreateAsync($"{Name}-{Environment.ProcessId}", 2),
            _database = await TestDatabase.CreateAsync($"guarded_{Environment.ProcessId}"),
        };
        var builder = WebApplication.CreateBuilder(
            new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory }
        );
        builder.Configuration.AddInMemoryCollection(
            new Dictionary<string, string?>
            {
                ["Pipeline:Kafka:BootstrapServers"] = TestServers.Kafka,
                ["Pipeline:Kafka:EventsTopic"] = ingest._topic.Name,
                ["Pipeline:Kafka:RequestsTopic"] = ingest._topic.Name,
                ["Pipeline:Postgres:ConnectionString"] = ingest._database.Uri,
                ["Pipeline:Auth:Mode"] = "Keys",
                ["Pipeline:Limits:EventsPerSecond"] = "1",
                ["Pipeline:Limits:AnalysesPerMinute"] = "60",
                ["Pipeline:Auth:JwtIssuer"] = Tokens.Issuer,
                ["Pipeline:Auth:JwtAudience"] = Tokens.Audience,
                ["Pipeline:Auth:JwtKeys"] = Tokens.KeysFile,
            }
        );
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.AddIngest();
        builder.Services.AddSingleton(new StopTokens(default, default));
        ingest._app = builder.Build();
        ingest._app.MapIngest();
        await ingest._app.StartAsync(TestContext.Current.CancellationToken);
        ingest.Http = new HttpClient { BaseAddress = new Uri(ingest._app.Urls.Single()) };
        // Wait for the first backlog probe, because a batch waits for it only briefly.
        await Until.TrueAsync("Ingest is ready", TimeSpan.FromSeconds(60), async () =>
            (await ingest.Http.GetAsync(new Uri("health/ready", UriKind.Relative))).IsSuccessStatusCode
        );
        return ingest;
    }

    /// <summary>Adds a key to the store, as <c>pipeline keys init</c> does.</summary>
    internal async Task<string> KeyAsync(
        string role,
        string? tenant = null,
        string? user = null,
        string? project = null,
        DateTime? expiresAt = null
    )
    {
        var text = NewKeyText.Make();
        await _app!
            .Services.GetRequiredService<KeyStore>()
            .AddAsync(
                new StoredKey(text.Id, text.Hash, role, role, tenant, user, project, expiresAt) { MadeBy = "a test" },
                TestContext.Current.CancellationToken
            );
        await _app.Services.GetRequiredService<KeyWatch>().ReadAsync(TestContext.Current.CancellationToken);
        return text.Text;
    }

    /// <summary>Writes pending failed logins to the audit log, as the host does once a minute.</summary>
    internal Task RecordFailedLoginsAsync() =>
        _app!.Services.GetRequiredService<LoginWatch>().EnterAsync(TestContext.Current.CancellationToken);

    internal async Task<TestResponse> SendAsync(
        string method,
        string path,
        string? key,
        HttpContent? body = null,
        string? tenant = null
    )
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path) { Content = body };
        if (key is not null)
            request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", key);
        if (tenant is not null)
            request.Headers.Add("X-Tenant", tenant);
        using var response = await Http.SendAsync(request, TestContext.Current.CancellationToken);
        return await TestResponse.ReadAsync(response);
    }

    internal Task<TestResponse> GetAsync(string path, string? key) => SendAsync("GET", path, key);

    /// <summary>Returns the tenant of each event in the topic.</summary>
    internal async Task<IEnumerable<string>> TenantsOfRecordsAsync() =>
        (await TopicRecords.ReadAsync(_topic!))
            .Where(r => r.Headers?.TryGetLastBytes(Topics.IngestHeaderName, out _) == true)
            .Select(r =>
                IngestHeader.TryParse(r.Headers.GetLastBytes(Topics.IngestHeaderName), out var header)
                    ? header!.Tenant
                    : ""
            );

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        if (_app is not null)
        {
            Http.Dispose();
            await _app.DisposeAsync();
            await _topic!.DisposeAsync();
            await _database!.DisposeAsync();
        }
        else if (Shared.IsValueCreated && Shared.Value.IsCompletedSuccessfully)
            await (await Shared.Value).DisposeAsync();
    }
}
