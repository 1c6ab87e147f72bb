using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Confluent.Kafka;

namespace Pipeline.Support.Http;

/// <summary>An Ingest host with its own topic and, optionally, its own database.</summary>
sealed class IngestUnderTest : IAsyncDisposable
{
    static int _instances;

    readonly TestTopic? _topic;

    IngestUnderTest(HostProcess process, TestTopic? topic, TestDatabase? database)
    {
        (Process, _topic, Database) = (process, topic, database);
        Http = new HttpClient { BaseAddress = process.Url, Timeout = TimeSpan.FromSeconds(100) };
    }

    public HostProcess Process { get; }
    public HttpClient Http { get; }
    public TestDatabase? Database { get; }
    public string Topic => _topic!.Name;

    /// <param name="settings">Settings in the form of environment variables.</param>
    public static async Task<IngestUnderTest> StartAsync(
        Dictionary<string, string>? settings = null,
        bool database = false,
        string? kafka = null
    )
    {
        var name = $"ingest-{Environment.ProcessId}-{Interlocked.Increment(ref _instances)}";
        var topic = kafka is null ? await TestTopic.CreateAsync(name, 4) : null;
        var store = database
            ? await TestDatabase.CreateAsync(name.Replace('-', '_'), options: await MigratedTemplate.OptionsAsync())
            : null;
        var all = Settings(kafka ?? TestServers.Kafka, name, store?.Uri ?? "postgres://nobody@127.0.0.1:1/none");
        foreach (var (key, value) in settings ?? [])
            all[key] = value;
        var process = new HostProcess("Ingest", all);
        await process.WaitUntilListeningAsync();
        var host = new IngestUnderTest(process, topic, store);
        if (kafka is null)
        {
            await Until.TrueAsync("ingest is ready", TimeSpan.FromSeconds(30), async () =>
                (await host.GetReadinessAsync()).IsSuccessStatusCode
            );
            // Ingest accepts no events before its first backlog probe.
            await Until.TrueAsync("ingest has probed the backlog", TimeSpan.FromSeconds(30), async () =>
                (await host.GetAsync("/metrics")).Text.Contains(
                    "\npipeline_ingest_unstored_events{",
                    StringComparison.Ordinal
                )
            );
        }
        return host;
    }

    async Task<HttpResponseMessage> GetReadinessAsync()
    {
        try
        {
            return await Http.GetAsync("/health/ready");
        }
        catch (HttpRequestException e) when (Process.HasExited)
        {
            throw new InvalidOperationException(
                $"{Process.Name} exited with code {await Process.WaitForExitAsync(TimeSpan.FromSeconds(10))}:\n{Process.Tail(30)}",
                e
            );
        }
    }

    public static Dictionary<string, string> Settings(string kafka, string topic, string postgres) =>
        new()
        {
            ["Pipeline__Kafka__BootstrapServers"] = kafka,
            ["Pipeline__Kafka__EventsTopic"] = topic,
            ["Pipeline__Postgres__ConnectionString"] = postgres,
            ["Logging__LogLevel__Default"] = "Information",
        };

    public Task<TestResponse> PostAsync(
        string body,
        string type = "application/json",
        string? encoding = null,
        string query = ""
    ) => PostAsync(Encoding.UTF8.GetBytes(body), type, encoding, query);

    public async Task<TestResponse> PostAsync(
        byte[] body,
        string? type = "application/json",
        string? encoding = null,
        string query = "",
        bool chunked = false
    )
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "/api/v1/events/batch" + query)
        {
            Content = new ByteArrayContent(body),
        };
        request.Content.Headers.TryAddWithoutValidation("Content-Type", type);
        if (encoding is not null)
            request.Content.Headers.TryAddWithoutValidation("Content-Encoding", encoding);
        request.Headers.TransferEncodingChunked = chunked ? true : null;
        return await SendAsync(request);
    }

    public Task<TestResponse> GetAsync(string path) => SendAsync(new HttpRequestMessage(HttpMethod.Get, path));

    public async Task<TestResponse> SendAsync(HttpRequestMessage request)
    {
        using var response = await Http.SendAsync(request);
        return await TestResponse.ReadAsync(response);
    }

    public async Task<PrometheusMetrics> MetricsAsync() =>
        PrometheusMetrics.Read(await Http.GetStringAsync("/metrics"));

    /// <summary>Reads all records of the topic, up to its current end offsets.</summary>
    public Task<List<Message<byte[], byte[]>>> RecordsAsync() => TopicRecords.ReadAsync(_topic!);

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await Process.DisposeAsync();
        if (_topic is not null)
            await _topic.DisposeAsync();
        if (Database is not null)
            await Database.DisposeAsync();
    }
}

/// <summary>An HTTP response with its body, which can be parsed as JSON.</summary>
sealed record TestResponse(
    int Status,
    string? Type,
    string Text,
    HttpResponseHeaders Headers,
    HttpContentHeaders ContentHeaders
)
{
    public static async Task<TestResponse> ReadAsync(HttpResponseMessage response) =>
        new(
            (int)response.StatusCode,
            response.Content.Headers.ContentType?.MediaType,
            await response.Content.ReadAsStringAsync(),
            response.Headers,
            response.Content.Headers
        );

    /// <summary>The parsed properties can throw, so <see cref="Until"/> must not serialize them.</summary>
    [JsonIgnore]
    public JsonElement Json => JsonDocument.Parse(Text).RootElement;

    [JsonIgnore]
    public string? Code => Json.GetProperty("code").GetString();

    /// <summary>The index, verdict and reason of each event that was not accepted.</summary>
    [JsonIgnore]
    public List<string> Results =>
        [
            .. Json.GetProperty("results")
                .EnumerateArray()
                .Select(r => $"{r.GetProperty("index")} {r.GetProperty("verdict")} {r.GetProperty("reason")}"),
        ];

    /// <summary>Asserts that the response is a complete problem details document with this status and code.</summary>
    public void AssertProblem(int status, string code)
    {
        Assert.Equal((status, code, "application/problem+json", Text), (Status, Code, Type, Text));
        Assert.Equal(status, Json.GetProperty("status").GetInt32());
        Assert.NotEmpty(Json.GetProperty("title").GetString()!);
        Assert.NotEmpty(Json.GetProperty("detail").GetString()!);
        Assert.Equal($"urn:pipeline:problem:{code}", Json.GetProperty("type").GetString());
    }

    public string? Header(string name) =>
        Headers.TryGetValues(name, out var values) || ContentHeaders.TryGetValues(name, out values)
            ? string.Join(',', values)
            : null;
}
