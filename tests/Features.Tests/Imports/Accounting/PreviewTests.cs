using System.Text;
using System.Text.Json;
using Pipeline.Features.Imports;
using Pipeline.Features.Imports.Accounting;
using Pipeline.Features.Imports.Files;
using Pipeline.Features.Tests.Connectors;
using Pipeline.Helpers.Imports;
using Pipeline.Hosting.Http;
using Pipeline.Support;
using Pipeline.Support.Http;

namespace Pipeline.Features.Tests.Imports.Accounting;

/// <summary>The totals in a file's preview match the timesheet after the import.</summary>
[Slow]
public sealed class PreviewTests : IAsyncLifetime
{
    const string Year = "from=2026-01-01&to=2026-12-31";

    ConnectedPipeline _pipeline = null!;

    public async ValueTask InitializeAsync() => _pipeline = await ConnectedPipeline.GetAsync();

    public ValueTask DisposeAsync() => default;

    [Fact]
    public async Task The_preview_of_a_table_equals_the_timesheet()
    {
        var sheet = new RandomTimesheet(CurrentTest.NewRandom(), "preview", 120);
        var result = await CheckAsync(sheet.Text, RandomTimesheet.Query, "preview-");
        Assert.Equal(sheet.PaidMinutes / 60.0, result.Counted.Hours, 1e-6);
    }

    [Fact]
    public Task The_preview_of_rows_with_and_without_a_duration_equals_the_timesheet() =>
        CheckAsync(
            """
            Name,Project,Finished at,Minutes,Boxes
            mixed-ada,mixed-a,2026-11-02 10:00:04,60,5
            mixed-ada,mixed-a,2026-11-02 09:30:00,,1
            mixed-ada,mixed-b,2026-11-02 09:59:35,,1
            mixed-ada,mixed-a,2026-11-02 10:01:00,,1
            mixed-ada,mixed-a,2026-11-02 10:02:49,,1
            mixed-ada,mixed-a,2026-11-02 10:04:30,,1
            mixed-ada,mixed-b,2026-11-02,200,3
            mixed-bob,mixed-b,2026-11-03,,7
            mixed-bob,mixed-b,2026-11-05 12:00:00,2000,1
            """,
            "time_zone=UTC",
            "mixed-"
        );

    [Fact]
    public Task The_preview_of_rounded_hours_equals_the_timesheet() =>
        CheckAsync(
            """
            Name,Project,Date,Start,End,Hours,Boxes
            rounded-ada,rounded,2026-11-02,09:00,09:20,0.33,7
            rounded-ada,rounded,2026-11-02,09:20,10:00,0.67,0
            rounded-ada,rounded,2026-11-02,09:50,10:10,0.5,40
            """,
            "time_zone=UTC",
            "rounded-"
        );

    [Fact]
    public async Task A_log_of_start_times_is_paid_by_active_time()
    {
        var rows = Enumerable.Range(0, 31).Select(i => $"\nlog-ada,log,t{i},2026-11-02 09:{i:00}:00");
        var result = await CheckAsync(
            $"user,project,task,started_at{string.Concat(rows)}",
            "default_status=submit&time_zone=UTC",
            "log-"
        );
        Assert.Equal(1810 / 3600.0, result.Counted.Hours, 1e-6);
        Assert.DoesNotContain(result.LeftOut, e => e.NeedsAttention);
    }

    [Fact]
    public async Task Two_rows_with_the_same_id_and_only_a_date_share_their_time()
    {
        const string Row = "\n7,twice-ada,twice,2026-11-02,2";
        var result = await CheckAsync($"Id,Name,Project,Date,Hours,Boxes{Row},10{Row},20", "id=Id", "twice-");
        Assert.Equal(2, result.Counted.Hours);
    }

    [Fact]
    public async Task Work_that_ends_at_midnight_stays_in_its_month()
    {
        var result = await CheckAsync(
            """
            Name,Project,Task,Date,Start,End,Hours,Boxes
            late-ada,late,t1,2026-11-30,,,16,97
            late-bob,late,t2,2026-11-30,16:00,00:00,,3
            late-cy,late,t3,2026-11-30,,,4.1,7
            late-cy,late,t4,2026-11-30,,,11.9,7
            late-cy,late,t5,2026-11-30,,,0,5
            late-di,late,t6,2026-11-30,23:45,00:00,0.5,1
            """,
            "time_zone=Asia/Shanghai&default_status=submit",
            "late-"
        );
        Assert.Empty(result.LeftOut);
        const string November = "from=2026-11-01&to=2026-11-30&tz=Asia/Shanghai&project_id=late";
        var total = (await _pipeline.GetAsync($"stats/timesheet/summary?{November}")).GetProperty("total");
        double Sum(string name) => total.GetProperty(name).GetDouble();
        Assert.Equal((40.5, 120, 6), (Sum("payable_hours"), Sum("annotations_completed"), Sum("tasks_submitted")));
    }

    [Theory]
    [InlineData("01-stream")]
    [InlineData("02-boxes-and-edits")]
    [InlineData("03-skip")]
    [InlineData("05-two-tabs")]
    [InlineData("09-export-imported-again")]
    public Task The_preview_of_a_Label_Studio_export_equals_the_timesheet(string name) =>
        CheckAsync(Fixture($"label-studio/{name}/export.json"), $"source=p{name}", $"p{name}:");

