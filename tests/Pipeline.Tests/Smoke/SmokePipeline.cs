using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Pipeline.Tests.AnalysisJobs;
using Pipeline.Pipeline.Tests.Commands;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Smoke;

/// <summary>
/// Both hosts, configured as <c>./dev up</c> does it and shared by all smoke tests of a class. The first test starts them,
/// so that a missing server skips tests instead of failing the fixture.
/// </summary>
public sealed class SmokePipeline : IAsyncDisposable
{
    Task? _started;
    EmbeddedBroker? _broker;
    UnusualSettings? _unusual;

    /// <summary>Null if the pipeline uses the test run's server.</summary>
    public OwnPostgres? Postgres { get; private set; }

    public RabbitQueues? Queues { get; private set; }

    public PipelineUnderTest Stores { get; private set; } = null!;

    public HostProcess Ingest { get; private set; } = null!;

    public HostProcess Processors { get; private set; } = null!;

    /// <param name="bare">Use the embedded broker and PostgreSQL only, instead of all servers of the test run.</param>
    /// <param name="unusual">Use Kafka and PostgreSQL only, with <see cref="UnusualSettings"/>.</param>
    /// <param name="newestPostgres">Start PostgreSQL 18, instead of using the test run's server.</param>
    public Task StartOnceAsync(bool bare, bool unusual = false, bool newestPostgres = false) =>
        _started ??= StartAsync(bare, unusual, newestPostgres);

    async Task StartAsync(bool bare, bool unusual, bool newestPostgres)
    {
        const int partitions = 4;
        Postgres = newestPostgres ? await OwnPostgres.StartNewestAsync() : null;
        _broker = bare ? await EmbeddedBroker.StartAsync("unused:1") : null;
        Queues = !bare && !unusual && TestServers.HasRabbitMq ? RabbitQueues.Create(consumer: "analysis") : null;
        Task<TestTopic> NewTopicAsync(string name) =>
            TestTopic.CreateAsync(name, partitions, _broker?.Servers, bare, unusual ? UnusualSettings.Topic : []);
        _unusual = unusual ? new UnusualSettings() : null;
        Stores = await PipelineUnderTest.CreateAsync(
            withInflux: !bare && !unusual && TestServers.HasInflux,
            newTopic: NewTopicAsync,
            databaseOptions: _unusual is null ? "" : await _unusual.CreateOwnerAsync(),
            postgres: Postgres?.Uri()
        );
        (string, string)[] postgres = _unusual is null ? [] : [await _unusual.ApplyAsync(Stores.Database)];
        await Stores.WithAnalysisAsync(NewTopicAsync);
        // An erasure waits this long for writes that may be in flight.
        (string, string)[] influx = Stores.Influx is null ? [] : [("Pipeline__Influx__Timeout", "00:00:03")];
        Processors = await Stores.StartProcessorsAsync([
            .. influx,
            .. postgres,
            .. Queues?.Settings ?? [],
            ("Pipeline__Processors__Roles", "events-postgres,events-influx,failures,analysis,results-postgres"),
            ("Pipeline__Analysis__PythonFolder", Path.Combine(Repository.Root, "python")),
            ("Pipeline__Advisor__SnapshotInterval", "2s"),
            ("Pipeline__Kafka__AcceptNewLogs", $"{bare || TestServers.IsEmbedded}"),
        ]);
        Ingest = await Stores.StartIngestAsync([
            .. postgres,
            ("Pipeline__Ingest__Operations", "true"),
            ("Pipeline__Ingest__Demo", "true"),
            ("Pipeline__Analysis__Engines__0", Processors.Url.ToString()),
        ]);
        await Stores.WaitUntilStoredAsync();
    }

    public Task<JsonElement> GetAsync(string path) =>
        PipelineUnderTest.Http.GetFromJsonAsync<JsonElement>(new Uri(Ingest.Url, $"api/v1/{path}"));

    public async Task<(int Status, JsonElement Body)> PostAsync(string path, string json)
    {
        var (status, body) = await JobCalls.SendAsync(HttpMethod.Post, new Uri(Ingest.Url, $"api/v1/{path}"), json);
        return ((int)status, body);
    }

    /// <summary>Sends events over HTTP and waits until they are stored.</summary>
    public async Task SendAsync(params JsonObject[] events)
    {
        var (status, body) = await PostAsync("events/batch", JsonSerializer.Serialize(new { events }));
        Assert.True(status == 200 && body.GetProperty("status").GetString() == "success", body.ToString());
        await Stores.WaitUntilStoredAsync();
    }

    /// <summary>Produces an event to the topic and waits until it is processed.</summary>
    public async Task ProduceAsync(JsonObject value)
    {
        await Stores.Topic.PublishAsync([
            new TopicRecord(Encoding.UTF8.GetBytes($"{value["user_id"]}"), JsonSerializer.SerializeToUtf8Bytes(value)),
        ]);
        await Stores.WaitUntilStoredAsync();
    }

    /// <summary>Runs the command <c>pipeline</c>, expects exit code 0 and returns its output.</summary>
    public async Task<string> CommandAsync(params string[] arguments)
    {
        var (exitCode, output) = await CommandLineTests.RunAsync(Ingest.Url, arguments);
        Assert.True(exitCode == 0, $"pipeline {string.Join(' ', arguments)} exited with {exitCode}:\n{output}");
        return output;
    }

    public async ValueTask DisposeAsync()
    {
        await using var postgres = Postgres;
        await using var broker = _broker;
        await using var unusual = _unusual;
        await using var queues = Queues;
        await using var stores = Stores;
        if (_started is { IsCompletedSuccessfully: true })
            await stores.Conservation.AssertAlwaysZeroAsync();
    }
}
