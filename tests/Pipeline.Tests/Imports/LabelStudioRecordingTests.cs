using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Pipeline.Tests.Smoke;

namespace Pipeline.Pipeline.Tests.Imports;

/// <summary>Label Studio's webhooks, listings and exports give the true numbers, from HTTP to the statistics.</summary>
[Slow]
public sealed class LabelStudioRecordingTests(SmokePipeline pipeline) : IClassFixture<SmokePipeline>, IAsyncLifetime
{
    const string RecordedOn = "2026-12-25";

    /// <summary>Lead time is within a second of the stopwatch for each step.</summary>
    const int SecondsTolerance = 3;

    static readonly JsonObject Expected = Json(Read("expected.json")).AsObject();

    public static TheoryData<string> Recordings => [.. Expected.Select(recording => recording.Key)];

    public async ValueTask InitializeAsync() => await pipeline.StartOnceAsync(bare: false);

    public ValueTask DisposeAsync() => default;

    [Theory, MemberData(nameof(Recordings))]
    public async Task A_recording_gives_the_expected_statistics_through_every_route(string name)
    {
        var project = (int)Json(Read($"{name}/steps.json"))["project"]!;
        var webhooks = Lines($"{name}/webhooks.ndjson");
        var routes = new Dictionary<string, string[]>
        {
            ["webhooks"] = webhooks,
            ["twice"] = [.. webhooks, .. webhooks],
            ["polls"] =
            [
                .. Lines($"{name}/polls.ndjson").Select(p => Json(p)["tasks"]?.ToJsonString()).OfType<string>(),
            ],
        };
        // A deleted project has no export.
        if (name != "12-project-deleted")
        {
            routes["export"] = [Read($"{name}/export.json")];
            routes["both"] = [.. webhooks, .. routes["export"]];
        }
        foreach (var (route, bodies) in routes)
            await SendAsync($"{route}-{project}", bodies);
        foreach (var route in routes.Keys)
        {
            var expected = (Expected[name]![route] ?? Expected[name]!).DeepClone().AsObject();
            // A poll doesn't show deleted tasks.
            if (route == "polls")
                expected.Remove("to_do");
            await AssertAsync($"{route}-{project}", project, expected);
        }
    }

    [Theory]
    [InlineData("csv-first", "export.csv", "export-min.json", "export.json", "export.tsv")]
    [InlineData("json-first", "snapshot.json", "export.tsv", "export-min.json")]
    public async Task Any_mix_of_export_formats_counts_once(string source, params string[] files)
    {
        const string Name = "06-three-annotators";
        await SendAsync(source, files.Select(file => Read($"{Name}/{file}")), "&default_project_id=6");
        await AssertAsync(source, 6, Expected[Name]!);
    }

    [Fact]
    public async Task The_import_command_takes_the_project_of_a_CSV_export_from_its_file_name()
    {
        var folder = Directory.CreateTempSubdirectory();
        var path = Path.Combine(folder.FullName, "project-6-at-2026-12-25-21-39-1a2b3c4d.csv");
        File.Copy(Repository.Fixture("label-studio/06-three-annotators/export.csv"), path);
        await pipeline.CommandAsync("import", path, "--set", "source=named");
        folder.Delete(recursive: true);
        await AssertAsync("named", 6, Expected["06-three-annotators"]!);
    }

    [Fact]
    public async Task Tasks_that_are_deleted_a_second_time_are_no_longer_to_do()
    {
        var webhooks = Lines("13-tasks-replaced/webhooks.ndjson");
        var (created, deleted) = (webhooks[0], webhooks[3]);
        var createdAgain = created.Replace("T21:43:18", "T21:50:00", StringComparison.Ordinal);
        await SendAsync("again", [created, deleted, createdAgain]);
        await AssertToDoAsync(3);
        await SendAsync("again", [deleted]);
        await AssertToDoAsync(0);

        Task AssertToDoAsync(int count) =>
            Until.DoneAsync(
                $"{count} tasks are to do",
                () => ToDoAsync("again:13", $"{TimeProvider.System.GetUtcNow():yyyy-MM-dd}"),
                toDo => toDo == count
            );
    }

    [Fact]
    public async Task Drafts_that_are_submitted_together_add_up()
    {
        var tasks = Enumerable
            .Range(1, 3)
            .Select(i =>
                TaskWith(
                    i,
                    Annotation(i, 5, $"16:00:0{i}", 600, $$"""{"draft_created_at":"2026-12-01T1{{i}}:00:00Z"}""")
                )
            );
        await SendAsync("drafts", tasks);
        await AssertAsync("drafts", 1, Json("""{"users":{"5":{"seconds":1800,"active_time_s":[1800,1850]}}}"""));
    }

    [Fact]
    public async Task Each_annotator_of_a_task_gets_their_own_verdict_edit_and_skip()
    {
        static string Review(int id, string isAccepted) =>
            $$"""{"reviews":[{"id":{{id}},"created_by":9,"created_at":"2026-12-01T12:0{{id}}:00Z","accepted":{{isAccepted}}}]}""";
        await SendAsync(
            "verdicts",
            [
                TaskWith(
                    1,
                    Annotation(1, 5, "10:00:00", 60, Review(2, "false")),
                    Annotation(2, 6, "11:00:00", 60, Review(1, "true")),
                    Annotation(3, 7, "11:10:00", 60, """{"updated_at":"2026-12-01T11:30:00Z"}"""),
                    Annotation(4, 8, "11:20:00", 10, """{"was_cancelled":true}""")
                ),
            ]
        );
        const string Values = """
            {"users":{
              "5":{"items":1,"tasks_returned":1,"tasks_accepted":0,"first_pass_rate":1},
              "6":{"items":1,"tasks_returned":0,"tasks_accepted":1,"first_pass_rate":1},
              "7":{"items":1,"tasks_judged":0,"first_pass_rate":0},
              "8":{"items":0,"tasks_skipped":1}}}
            """;
        await AssertAsync("verdicts", 1, Json(Values));
    }

