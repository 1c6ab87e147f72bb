using System.Diagnostics;
using System.Globalization;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Pipeline.Features.Tests.Labels;
using Pipeline.Features.Tests.Pay.Statements;
using Pipeline.Helpers.Imports;
using Pipeline.Support;
using static Pipeline.Features.Tests.Imports.Uploads.Team;

namespace Pipeline.Features.Tests.Imports.Uploads;

/// <summary>A key that can only send events may be public, so its responses must not depend on stored data.</summary>
[Slow]
public sealed class ProducerReportTests
{
    const string Labels = "project,worker,task,label\n",
        BensDay = Hours + "ben,pets,2025-11-03,5.25\n",
        DeesShift = Shifts + "dee,pets,2025-11-05 09:00,2025-11-05 11:00,1";

    static readonly string Export = LabelImportCalls.Recording("06", "export.json"),
        FlatExport = LabelImportCalls.Recording("02", "export.csv"),
        CvatExport = CvatBody.Export(",", CvatBody.Event("load:job").With("duration", 5000));

    /// <summary>For each of these requests, the report that a lead gets depends on the tenant's stored data.</summary>
    static readonly (string Path, string Body)[] Probes =
    [
        ("sources/table?", "project,task,gold\npets,1,dog"),
        ("sources/table?", Labels + "pets,ben,1,cat"),
        ("sources/table?", Labels + "pets,erased,1,cat"),
        ("sources?", BensDay),
        ("sources?", Hours + "ben,any,2025-11-03,12"),
        ("sources?", Hours + "ben,pets,2025-11-03,1"),
        ("sources?", WithIds + "r7,cy,pets,2025-11-04,2,1"),
        ("sources?", Shifts + "dee,pets,2025-11-05 09:30,2025-11-05 11:00,1"),
        ("sources?", DeesShift),
        ("sources?", Export),
        ("sources/label-studio?source=flat&default_project_id=2&", FlatExport),
        ("sources?source=grid&", CvatExport),
        ("sources/cvat?", CvatBody.Lines(CvatBody.JobChange("stage", "validation", 9, 30))),
    ];

    [Fact]
    public async Task A_producer_gets_the_same_responses_from_a_tenant_with_data_and_from_an_empty_one()
    {
        var (planted, twin, empty) = (await PlantAsync(), await PlantAsync(), await WithLabelsAsync());
        List<string> leaks = [],
            ineffective = [];
        foreach (var (path, body) in Probes)
        {
            var preview = $"{path}dry_run=true";
            if (await ResponseAsync(empty, preview, body) == await ResponseAsync(planted, preview, body))
                ineffective.Add($"{path} {body}");
            await CompareAsync(preview, body);
        }
        foreach (var (path, body) in Probes)
        {
            await CompareAsync(path, body);
            await twin.OkAsync("POST", path, body);
        }
        foreach (var webhook in LabelImportCalls.Recording("06", "webhooks.ndjson").Split('\n').Take(3))
            await CompareAsync("sources/label-studio?dry_run=true", webhook);
        await CompareAsync("sources?dry_run=true", Export[..^20]);

        var (byLead, byProducer) = (await StoredAsync(twin), await StoredAsync(planted));
        var uncounted = await planted.ListAsync("imports/uncounted?from=2025-11-03&to=2025-11-05");
        Assert.Multiple(
            () => Assert.True(leaks is [], string.Join('\n', leaks)),
            () => Assert.Empty(ineffective),
            () => Assert.Equal(byLead, byProducer),
            // The producer's report doesn't mention these rows, so a lead must see them.
            () =>
                Assert.Equal(
                    ["ben possible_correction", "ben too_long", "cy possible_correction", "dee possible_correction"],
                    uncounted.Select(item => Fields(item, "user_id reason")).Order()
                )
        );

        async Task CompareAsync(string path, string body)
        {
            var expected = await ResponseAsync(empty with { Role = "producer" }, path, body);
            var actual = await ResponseAsync(planted with { Role = "producer" }, path, body);
            if (actual != expected)
                leaks.Add($"Empty: {expected}\nWith data: {actual}");
        }
    }

