using System.Text;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Transforms;

[Slow]
public sealed class MappingTests
{
    const string Clicks = """
        def transform(record):
            events = [
                {"event_id": record.get("id"), "event_type": "custom", "timestamp": record.get("at", "2026-03-02T10:00:00Z"),
                 "user_id": record["who"], "project_id": "p", "data": {"name": "click", "n": int(n), "mail": record.get("mail")}}
                for n in record["n"]
            ]
            return events or None
        """;

    const string Stored =
            "SELECT user_id || ' ' || (convert_from(value, 'UTF8')::json #>> '{data,n}') FROM pipeline.events ORDER BY 1",
        OpenDeadLetters =
            """
                SELECT concat_ws(' ', "offset", reason, message) FROM pipeline.dead_letters WHERE closed_at IS NULL ORDER BY "offset"
                """;

    static readonly string Forgiving = Clicks.Replace("int(n)", "str(n)", StringComparison.Ordinal);

    [Fact]
    public async Task Each_record_counts_once_and_a_failed_one_is_kept_until_it_is_redriven_or_erased()
    {
        await using var hosts = await TransformPipeline.CreateAsync();
        hosts.Folder.Write("clicks", Clicks);
        await hosts.PublishAsync(
            """{"who":"ada","n":[1,2]}""",
            """{"who":"ada","n":[]}""",
            "\0\0\0\0\u0007" + """{"who":"ben","n":[3],"id":"own"}""",
            """{"who":"ben","n":[4],"id":"own"}""",
            "not JSON",
            """{"who":"cy","n":[5,"six"]}""",
            """{"who":"cy","n":[7],"at":"soon"}""",
            """{"who":"eve","n":["x"]}"""
        );
        await hosts.Source.PublishAsync([new("deleted"u8.ToArray(), null, 1)]);
        await hosts.StartIngestAsync();
        await hosts.StartProcessorsAsync(hosts.Mapping("clicks"));
        await hosts.WaitUntilMappedAsync();

        Assert.Equal(["ada 1", "ada 2", "ben 3"], await hosts.TextsAsync(Stored));
        Assert.Equal(new Outcomes(Stored: 3, Duplicate: 1), await hosts.Database.OutcomesAsync());
        Assert.Collection(
            await hosts.TextsAsync(OpenDeadLetters),
            text => Assert.Equal("4 malformed_json InvalidRecord: The record is not a JSON object.", text),
            text =>
                Assert.Equal(
                    "5 transform_failed ValueError at line 4: invalid literal for int() with base 10: 'six'",
                    text
                ),
            text => Assert.StartsWith("6 invalid_timestamp InvalidEvent: timestamp", text, StringComparison.Ordinal),
            text => Assert.StartsWith("7 transform_failed", text, StringComparison.Ordinal)
        );
        Assert.Equal(
            ["not JSON"],
            await hosts.TextsAsync(
                """SELECT convert_from(value, 'UTF8') FROM pipeline.dead_letters WHERE "offset" = 4"""
            )
        );
        Assert.Contains("open_dead_letters", await ReasonsAsync(hosts), StringComparison.Ordinal);

        await hosts.RunAsync("erasure", "start", "eve", "--wait", "--yes");
        // Only the line of an error has this id.
        await hosts.RunAsync("erasure", "start", "4", "--wait", "--yes");
        hosts.Folder.Write("clicks", "def transform(record:");
        await hosts.WaitForOutputAsync(
            "clicks.py could not be loaded: SyntaxError",
            "doctor",
            "--processors-url",
            $"{hosts.Processors.Url}"
        );
        await hosts.PublishAsync("""{"who":"dan","n":[8]}""");
        var status = await hosts.GetAsync("ops/status");
        Assert.Equal((1, false), ((int)status["events_behind"]!, (bool)status["is_complete"]!));
        Assert.Contains("events_waiting", await ReasonsAsync(hosts), StringComparison.Ordinal);
        Assert.Contains($"0\t0\t8\t9\t1\t{hosts.Source.Name}", await hosts.RunAsync("lag"), StringComparison.Ordinal);

        hosts.Folder.Write("clicks", Forgiving);
        await hosts.WaitUntilMappedAsync();
        Assert.Equal(["would_fail", "ready", "would_fail"], await RedriveAsync(hosts, """{"dry_run":true}"""));
        Assert.Equal(["refused", "produced", "refused"], await RedriveAsync(hosts));
        // As after a crash before the position was stored.
        await hosts.Processors.StopAsync(TimeSpan.FromMinutes(1));
        await hosts.Database.RowsAsync("UPDATE control.mapped_partitions SET next_offset = 0", _ => 0);
        await hosts.StartProcessorsAsync(hosts.Mapping("clicks"));
        await hosts.WaitUntilMappedAsync();

        Assert.Equal(["ada 1", "ada 2", "ben 3", "cy 5", "cy six", "dan 8"], await hosts.TextsAsync(Stored));
        Assert.Equal(["4", "6"], (await hosts.TextsAsync(OpenDeadLetters)).Select(text => text[..1]));
        Assert.Equal(new Outcomes(Stored: 6, Duplicate: 8), await hosts.Database.OutcomesAsync());
        Assert.Empty(await hosts.TextsAsync("SELECT topic FROM pipeline.conservation WHERE difference <> 0"));
    }

