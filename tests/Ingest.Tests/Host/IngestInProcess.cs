using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Pipeline.Analysis.Jobs;
using Pipeline.Hosting.Http;
using Pipeline.Ingest.Events;
using Pipeline.Support;
using Pipeline.Support.Http;

namespace Pipeline.Ingest.Tests.Host;

/// <summary>
/// Runs Ingest's services in the test process, for tests that need their own clock or access to the Kafka client.
/// Events and analysis jobs share one topic.
/// </summary>
sealed class IngestInProcess : IAsyncDisposable
{
    readonly WebApplication _app;

    IngestInProcess(WebApplication app) =>
        (_app, Http) = (app, new HttpClient { BaseAddress = new Uri(app.Urls.Single()) });

    public HttpClient Http { get; }

    public IServiceProvider Services => _app.Services;

    public static async Task<IngestInProcess> StartAsync(
        string kafka,
        string topic,
        TestDatabase database,
        TimeSpan deliveryTimeout,
        TimeProvider? clock = null,
        KeyValuePair<string, string?>[]? settings = null
    )
    {
        var builder = WebApplication.CreateBuilder(
            new WebApplicationOptions { ContentRootPath = AppContext.BaseDirectory }
        );
        builder.Configuration.AddInMemoryCollection(
            new Dictionary<string, string?>
            {
                ["Pipeline:Kafka:BootstrapServers"] = kafka,
                ["Pipeline:Kafka:EventsTopic"] = topic,
                ["Pipeline:Kafka:RequestsTopic"] = topic,
                ["Pipeline:Kafka:DeliveryTimeout"] = $"{deliveryTimeout}",
                ["Pipeline:Ingest:StopBudget"] = $"{deliveryTimeout * 2}",
                ["Pipeline:Postgres:ConnectionString"] = database.Uri,
            }
        );
        builder.Configuration.AddInMemoryCollection(settings);
        builder.Logging.ClearProviders();
        builder.WebHost.UseUrls("http://127.0.0.1:0");
        builder.AddIngest();
        if (clock is not null)
            builder.Services.AddSingleton(clock);
        var app = builder.Build();
        Problem.Map(app);
        var api = app.MapGroup("/api/v1");
        api.MapEvents();
        api.MapJobs();
        await app.StartAsync(TestContext.Current.CancellationToken);
        await Until.TrueAsync("the schema exists", TimeSpan.FromSeconds(60), database.HasSchemaAsync);
        return new IngestInProcess(app);
    }

    public async Task<TestResponse> PostAsync(string path, string body)
    {
        using var response = await Http.PostAsync(
            new Uri(path, UriKind.Relative),
            new StringContent(body, System.Text.Encoding.UTF8, "application/json"),
            TestContext.Current.CancellationToken
        );
        return await TestResponse.ReadAsync(response);
    }

    public async Task<TestResponse> GetAsync(string path)
    {
        using var response = await Http.GetAsync(
            new Uri(path, UriKind.Relative),
            TestContext.Current.CancellationToken
        );
        return await TestResponse.ReadAsync(response);
    }

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await _app.DisposeAsync();
    }
}