    [Fact]
    public async Task A_producers_file_is_read_with_the_same_settings_as_a_leads()
    {
        const string Reading = "accepted columns reconciliation";
        var team = await WithLabelsAsync();
        foreach (var file in (string[])[DeesShift, Export, Labels + "pets,ben,1,cat"])
            Assert.Equal(
                Fields(await team.PreviewAsync(file), Reading),
                Fields(await (team with { Role = "producer" }).PreviewAsync(file), Reading)
            );
    }

    [Fact]
    public async Task A_producers_report_still_lists_the_errors_in_its_own_file()
    {
        var team = await CreateAsync();
        var report = await (team with { Role = "producer" }).OkAsync("POST", "sources", BensDay + "bo,pets,never,1");

        Assert.Equal("partial 1 null null", Fields(report, "status refused already_known changes"));
        Assert.Equal("ben 5.25 null", Fields(report["totals"]![0], "user_id hours new"));
        Assert.Equal("not_compared", Warnings(report));
        Assert.Equal((string?)report["import_id"], (string?)Assert.Single(await team.ListAsync("imports"))["id"]);
        Assert.Equal(5.25, await team.HoursAsync());
    }

    [Fact]
    public async Task A_producers_growing_row_counts_and_is_not_listed_as_uncounted()
    {
        var team = await CreateAsync();
        Task SendAsync(string amounts) =>
            (team with { Role = "producer" }).OkAsync("POST", "sources", WithIds + $"7,ben,pets,2025-11-03,{amounts}");
        await SendAsync("2,40");
        await team.ImportAsync(Shifts + "ben,cars,2025-11-03 09:00,2025-11-03 12:00,0");

        await SendAsync("3,60");
        await SendAsync("3,60");

        Assert.Equal(3 + 3, await team.HoursAsync());
        Assert.Empty(await team.ListAsync($"imports/uncounted?{November}"));
    }

    [Theory]
    [Release]
    [InlineData(WithIds + "a1,ben,p,2025-11-03,{0},0\na2,ben,p,2025-11-03,4,0", "4", "6", 10)]
    [InlineData(WithIds + "a1,ben,p,2025-11-03,{0},0", "2.1", "3", 3)]
    [InlineData("id," + Shifts + "a1,ben,p,2025-11-03 {0},2025-11-03 12:00,0", "09:00", "08:00", 4)]
    [InlineData(Hours + "ben,p,2025-11-03,{0}", "9.5", "4", 4)]
    [InlineData(Shifts + "ben,p,2025-11-03 09:00,2025-11-03 {0},0", "13:00", "13:30", 4.5)]
    public async Task A_producers_correction_that_counts_wrongly_is_listed_until_a_lead_replaces_the_imports(
        string table,
        string before,
        string after,
        double hours
    )
    {
        var team = await CreateAsync();
        var producer = team with { Role = "producer" };
        var first = await producer.OkAsync("POST", "sources", table.Replace("{0}", before));
        await team.SetZoneAsync("Asia/Shanghai");

        var second = await producer.OkAsync("POST", "sources", table.Replace("{0}", after));

        Assert.NotEqual(hours, await team.HoursAsync());
        var later = await team.ImportAsync(Hours + "ben,p,2025-11-03,0.5");
        var item = Assert.Single(await team.ListAsync($"imports/uncounted?{November}"));
        Assert.Equal("ben 2025-11-03 possible_correction null", Fields(item, "user_id date reason hours"));
        var entry = Entry(1, ("resolves", (string?)item["id"]));
        (await team.SendAsync("POST", "imports/entries", entry)).AssertProblem(409, "already_corrected");
        await team.ImportAsync(
            table.Replace("{0}", after),
            $"replace={first["import_id"]},{second["import_id"]},{later}"
        );
        Assert.Equal(hours, await team.HoursAsync());
        Assert.Empty(await team.ListAsync($"imports/uncounted?{November}"));
    }

    [Fact]
    public async Task A_correction_is_listed_when_its_interrupted_import_is_sent_again()
    {
        const string Corrected = Hours + "ben,pets,2025-11-03,4";
        var team = await CreateAsync();
        await team.ImportAsync(BensDay);
        // Like an interrupted import, a lead's import stores the row and lists nothing.
        await team.Stores.Database.RowsAsync(
            "UPDATE control.imports SET finished_at = NULL WHERE import_id = $1",
            _ => 0,
            Guid.Parse(await team.ImportAsync(Corrected))
        );

        await (team with { Role = "producer" }).OkAsync("POST", "sources", Corrected);

        var item = Assert.Single(await team.ListAsync($"imports/uncounted?{November}"));
        Assert.Equal("possible_correction", (string?)item["reason"]);
    }

