using System.Diagnostics;
using System.Globalization;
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
            // A lead's file stores nothing if it conflicts, and the producer's conflicting rows must not count either.
            Assert.Contains((await twin.SendAsync("POST", path, body)).Status, (int[])[200, 409]);
            await twin.Stores.WaitUntilStoredAsync();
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

    [Theory]
    [InlineData(WithIds + "a1,ben,p,2025-11-03,{0},0\na2,ben,p,2025-11-03,4,0", "4", "6", 8, 10, 1)]
    [InlineData("id," + Shifts + "a1,ben,p,2025-11-03 {0},2025-11-03 12:00,0", "09:00", "08:00", 3, 4, 1)]
    [InlineData(Hours + "ben,p,2025-11-03,{0}", "9.5", "4", 9.5, 4, 1)]
    [InlineData(Hours + "ben,p,2025-11-03,1\nben,p,2025-11-04,2\nben,p,2025-11-{0},3", "05", "06", 6, 6, 2)]
    [InlineData(Hours + "ben,p,2025-11-03,1\n{0}", "ben,p,2025-11-04,2", "", 3, 1, 1)]
    public async Task A_producers_correction_adds_no_pay_and_is_listed_until_a_lead_replaces_the_imports(
        string table,
        string before,
        string after,
        double hoursBefore,
        double hours,
        int items
    )
    {
        var team = await CreateAsync();
        var (producer, corrected) = (team with { Role = "producer" }, table.Replace("{0}", after));
        List<string> ids = [await producer.ImportAsync(table.Replace("{0}", before))];
        (await producer.SendAsync("POST", "sources?keep_both=true", corrected)).AssertProblem(403, "scope_missing");

        ids.AddRange(await producer.ImportAsync(corrected), await producer.ImportAsync(corrected));

        Assert.Equal("0", Fields(await team.OkAsync("POST", $"imports/{ids[^1]}/uncounted/count"), "counted"));
        Assert.Equal((hoursBefore, false), await team.PayAsync());
        var listed = await team.ListAsync($"imports/uncounted?{November}");
        Assert.Equal(
            Enumerable.Repeat("ben possible_correction", items),
            listed.Select(i => Fields(i, "user_id reason"))
        );
        var entry = Entry(1, ("resolves", (string?)listed[0]["id"]));
        (await team.SendAsync("POST", "imports/entries", entry)).AssertProblem(409, "already_corrected");
        await team.ConflictAsync(corrected);
        await team.ImportAsync(corrected, $"replace={string.Join(',', ids)}");
        Assert.Equal((hours, true), await team.PayAsync());
    }

    [Theory]
    [InlineData("", "ben,p,2025-11-03,8,", "ben,p,2025-11-03,5,\nben,p,2025-11-03,3,")]
    [InlineData("", "ben,p,2025-11-03,8,", "ben,p,2025-11-03,8,Sick leave")]
    [InlineData("id,", "7,ben,p,2025-11-03,8,", "7,ben,p,2025-11-03,5,\n7,ben,p,2025-11-03,6,")]
    public async Task A_producers_conflict_adds_no_pay_and_stays_dismissed(string id, string before, string after)
    {
        var team = await CreateAsync();
        var (producer, header) = (team with { Role = "producer" }, $"{id}user,project,date,hours,note\n");
        await producer.ImportAsync(header + before);

        var second = await producer.ImportAsync(header + after);
        Assert.Equal((8, false), await team.PayAsync());
        await team.OkAsync("DELETE", $"imports/{second}/uncounted");
        await producer.ImportAsync($"{header}{after}\n{id.Replace("id", "9")}ben,p,2025-11-04,1,");

        Assert.Equal((9, true), await team.PayAsync());
    }

    [Fact]
    public async Task A_lead_counts_a_producers_row_whose_id_is_taken_and_it_then_counts_once()
    {
        const string Other = WithIds + "1,cy,pets,2025-11-20,2,0\n2,cy,pets,2025-11-21,1,0";
        var team = await CreateAsync();
        var producer = team with { Role = "producer" };
        await team.ImportAsync(WithIds + "1,ben,pets,2025-11-03,5,0");
        await producer.ImportAsync(Other);
        Assert.Equal((6, false), await team.PayAsync());

        await team.OkAsync("POST", $"imports/uncounted/{(await team.ListAsync("imports/uncounted"))[0]["id"]}/count");
        await producer.ImportAsync(Other);

        Assert.Equal((8, true), await team.PayAsync());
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