    [Fact]
    public async Task The_preview_of_CVAT_events_equals_the_timesheet()
    {
        var random = CurrentTest.NewRandom();
        var gestures = Enumerable
            .Range(0, 200)
            .Select(_ =>
                CvatBody.Event("draw:object", after: random.Next(15_000)).With("duration", random.Next(20_000))
            );
        var file = CvatBody.Export(
            ",",
            [.. gestures, CvatBody.Objects("create:shapes", "rectangle", 1, 2, 3), CvatBody.Event("debug:info")]
        );
        var result = await CheckAsync(file, "source=pcvat", "pcvat:");
        Assert.Equal((202, 3), (result.InFile.Rows, result.Counted.Objects));
    }

    [Fact]
    public async Task A_preview_applies_the_validation_and_the_limit_of_the_installation()
    {
        await using var own = _pipeline = await ConnectedPipeline.StartAsync();
        await own.Stores.Database.ValueAsync<int>("UPDATE control.counting SET duration_max_ms = 2400000 RETURNING 1");
        var file = Fixture("imports/04-long-lead-times.json").Replace("2026-11-16T09", "2126-11-16T09");
        var result = await CheckAsync(file, "", "label-studio:");
        Assert.Equal(
            [(1, 0.166667), (0, 0.75)],
            result.LeftOut.Where(e => e.NeedsAttention).Select(e => (e.Rows, e.Hours))
        );
        Assert.Contains("40 minutes", result.LeftOut[1].Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Enterprise_fixes_count_even_if_their_reviews_were_imported_as_plain_acceptances()
    {
        var file = Fixture("imports/05-fix-and-accept.json");
        await ImportAsync(Encoding.UTF8.GetBytes(file.Replace("fixed_annotation", "other")), "source=fixes");
        Assert.Equal(2, (await ImportAsync(Encoding.UTF8.GetBytes(file), "source=fixes")).Accepted);
        var annotator = await Until.DoneAsync(
            "both fixes are counted",
            () => _pipeline.GetAsync("events/stats/fixes:51"),
            stats => stats.GetProperty("tasks_fixed").GetInt32() == 2
        );
        Assert.Equal(0, annotator.GetProperty("tasks_accepted").GetInt32());
        var reviewer = await _pipeline.GetAsync("events/stats/fixes:52");
        Assert.Equal(
            (2, 1),
            (reviewer.GetProperty("reviews_fixed").GetInt32(), reviewer.GetProperty("tasks_submitted").GetInt32())
        );
    }

    [Fact]
    public async Task Every_importer_rejects_an_unknown_or_wrong_encoding()
    {
        foreach (var path in ImporterCatalog.All.Select(i => $"sources/{i.Name}").Append("sources"))
        {
            (await PostAsync($"{path}?dry_run&encoding=klingon", [65, 0xFF])).AssertProblem(400, "invalid_parameter");
            (await PostAsync($"{path}?dry_run&encoding=utf8", [65, 0xFF])).AssertProblem(400, "invalid_encoding");
        }
    }

    static string Fixture(string path) => File.ReadAllText(Repository.Fixture(path));

    /// <param name="prefix">The prefix of all user ids in the file.</param>
    async Task<Reconciliation> CheckAsync(string file, string query, string prefix)
    {
        var bytes = Encoding.UTF8.GetBytes(file);
        var preview = (await ImportAsync(bytes, $"{query}&dry_run=true")).Reconciliation;
        Assert.Equivalent(preview, (await ImportAsync(bytes, query)).Reconciliation, strict: true);
        var people = (await _pipeline.GetAsync($"stats/timesheet/summary?{Year}"))
            .GetProperty("people")
            .EnumerateArray()
            .Where(p => p.GetProperty("user_id").GetString()!.StartsWith(prefix, StringComparison.Ordinal))
            .ToList();
        Assert.Equal(preview.Counted.Hours, people.Sum(p => p.GetProperty("payable_hours").GetDouble()), 2e-4);
        Assert.Equal(preview.Counted.Objects, people.Sum(p => p.GetProperty("annotations_completed").GetInt64()));
        Assert.Equal(preview.People, people.Count);

        var again = (await ImportAsync(bytes, query)).Reconciliation;
        Assert.Equal((preview.InFile, new WorkAmount(0, 0, 0)), (again.InFile, again.Counted));
        return preview;
    }

    async Task<ImportReport> ImportAsync(byte[] file, string query)
    {
        var response = await PostAsync($"sources?{query}", file);
        Assert.True(response.Status == 200, response.Text);
        var report = response.Json.Deserialize<ImportReport>(ApiJson.Options)!;
        ReconciliationCheck.Balanced(report.Reconciliation);
        if (report is { Accepted: > 0, Status: not "dry_run" })
            await _pipeline.Stores.WaitUntilStoredAsync();
        return report;
    }

    async Task<TestResponse> PostAsync(string path, byte[] body)
    {
        using var content = new ByteArrayContent(body);
        using var response = await PipelineUnderTest.Http.PostAsync(
            new Uri(_pipeline.Ingest.Url, $"api/v1/{path}"),
            content
        );
        return await TestResponse.ReadAsync(response);
    }
}