    [Fact]
    public async Task A_producers_separate_file_for_the_same_day_is_not_listed_as_a_correction()
    {
        var team = await CreateAsync();
        foreach (var file in (string[])[BensDay + "cy,pets,2025-11-03,2", Hours + "ben,pets,2025-11-03,1"])
            await (team with { Role = "producer" }).OkAsync("POST", "sources", file);

        Assert.Equal(8.25, await team.HoursAsync());
        Assert.Empty(await team.ListAsync($"imports/uncounted?{November}"));
    }

    [Fact]
    public async Task Known_events_count_against_a_producers_rate_limit()
    {
        const int PerSecond = 10;
        var team = await CreateAsync();
        var file = WithIds + "1,ben,pets,2025-11-03,1,80";
        var events = (int)(await team.OkAsync("POST", "sources", file))["accepted"]!;
        var limited = await team.Stores.StartIngestAsync(
            ("Pipeline__Auth__Mode", "Keys"),
            ("Pipeline__Limits__EventsPerSecond", $"{PerSecond}")
        );

        var started = Stopwatch.GetTimestamp();
        await (team with { Url = limited.Url, Role = "producer" }).OkAsync("POST", "sources", file);
        using var response = await PipelineUnderTest.Http.PostAsJsonAsync(
            new Uri(limited.Url, $"api/v1/events/batch?api_key={TeamHosts.Keys["producer"].Text}"),
            new { events = new[] { PayCalls.Box("bo", "p", PayCalls.At("11-03 09:00"), "car") } }
        );

        var refilled = Stopwatch.GetElapsedTime(started).TotalSeconds * PerSecond;
        Assert.InRange(Header("RateLimit-Remaining"), 0, Header("RateLimit-Limit") - events + refilled);

        double Header(string name) =>
            double.Parse(response.Headers.GetValues(name).Single(), CultureInfo.InvariantCulture);
    }

    static async Task<Team> WithLabelsAsync()
    {
        var team = await LabelImportCalls.TeamWithLabelsAsync("table");
        await team.OkAsync("PUT", "label-sources/label-studio");
        await team.SetZoneAsync("Europe/Berlin");
        return team;
    }

    static async Task<Team> PlantAsync()
    {
        var team = await WithLabelsAsync();
        (string Path, string Body)[] files =
        [
            ("sources", "project,worker,task,label,gold\npets,ben,1,cat,dog"),
            ("sources", BensDay),
            ("sources", WithIds + "r7,cy,pets,2025-11-04,3,1"),
            ("sources?time_zone=UTC", DeesShift),
            ("sources", Export),
            ("sources/label-studio?source=flat&default_project_id=2", FlatExport),
            ("sources/table?source=grid&duration_unit=ms", CvatExport),
            ("sources/cvat", CvatBody.Lines(CvatBody.Save(7, 10))),
        ];
        foreach (var (path, body) in files)
            await team.OkAsync("POST", path, body);
        await team.EraseAsync("erased");
        return team;
    }

    /// <summary>Returns the status and the body, with random ids replaced by a constant.</summary>
    static async Task<string> ResponseAsync(Team team, string path, string body)
    {
        var response = await team.SendAsync("POST", path, body);
        var json = JsonNode.Parse(response.Text)!;
        foreach (var id in (string[])["import_id", "trace_id", "traceId"])
            if (json[id] is not null)
                json[id] = "random";
        return $"{path} {response.Status} {json.ToJsonString()}";
    }

    /// <summary>Omits recent timestamps, because a label from a table gets the time of its import.</summary>
    static Task<List<string>> StoredAsync(Team team) =>
        team.Stores.Database.RowsAsync(
            """
            SELECT concat_ws(' ', event_id, user_id, project_id,
                CASE WHEN occurred_at < received_at - interval '1 hour' THEN occurred_at END,
                convert_from(value, 'UTF8')::jsonb -> 'data')
            FROM pipeline.events WHERE tenant = $1 ORDER BY 1
            """,
            row => row.GetString(0),
            team.Tenant
        );
}
