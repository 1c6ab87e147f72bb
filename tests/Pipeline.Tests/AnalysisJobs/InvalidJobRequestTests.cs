using System.Net;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Pipeline.Helpers.Samples;
using Pipeline.Support;
using Pipeline.Support.Http;
using static Pipeline.Pipeline.Tests.AnalysisJobs.JobCalls;

namespace Pipeline.Pipeline.Tests.AnalysisJobs;

[Slow]
public sealed class InvalidJobRequestTests
{
    static string Invalid(string id, string value = "x") =>
        $$"""{"algorithm":"sum","input":{"values":[1,"{{value}}"]},"request_id":"{{id}}"}""";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_invalid_request_gets_an_error_under_its_id_and_can_be_corrected(bool hasRabbitMq)
    {
        await using var queues = hasRabbitMq ? RabbitQueues.Create(consumer: "analysis") : null;
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(1);
        string[] requests =
        [
            Sum("taken", 1),
            Invalid("taken"),
            Invalid("fixed"),
            Invalid("fixed", "y"),
            Sum("fixed", 2),
            Wrapped.CloudEventBase64(Invalid("wrapped")),
            Invalid("schedule/run"),
            Invalid("http"),
        ];
        await pipeline.Requests.PublishAsync(requests.Select(r => Record("key", r)));
        var (_, api) = await StartAsync(
            pipeline,
            [
                .. queues?.Settings ?? [],
                ("Pipeline__Processors__Roles", "analysis,results-postgres,failures"),
                ("Pipeline__Analysis__Python", "off"),
                ("Pipeline__Analysis__LongFrom", "00:00:01"),
            ]
        );
        await EndedAsync(pipeline, 5);
        await CorrectOverHttpAsync(api);
        await EndedAsync(pipeline, 5);

        Assert.Equal(
            ["fixed|7|1|3", "http|7|1|4", "key|8|0|invalid_request", "taken|7|1|2", "wrapped|8|0|invalid_request"],
            await RowsAsync(pipeline)
        );
        Assert.Equal(
            Enumerable.Repeat("engine:invalid_request", 6),
            await pipeline.Database.RowsAsync("SELECT fingerprint FROM pipeline.dead_letters", r => r.GetString(0))
        );
        var results = await ReadResultsAsync(pipeline.Results);
        // An error under the record's key is final.
        Assert.Equal(["abandoned"], results["key"]);
        Assert.Equal(
            HttpStatusCode.Conflict,
            (await SendAsync(HttpMethod.Post, new Uri(api, "api/v1/compute"), Sum("key", 1))).Status
        );
        Assert.Equal(["completed"], results["taken"]);
        Assert.Equal([Hash(Invalid("fixed")), Hash(Invalid("fixed", "y")), "completed"], results["fixed"]);
        Assert.Equal([Hash(Wrapped.CloudEventBase64(Invalid("wrapped")))], results["wrapped"]);
        foreach (var name in (string[])["analysis-request.json", "analysis-result.json"])
            Assert.Equal(
                JobSchemas.Read(name),
                await PipelineUnderTest.Http.GetStringAsync(
                    new Uri(api, $"schemas/{name}"),
                    TestContext.Current.CancellationToken
                )
            );
    }

    static async Task CorrectOverHttpAsync(Uri api)
    {
        var compute = new Uri(api, "api/v1/compute");
        var (_, problem) = await SendAsync(HttpMethod.Post, compute, Invalid("http"));
        var error = (await SendAsync(HttpMethod.Get, new Uri(api, "api/v1/task/http"))).Body.GetProperty("error");
        Assert.Equal(problem.GetProperty("detail").GetString(), error.GetProperty("message").GetString());
        Assert.Equal(HttpStatusCode.Accepted, (await SendAsync(HttpMethod.Post, compute, Sum("http", 3))).Status);
    }

    /// <returns>For each key, each record's <c>invalid-request</c> header, or else its status.</returns>
    static async Task<ILookup<string, string>> ReadResultsAsync(TestTopic topic)
    {
        var records = await TopicRecords.ReadAsync(topic);
        Assert.All(records, r => Assert.True(JobSchemas.IsResult(Encoding.UTF8.GetString(r.Value))));
        return records.ToLookup(
            r => Encoding.UTF8.GetString(r.Key),
            r =>
                r.Headers.TryGetLastBytes("invalid-request", out var hash)
                    ? Encoding.UTF8.GetString(hash)
                    : JsonElement.Parse(r.Value).GetProperty("status").GetString()!
        );
    }

    static string Hash(string request) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(request)));
}