    [Fact]
    public async Task An_import_that_reuses_task_and_annotation_ids_counts_as_a_new_task()
    {
        var first = TaskWith(1, Annotation(1, 5, "10:00:00", 60));
        static string Imported(int seconds, string fields) =>
            TaskWith(1, Annotation(1, 9, "11:00:00", seconds, fields))
                .Replace("T09:00:00", "T11:00:00", StringComparison.Ordinal);
        await SendAsync(
            "reused",
            [
                first,
                Imported(15, """{"updated_by":null}"""),
                Imported(35, """{"updated_by":6,"updated_at":"2026-12-01T12:00:00Z"}"""),
                Imported(45, """{"updated_by":7,"updated_at":"2026-12-01T13:00:00Z"}"""),
            ]
        );
        const string Values = """
            {"users":{
              "5":{"seconds":60,"items":1,"first_pass_rate":1},
              "6":{"seconds":20,"items":1},
              "7":{"seconds":10,"items":0},
              "9":{"seconds":0,"annotations_completed":0}}}
            """;
        await AssertAsync("reused", 1, Json(Values));
    }

    [Fact]
    public async Task An_annotator_may_be_an_email_address_and_the_project_a_parameter()
    {
        var task = TaskWith(1, Annotation(1, 5, "10:00:00", 20, """{"completed_by":"ada@example.org"}"""));
        await SendAsync(
            "email",
            [task.Replace("\"project\":1,", "", StringComparison.Ordinal)],
            "&default_project_id=7"
        );
        await AssertAsync(
            "email",
            7,
            Json("""{"users":{"ada@example.org":{"seconds":20,"annotations_completed":1}}}""")
        );
    }

    static JsonNode Json(string text) => JsonNode.Parse(text)!;

    static string Read(string path) => File.ReadAllText(Repository.Fixture($"label-studio/{path}"));

    static string[] Lines(string path) => Read(path).Split('\n', StringSplitOptions.RemoveEmptyEntries);

    static string TaskWith(int id, params string[] annotations) =>
        $$"""{"id":{{id}},"project":1,"created_at":"2026-12-01T09:00:00Z","data":{},"annotations":[{{string.Join(',', annotations)}}]}""";

    static string Annotation(int id, int user, string time, int seconds, string fields = "{}")
    {
        var annotation = new JsonObject
        {
            ["id"] = id,
            ["completed_by"] = user,
            ["created_at"] = $"2026-12-01T{time}Z",
            ["lead_time"] = seconds,
        };
        foreach (var (name, value) in Json(fields).AsObject())
            annotation[name] = value?.DeepClone();
        return annotation.ToJsonString();
    }

    async Task SendAsync(string source, IEnumerable<string> bodies, string query = "")
    {
        foreach (var body in bodies)
        {
            var (status, report) = await pipeline.PostAsync($"sources/label-studio?source={source}{query}", body);
            Assert.True(status == 200 && report.GetProperty("refused").GetInt32() == 0, report.ToString());
        }
    }

    async Task AssertAsync(string source, int project, JsonNode expected)
    {
        await pipeline.Stores.WaitUntilStoredAsync();
        await Until.DoneAsync(
            $"{source} has the expected statistics",
            () => DifferencesAsync(source, $"{source}:{project}", expected),
            differences => differences.Count == 0
        );
    }

    async Task<List<string>> DifferencesAsync(string source, string projectId, JsonNode expected)
    {
        var differences = new List<string>();
        foreach (var (user, values) in expected["users"]!.AsObject())
        {
            var stats = await pipeline.GetAsync($"events/stats/{source}:{user}?project_id={projectId}");
            foreach (var (name, expectedValue) in values!.AsObject())
            {
                var margin = name == "seconds" ? SecondsTolerance : 0;
                var actual = name == "seconds" ? Number(stats, "total_time") / 1000 : Number(stats, name);
                var (low, high) = expectedValue is JsonArray range
                    ? ((double)range[0]!, (double)range[1]!)
                    : ((double)expectedValue! - margin, (double)expectedValue! + margin);
                if (!(actual >= low && actual <= high))
                    differences.Add($"user {user}: {name} is {actual}, not {expectedValue!.ToJsonString()}");
            }
        }
        if ((int?)expected["to_do"] is { } count && await ToDoAsync(projectId, RecordedOn) is var toDo && toDo != count)
            differences.Add($"to_do is {toDo}, not {count}");
        return differences;
    }

    async Task<double?> ToDoAsync(string projectId, string day)
    {
        var throughput = await pipeline.GetAsync($"stats/projects/{projectId}/throughput?from={day}&to={day}");
        return Number(throughput.GetProperty("series").EnumerateArray().Last().GetProperty("left"), "to_do");
    }

    static double? Number(JsonElement json, string name) => json.GetProperty(name).Deserialize<double?>();
}