    [Fact]
    [Release]
    public async Task The_topic_waits_for_the_privacy_settings_of_Ingest_and_its_dead_letters_then_keep_no_content()
    {
        (string, string)[] privacy =
        [
            (
                "Pipeline__Privacy__PseudonymKey",
                Convert.ToBase64String(
                    new byte[32]
                        .Select((_, i) => (byte)(7 * i))
                        .ToArray()
                )
            ),
            ("Pipeline__Privacy__RemoveFields__0", "data.mail"),
        ];
        await using var hosts = await TransformPipeline.CreateAsync();
        hosts.Folder.Write("clicks", Clicks);
        await hosts.PublishAsync(
            """{"who":"ada","n":[1],"mail":"ada@example.com"}""",
            """{"who":"ada","n":["secret"]}""",
            """{"who":"eve","n":[2]}"""
        );
        // The erasure knows no pseudonym.
        await hosts.StartIngestAsync();
        await hosts.StartProcessorsAsync();
        await hosts.RunAsync("erasure", "start", "eve", "--wait", "--yes");
        await hosts.Processors.StopAsync(TimeSpan.FromMinutes(1));
        await hosts.Ingest.StopAsync(TimeSpan.FromMinutes(1));
        await hosts.StartIngestAsync(privacy);
        await hosts.StartProcessorsAsync(hosts.Mapping("clicks"));
        await hosts.WaitForOutputAsync(
            "privacy settings of this processor differ",
            "doctor",
            "--processors-url",
            $"{hosts.Processors.Url}"
        );
        Assert.Equal(0, (await hosts.Pipeline.Topic.EndOffsetsAsync()).Values.Sum());

        await hosts.Processors.StopAsync(TimeSpan.FromMinutes(1));
        await hosts.StartProcessorsAsync([.. hosts.Mapping("clicks"), .. privacy]);
        await hosts.WaitUntilMappedAsync();
        Assert.Equal(["1 transform_failed ValueError at line 4"], await hosts.TextsAsync(OpenDeadLetters));
        Assert.Empty(
            await hosts.TextsAsync("SELECT reason FROM pipeline.dead_letters WHERE coalesce(key, value) IS NOT NULL")
        );
        hosts.Folder.Write("clicks", Forgiving);
        Assert.Equal(["produced"], await RedriveAsync(hosts));
        await hosts.Pipeline.WaitUntilStoredAsync();

        var events = await hosts.TextsAsync("SELECT convert_from(value, 'UTF8') FROM pipeline.events");
        Assert.Equal(2, events.Count);
        Assert.All(events, text => Assert.DoesNotMatch("\"ada|mail", text));
        Assert.Single(
            await hosts.TextsAsync("SELECT DISTINCT user_id FROM pipeline.events WHERE user_id LIKE 'p\\_%'")
        );
    }

    [Fact]
    [Release]
    public async Task Reading_starts_at_StartAt_and_records_that_expire_while_no_processor_runs_are_an_incident()
    {
        await using var hosts = await TransformPipeline.CreateAsync();
        hosts.Folder.Write("clicks", Clicks);
        await hosts.PublishAsync("""{"who":"early","n":[1]}""");
        await Task.Delay(20, TestContext.Current.CancellationToken);
        (string, string)[] settings =
        [
            .. hosts.Mapping("clicks"),
            ("Pipeline__Kafka__MappedTopics__0__StartAt", $"{DateTime.UtcNow:O}"),
        ];
        await Task.Delay(20, TestContext.Current.CancellationToken);
        await hosts.PublishAsync("""{"who":"ada","n":[2]}""");
        await hosts.StartIngestAsync();
        await hosts.StartProcessorsAsync(settings);
        await hosts.WaitUntilMappedAsync();

        await hosts.Processors.StopAsync(TimeSpan.FromMinutes(1));
        await hosts.PublishAsync("""{"who":"lost","n":[3]}""", """{"who":"ben","n":[4]}""");
        await hosts.WaitForOutputAsync($"no running processor maps the topic {hosts.Source.Name}", "doctor");
        Assert.Equal(2, (int)(await hosts.GetAsync("ops/status"))["events_behind"]!);
        await hosts.RunAsync("transforms", "forget", hosts.Source.Name);
        Assert.Equal(0, (int)(await hosts.GetAsync("ops/status"))["events_behind"]!);
        await hosts.Source.DeleteRecordsBeforeAsync([new(0, 3)]);
        await hosts.StartProcessorsAsync(settings);
        await hosts.WaitUntilMappedAsync();

        Assert.Equal(["ada 2", "ben 4"], await hosts.TextsAsync(Stored));
        Assert.Equal(
            ["expiry 0 2 3"],
            await hosts.TextsAsync(
                "SELECT concat_ws(' ', kind, partition, from_offset, to_offset) FROM control.incidents"
            )
        );
        Assert.Contains("unacknowledged_incident", await ReasonsAsync(hosts), StringComparison.Ordinal);
    }

