using System.Security.Cryptography;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Npgsql;
using Pipeline.Analysis.Jobs;
using Pipeline.Contracts.Analysis;
using Pipeline.Ingest.Tests.Host;
using Pipeline.Operations.Erasure;
using Pipeline.Sinks.AnalysisJobs;
using Pipeline.Support;
using Pipeline.Support.Http;

namespace Pipeline.Ingest.Tests.Tasks;

/// <summary>Reading a job's request back from Kafka, and resubmitting it. No processor runs.</summary>
[Slow]
public sealed class JobRequestTests : IAsyncLifetime
{
    const string Sum = """ "algorithm":"sum","priority":"low","input":{"values":[0.10000000000000000001, 1e2]}""";

    TestTopic _topic = null!;
    TestDatabase _database = null!;
    IngestInProcess _host = null!;

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    NpgsqlDataSource Pool => _host.Services.GetRequiredService<NpgsqlDataSource>();

    public async ValueTask InitializeAsync()
    {
        var name = $"request_{Guid.NewGuid():N}";
        _topic = await TestTopic.CreateAsync(name, 1);
        _database = await TestDatabase.CreateAsync(name);
        _host = await IngestInProcess.StartAsync(
            TestServers.Kafka,
            _topic.Name,
            _database,
            TimeSpan.FromMinutes(1),
            settings:
            [
                new(
                    "Pipeline:Privacy:PseudonymKey",
                    Convert.ToBase64String(
                        new byte[32]
                            .Select((_, i) => (byte)i)
                            .ToArray()
                    )
                ),
            ]
        );
    }

    [Fact]
    public async Task A_job_is_resubmitted_with_the_same_request_under_a_new_id()
    {
        var request = Request("a/b é", Sum);
        await SubmitAsync(request);
        const string Job = "/api/v1/task/a%2Fb%20%C3%A9";
        Assert.Equal(request, (await _host.GetAsync($"{Job}/request")).Text);

        foreach (var _ in Enumerable.Range(0, 2))
            Assert.Equal("copy", IdOf(await _host.PostAsync($"{Job}/resubmit?request_id=copy", "")));
        var random = IdOf(await _host.PostAsync($"{Job}/resubmit", ""));

        Assert.Equal($$"""{"request_id":"copy",{{Sum.Trim()}}}""", (await RequestOfAsync("copy")).Text);
        Assert.Equal(random, (await RequestOfAsync(random)).Json.GetProperty("request_id").GetString());
        Assert.Equal("low", (await _host.GetAsync("/api/v1/task/copy")).Json.GetProperty("priority").GetString());

        (await ResubmitAsync("copy", "a/b é")).AssertProblem(409, "request_conflict");
        (await ResubmitAsync("copy", "copy")).AssertProblem(400, "invalid_parameter");
        foreach (var id in (string[])["..", "schedule/1", new('x', 129)])
            (await ResubmitAsync("copy", id)).AssertProblem(400, "invalid_request");
        (await ResubmitAsync("none", "new")).AssertProblem(404, "no_such_task");
        Assert.Equal(3, await _database.ValueAsync<long>("SELECT count(*) FROM control.tasks"));
    }

    [Fact]
    public async Task A_job_is_accepted_even_if_its_position_cannot_be_stored()
    {
        await SubmitAsync(Request("first", Sum));
        await _database.RowsAsync("ALTER TABLE control.tasks ADD CHECK (log_offset IS NULL) NOT VALID", _ => 0);

        await SubmitAsync(Request("second", Sum));

        await AssertNotKeptAsync("second");
        Assert.Equal(2, (await _topic.EndOffsetsAsync())[0]);
    }

    [Fact]
    public async Task A_request_of_the_maximum_size_can_be_resubmitted()
    {
        const string Empty = """{"algorithm":"sentiment_analysis","input":{"texts":[""]}}""";
        var text = new string('é', (JobLimits.MaxRequestBytes - Empty.Length) / 2);
        var id = await SubmitAsync(Empty.Insert(Empty.Length - 4, text));

        var copy = await RequestOfAsync(IdOf(await ResubmitAsync(id, "copy")));

        Assert.Equal(text, copy.Json.GetProperty("input").GetProperty("texts")[0].GetString());
    }

