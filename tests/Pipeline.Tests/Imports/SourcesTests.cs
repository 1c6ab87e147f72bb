using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Imports;

/// <summary>Webhooks and exports of other tools, from the HTTP request to the statistics.</summary>
[Slow]
public sealed partial class SourcesTests
{
    /// <summary>A tool that doesn't retry times out after one second.</summary>
    static readonly TimeSpan WebhookTimeout = TimeSpan.FromSeconds(1);

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Work_received_by_webhook_and_again_in_an_export_counts_once()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(3);
        await pipeline.StartProcessorsAsync(("Pipeline__Processors__Roles", "events-postgres"));
        var api = (await pipeline.StartIngestAsync()).Url;
        await Until.TrueAsync("the schema exists", TimeSpan.FromSeconds(60), pipeline.Database.HasSchemaAsync);
        var created = await PostAsync(api, "label-studio", Webhook("ANNOTATION_CREATED", "09:00:00", 60));
        Assert.Equal(("success", 2), (Text(created, "status"), created.GetProperty("accepted").GetInt32()));
        await PostAsync(api, "label-studio", Webhook("ANNOTATION_UPDATED", "10:00:00", 90));
        await pipeline.WaitUntilStoredAsync();
        await AssertStatisticsAsync();

        var again = await PostAsync(api, "label-studio", Export("10:00:00", 90));
        Assert.True(again.GetProperty("already_known").GetInt32() > 0, again.GetRawText());
        await pipeline.WaitUntilStoredAsync();
        await AssertStatisticsAsync();
        Assert.Equal(0, await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.dead_letters"));

        async Task AssertStatisticsAsync()
        {
            var statistics = await GetAsync(api, "events/stats/label-studio:5");
            Assert.Equal(
                (90_000, 1, 1),
                (
                    statistics.GetProperty("total_time").GetInt32(),
                    statistics.GetProperty("annotations_completed").GetInt32(),
                    statistics.GetProperty("items").GetInt32()
                )
            );
            Assert.Equal("Streets", Text(statistics.GetProperty("projects")[0], "project_name"));
        }
    }

    [Fact]
    public async Task A_webhook_gets_a_response_while_Kafka_hangs_and_is_not_lost()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var broker = TestServers.Kafka.Split(',')[0].Split(':');
        await using var relay = new TcpProxy(broker[0], int.Parse(broker[1], CultureInfo.InvariantCulture));
        relay.Pause();
        await pipeline.StartProcessorsAsync(("Pipeline__Processors__Roles", "events-postgres"));
        var api = (
            await pipeline.LaunchIngestAsync(
                ("Pipeline__Kafka__BootstrapServers", $"127.0.0.1:{relay.Port}"),
                ("Pipeline__Privacy__PseudonymKey", new string('5', 64))
            )
        ).Url;
        await Until.TrueAsync("the schema exists", TimeSpan.FromSeconds(60), pipeline.Database.HasSchemaAsync);
        // The first request includes JIT compilation, so its response may be late. Its batch is still kept.
        using var first = await PipelineUnderTest.Http.PostAsync(
            new Uri(api, "api/v1/sources/label-studio"),
            new StringContent(ForAnotherUser(Webhook("ANNOTATION_CREATED", "08:30:00", 60))),
            Cancellation
        );
        await Until.TrueAsync(
            "the first batch waits in PostgreSQL",
            TimeSpan.FromSeconds(60),
            () => pipeline.Database.ValueAsync<long>("SELECT count(*) FROM control.waiting_batches"),
            n => n == 1
        );

        var sent = Stopwatch.GetTimestamp();
        var response = await PostAsync(api, "label-studio", Webhook("ANNOTATION_CREATED", "09:00:00", 60));
        CurrentTest.Log(
            $"responded after {Stopwatch.GetElapsedTime(sent).TotalSeconds:F2} s of {WebhookTimeout.TotalSeconds} s"
        );
        Assert.Equal(2, response.GetProperty("accepted").GetInt32());
        // The waiting batches are already pseudonymized.
        Assert.Equal(
            2,
            await pipeline.Database.ValueAsync<long>(
                "SELECT count(*) FROM control.waiting_batches WHERE position('\"p_'::bytea IN body) > 0 AND position('label-studio:5'::bytea IN body) = 0"
            )
        );