    [Fact]
    [Release]
    public async Task A_backlog_waits_while_it_could_push_unstored_events_out_of_a_topic_with_a_size_limit()
    {
        const int Records = 3000;
        await using var hosts = await TransformPipeline.CreateAsync(topicSetting: ("retention.bytes", $"{1 << 20}"));
        hosts.Folder.Write("clicks", Clicks);
        await hosts.Source.PublishAsync(
            Enumerable
                .Range(0, Records)
                .Select(n => new TopicRecord(null, Encoding.UTF8.GetBytes($$"""{"who":"ada","n":[{{n}}]}""")))
        );
        await hosts.StartIngestAsync();
        await hosts.StartProcessorsAsync([.. hosts.Mapping("clicks"), ("Pipeline__Processors__Roles", "analysis")]);
        await hosts.WaitForOutputAsync("has a size limit", "doctor", "--processors-url", $"{hosts.Processors.Url}");
        Assert.InRange((await hosts.Pipeline.Topic.EndOffsetsAsync()).Values.Sum(), 1, 1024);

        await hosts.Pipeline.StartProcessorsAsync();
        await hosts.WaitUntilMappedAsync();
        Assert.Equal(Records, (await hosts.Database.OutcomesAsync()).Stored);
    }

    [Fact]
    [Release]
    public async Task A_trial_needs_the_scope_operations_and_for_a_topic_a_key_for_all_tenants()
    {
        (string, string)[] keys =
        [
            ("Pipeline__Auth__Mode", "Keys"),
            ("Pipeline__Audit__Key", "Zm9yIHRlc3RzIGFsb25lLCBhbmQgbm90IGZvciBhbnkgaG9zdCBvZiB5b3Vycw=="),
        ];
        await using var hosts = await TransformPipeline.CreateAsync();
        hosts.Folder.Write("clicks", Clicks);
        await hosts.PublishAsync("""{"who":"ada","n":[1]}""");
        await hosts.StartIngestAsync(keys);
        var processors = await hosts.Pipeline.StartProcessorsAsync([
            .. keys,
            hosts.Folder.Setting,
            ("Pipeline__Processors__Roles", "analysis"),
            ("Pipeline__Kafka__EventTopics__0__TrustHeaders", "true"),
            ("Pipeline__Kafka__RequestTopics__0__TrustHeaders", "true"),
        ]);
        async Task<string> RunAsync(string key, params string[] words) =>
            (
                await hosts.Pipeline.CommandAsync(
                    "Cli",
                    words,
                    keys[1],
                    ("INGEST_URL", $"{hosts.Ingest.Url}"),
                    ("PIPELINE_API_KEY", key)
                )
            ).Output;
        async Task<string> CreateKeyAsync(string key, params string[] words) =>
            System
                .Text.RegularExpressions.Regex.Match(
                    await RunAsync(key, ["keys", .. words]),
                    "plk_[0-9a-f]{12}_[0-9A-Za-z_-]{43}"
                )
                .Value;
        Task ExpectAsync(string text, string key, params string[] words) =>
            Until.DoneAsync(
                $"the trial prints {text}",
                () => RunAsync(key, ["transforms", "try", "clicks", .. words]),
                output => output.Contains(text, StringComparison.Ordinal),
                processors.ProgressAsync
            );
        var admin = await CreateKeyAsync("", "init");
        var own = await CreateKeyAsync(admin, "add", "own", "--role", "operator", "--tenant", "acme");
        var analyst = await CreateKeyAsync(admin, "add", "wall", "--role", "analyst", "--tenant", "acme");

        await ExpectAsync("1 mapped.", admin, "--topic", hosts.Source.Name);
        await ExpectAsync("needs a key for all tenants", own, "--topic", hosts.Source.Name);
        await ExpectAsync("one of Pipeline's own topics", admin, "--topic", hosts.Pipeline.Topic.Name);
        await ExpectAsync("No records were found", own);
        await ExpectAsync("limited to tenant acme", own, "--tenant", "other");
        await ExpectAsync("operations", analyst);
    }

    static async Task<string> ReasonsAsync(TransformPipeline hosts) =>
        (await hosts.GetAsync("stats/timesheet/summary?from=2026-03-01&to=2026-03-31"))[
            "incomplete_reasons"
        ]!.ToJsonString();

    static async Task<IEnumerable<string>> RedriveAsync(TransformPipeline hosts, string body = "{}") =>
        (await hosts.CallAsync(HttpMethod.Post, "ops/dead-letters/redrive?consumer=mapping", body))["outcomes"]!
            .AsArray()
            .Select(outcome => (string)outcome!["outcome"]!);
}