    [Fact]
    public async Task A_copy_keeps_the_pseudonym_and_an_erasure_hides_the_request()
    {
        const string Events = """ "algorithm":"sum","input":{"events":{"metric":"events","user_id":"ada"}}""";
        await SubmitAsync(Request("first", Events));
        await SubmitAsync(Request("other", Events.Replace("ada", "ben", StringComparison.Ordinal)));
        var pseudonym = await UserOfAsync("first");
        Assert.StartsWith("p_", pseudonym, StringComparison.Ordinal);
        Assert.Equal(pseudonym, await UserOfAsync(IdOf(await ResubmitAsync("first", "copy"))));

        await new ErasureRequests(Pool).CreateAsync("default", pseudonym, null, null, Cancellation);

        await AssertNotKeptAsync("first");
        Assert.Equal(200, (await RequestOfAsync("other")).Status);
    }

    [Fact]
    public async Task A_record_that_a_processor_admitted_is_read_without_its_envelope()
    {
        var request = Request("wrapped", Sum);
        await _topic.PublishAsync([Record("not JSON"), Record($$"""{"schema":null,"payload":{{request}}}""")]);
        await new JobExecutionStore(Pool, "one", TimeSpan.FromMinutes(1)).AdmitAsync(
            [
                (Job("broken", "not JSON", 0), false),
                (Job("wrapped", request, 1), true),
                (Job("replaced", "{}", 1), true),
                (Job("old", request, null), true),
            ],
            Cancellation
        );

        Assert.Equal(request, (await RequestOfAsync("wrapped")).Text);
        (await RequestOfAsync("broken")).AssertProblem(409, "invalid_request");
        await AssertNotKeptAsync("replaced");
        await AssertNotKeptAsync("old");

        static TopicRecord Record(string value) => new(null, Encoding.UTF8.GetBytes(value));

        NewJob Job(string id, string json, long? offset) =>
            new(new JobKey("default", id), SHA256.HashData(Encoding.UTF8.GetBytes(json)), "sum", AnalysisPriority.Low)
            {
                Position = offset is null ? null : new JobPosition(_topic.Name, 0, offset.Value),
            };
    }

    [Fact]
    public async Task A_request_that_retention_deleted_is_reported_as_not_kept()
    {
        await SubmitAsync(Request("expired", Sum));
        await SubmitAsync(Request("recent", Sum));

        await _topic.DeleteRecordsBeforeAsync([new(0, 1)]);

        await AssertNotKeptAsync("expired");
        Assert.Equal(200, (await RequestOfAsync("recent")).Status);
    }

    static string Request(string id, string fields) => $$"""{"request_id":"{{id}}",{{fields}}}""";

    static string IdOf(TestResponse accepted)
    {
        Assert.True(accepted.Status == 202, accepted.Text);
        return accepted.Json.GetProperty("task_id").GetString()!;
    }

    async Task<string> SubmitAsync(string request) => IdOf(await _host.PostAsync("/api/v1/compute", request));

    Task<TestResponse> RequestOfAsync(string id) => _host.GetAsync($"/api/v1/task/{id}/request");

    Task<TestResponse> ResubmitAsync(string id, string newId) =>
        _host.PostAsync($"/api/v1/task/{id}/resubmit?request_id={Uri.EscapeDataString(newId)}", "");

    async Task<string> UserOfAsync(string id) =>
        (await RequestOfAsync(id)).Json.GetProperty("input").GetProperty("events").GetProperty("user_id").GetString()!;

    async Task AssertNotKeptAsync(string id)
    {
        (await RequestOfAsync(id)).AssertProblem(410, "request_not_kept");
        (await ResubmitAsync(id, "new")).AssertProblem(410, "request_not_kept");
    }

    public async ValueTask DisposeAsync()
    {
        await _host.DisposeAsync();
        await _database.DisposeAsync();
        await _topic.DisposeAsync();
    }
}