        // An event that also arrives through Kafka in the meantime is a duplicate.
        relay.Resume();
        await Until.TrueAsync(
            "the events are stored",
            TimeSpan.FromSeconds(60),
            () => pipeline.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.events"),
            n => n == 4
        );
        await Until.TrueAsync(
            "no batch is waiting",
            TimeSpan.FromSeconds(60),
            () => pipeline.Database.ValueAsync<long>("SELECT count(*) FROM control.waiting_batches"),
            n => n == 0
        );
        await pipeline.WaitUntilStoredAsync();
        Assert.Equal(4, await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.events"));
        Assert.Equal(2, (await GetAsync(api, "events/stats/label-studio:5")).GetProperty("events").GetInt32());
    }

    [Fact]
    public async Task A_large_webhook_is_stored_completely_although_its_sender_disconnects_while_Kafka_hangs()
    {
        const int Tasks = 3500;
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var broker = TestServers.Kafka.Split(',')[0].Split(':');
        await using var relay = new TcpProxy(broker[0], int.Parse(broker[1], CultureInfo.InvariantCulture));
        relay.Pause();
        await pipeline.StartProcessorsAsync(("Pipeline__Processors__Roles", "events-postgres"));
        var api = (
            await pipeline.LaunchIngestAsync(("Pipeline__Kafka__BootstrapServers", $"127.0.0.1:{relay.Port}"))
        ).Url;
        await Until.TrueAsync("the schema exists", TimeSpan.FromSeconds(60), pipeline.Database.HasSchemaAsync);
        await PostAsync(api, "label-studio", """{"action":"WEBHOOK_TEST"}""");

        var tasks = Enumerable
            .Range(1, Tasks)
            .Select(id => $$"""{"id":{{id}},"project":7,"data":{},"created_at":"2026-12-10T08:00:00Z"}""");
        var body = $$"""{"action":"TASKS_CREATED","project":{"id":7},"tasks":[{{string.Join(',', tasks)}}]}""";
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        timeout.CancelAfter(WebhookTimeout);
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
            PipelineUnderTest.Http.PostAsync(
                new Uri(api, "api/v1/sources/label-studio"),
                new StringContent(body),
                timeout.Token
            )
        );
        await Until.TrueAsync(
            "all parts of the webhook wait in PostgreSQL",
            TimeSpan.FromSeconds(60),
            () => pipeline.Database.ValueAsync<long>("SELECT count(*) FROM control.waiting_batches"),
            n => n == 4
        );
        relay.Resume();
        await Until.TrueAsync(
            "the events are stored",
            TimeSpan.FromSeconds(60),
            () => pipeline.Database.ValueAsync<long>("SELECT count(*) FROM pipeline.events"),
            n => n == Tasks
        );
    }

    [Fact]
    public async Task A_dry_run_reports_what_would_be_accepted_and_stores_nothing()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        await pipeline.StartProcessorsAsync(("Pipeline__Processors__Roles", "events-postgres"));
        var api = (await pipeline.StartIngestAsync()).Url;
        await Until.TrueAsync("the schema exists", TimeSpan.FromSeconds(60), pipeline.Database.HasSchemaAsync);
        var response = await PostAsync(api, "label-studio?dry_run=true&source=berlin", Export("10:00:00", 90));
        Assert.Equal(("dry_run", "berlin"), (Text(response, "status"), Text(response, "source")));
        Assert.True(response.GetProperty("accepted").GetInt32() > 0);
        Assert.Equal(0, (await pipeline.Topic.EndOffsetsAsync()).Values.Sum());
        Assert.Equal(0, await pipeline.Database.ValueAsync<long>("SELECT count(*) FROM control.names"));
    }

    /// <summary>Runs the commands in docs/import/spreadsheets.md unchanged.</summary>
    [Fact]
    public async Task The_documented_spreadsheet_commands_succeed_and_give_the_documented_hours()
    {
        var page = await File.ReadAllTextAsync(
            Path.Combine(Repository.Root, "docs/import/spreadsheets.md"),
            Cancellation
        );
        var commands = CodeBlock()
            .Matches(page[page.IndexOf("## Spreadsheets", StringComparison.Ordinal)..])
            .Select(m => m.Groups[1].Value)
            .ToList();
        Assert.Equal(3, commands.Count);
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        await pipeline.StartProcessorsAsync(("Pipeline__Processors__Roles", "events-postgres"));
        var api = (await pipeline.StartIngestAsync()).Url;
        var folder = Directory.CreateTempSubdirectory("pipeline-tables-").FullName;
        foreach (var command in commands)
        {
            var (exitCode, output) = await Bash.RunAsync(
                $"cd {folder}; INGEST_URL={api.ToString().TrimEnd('/')}; {command}",
                TimeSpan.FromSeconds(60)
            );
            Assert.True(exitCode == 0, output);
            Assert.Matches("\"status\":\"(success|dry_run)\"", output);
        }
        Directory.Delete(folder, recursive: true);
        await pipeline.WaitUntilStoredAsync();
        var ada = await GetAsync(api, "events/stats/ada?from=2026-12-01&to=2026-12-01");
        Assert.Equal(36, ada.GetProperty("annotations_completed").GetInt32() + ada.GetProperty("items").GetInt32());
        Assert.InRange(ada.GetProperty("active_time_s").GetInt32(), 5_400, 7_000);
    }

    [GeneratedRegex(@"```bash\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex CodeBlock();

    [Theory]
    [InlineData("label-studio?source=a:b", "{}", "invalid_parameter")]
    [InlineData("label-studio?dry=1", "{}", "invalid_parameter")]
    [InlineData("cvat", "", "empty_body")]
    [InlineData("label-studio", "PK\u0003\u0004…", "unsupported_file")]
    public async Task An_invalid_import_request_returns_400_with_an_error_code(string route, string body, string code)
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var api = (await pipeline.StartIngestAsync()).Url;
        using var response = await PipelineUnderTest.Http.PostAsync(
            new Uri(api, "api/v1/sources/" + route),
            new StringContent(body),
            Cancellation
        );
        using var problem = JsonDocument.Parse(await response.Content.ReadAsStringAsync(Cancellation));
        Assert.Equal((400, code), ((int)response.StatusCode, Text(problem.RootElement, "code")));
    }

    /// <summary>A handwritten webhook in Label Studio's format.</summary>
    internal static string Webhook(string action, string updated, int leadTimeS) =>
        $$"""{"action":"{{action}}","project":{"id":7,"title":"Streets"},"task":{"id":31,"project":7},"annotation":{{Annotation(updated, leadTimeS)}}}""";

    /// <summary>Changes a webhook so that it is about another person and task.</summary>
    static string ForAnotherUser(string webhook) =>
        webhook
            .Replace("\"id\":31", "\"id\":32", StringComparison.Ordinal)
            .Replace("\"task\":31", "\"task\":32", StringComparison.Ordinal)
            .Replace("\"id\":11", "\"id\":12", StringComparison.Ordinal)
            .Replace("_by\":5", "_by\":6", StringComparison.Ordinal);

    static string Export(string updated, int leadTimeS) =>
        $$"""[{"id":31,"project":7,"data":{},"created_at":"2026-12-10T08:00:00Z","annotations":[{{Annotation(updated, leadTimeS)}}]}]""";

    static string Annotation(string updated, int leadTimeS) =>
        $$$"""{"id":11,"task":31,"project":7,"completed_by":5,"updated_by":5,"was_cancelled":false,"lead_time":{{{leadTimeS}}},"created_at":"2026-12-10T09:00:00.000001Z","updated_at":"2026-12-10T{{{updated}}}.000002Z","result":[{"id":"r","type":"rectanglelabels","value":{}}]}""";

    static async Task<JsonElement> PostAsync(Uri api, string route, string body)
    {
        using var response = await PipelineUnderTest.Http.PostAsync(
            new Uri(api, "api/v1/sources/" + route),
            new StringContent(body, Encoding.UTF8, "application/json"),
            Cancellation
        );
        var text = await response.Content.ReadAsStringAsync(Cancellation);
        Assert.True(response.IsSuccessStatusCode, text);
        return JsonSerializer.Deserialize<JsonElement>(text);
    }

    static async Task<JsonElement> GetAsync(Uri api, string route) =>
        JsonSerializer.Deserialize<JsonElement>(
            await PipelineUnderTest.Http.GetStringAsync(new Uri(api, "api/v1/" + route), Cancellation)
        );

    static string? Text(JsonElement json, string name) => json.GetProperty(name).GetString();
}
