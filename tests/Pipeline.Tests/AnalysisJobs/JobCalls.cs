using System.Net;
using System.Text;
using System.Text.Json;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.AnalysisJobs;

/// <summary>Submits analysis jobs through the topic or over HTTP, and reads their final states.</summary>
static class JobCalls
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public static (string, string)[] Settings(RabbitQueues queues, params (string, string)[] more) =>
        [
            .. queues.Settings,
            ("Pipeline__Processors__Roles", "analysis,results-postgres,failures"),
            ("Pipeline__Analysis__Python", "off"),
            ("Pipeline__Analysis__Lease", "00:00:03"),
            .. more,
        ];

    public static TopicRecord Record(string id, string request) =>
        new(Encoding.UTF8.GetBytes(id), Encoding.UTF8.GetBytes(request));

    public static string Sum(string id, int value) =>
        $$$"""{"request_id":"{{{id}}}","algorithm":"sum","input":{"values":[{{{value}}},1]}}""";

    public static Task EndedAsync(PipelineUnderTest pipeline, int count) =>
        Until.DoneAsync(
            $"{count} jobs have finished",
            async () =>
                await pipeline.Database.HasSchemaAsync()
                    ? await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM control.tasks WHERE state >= 7")
                    : 0,
            n => n == count
        );

    public static Task<List<string>> RowsAsync(PipelineUnderTest pipeline) =>
        pipeline.Database.RowsAsync(
            """
            SELECT concat_ws('|', request_id, state, attempts, error_code, result ->> 'value') FROM control.tasks ORDER BY request_id
            """,
            r => r.GetString(0)
        );

    /// <summary>
    /// Starts both hosts and waits for the schema, because <c>compute</c> returns 503 until it exists.
    /// </summary>
    public static async Task<(HostProcess Processors, Uri Api)> StartAsync(
        PipelineUnderTest pipeline,
        (string, string)[] processors,
        params (string, string)[] ingest
    )
    {
        var host = await pipeline.StartProcessorsAsync(processors);
        var api = (await pipeline.StartIngestAsync(ingest)).Url;
        await Until.DoneAsync("the schema exists", pipeline.Database.HasSchemaAsync, exists => exists);
        return (host, api);
    }

    public static (string, string)[] WithPython(RabbitQueues queues, params (string, string)[] more) =>
        Settings(
            queues,
            [
                ("Pipeline__Analysis__Python", "on"),
                ("Pipeline__Analysis__PythonFolder", Path.Combine(Repository.Root, "python")),
                ("Pipeline__Analysis__PythonAlgorithms", Repository.Fixture("python")),
                .. more,
            ]
        );

    public static async Task<JsonElement> WorkersAsync(HostProcess host) =>
        await PipelineUnderTest.Http.GetFromJsonAsync<JsonElement>(new Uri(host.Url, "analysis/workers"), Cancellation);

    public static async Task PythonAsync(HostProcess host)
    {
        var state = await Until.DoneAsync(
            "Python has started",
            async () => (await WorkersAsync(host)).GetProperty("python"),
            p => p.GetProperty("status").GetString() != "starting"
        );
        if (state.GetProperty("status").GetString() == "unavailable")
            Assert.Skip(state.GetProperty("reason").GetString()!);
    }

    public static (HttpStatusCode, string?) Code((HttpStatusCode Status, JsonElement Body) response) =>
        (response.Status, response.Body.GetProperty("code").GetString());

    public static async Task<(HttpStatusCode Status, JsonElement Body)> SendAsync(
        HttpMethod method,
        Uri address,
        string? body = null
    )
    {
        using var request = new HttpRequestMessage(method, address)
        {
            Content = body is null ? null : new StringContent(body, Encoding.UTF8, "application/json"),
        };
        using var response = await PipelineUnderTest.Http.SendAsync(request, Cancellation);
        return (response.StatusCode, await response.Content.ReadFromJsonAsync<JsonElement>(Cancellation));
    }
}
