using System.IO.Compression;
using System.Text;
using Pipeline.Contracts.Events;
using Pipeline.Support;
using Pipeline.Support.Http;

namespace Pipeline.Features.Tests.Statistics.Workloads;

public sealed class PeopleTests
{
    const string Week = "from=2032-03-01&to=2032-03-07&tz=Europe/Berlin";

    /// <summary>Ann works in two projects at once, Ben in one on two days, and =Cy completes nothing.</summary>
    static async Task<IngestUnderTest> HostAsync()
    {
        var host = await StatisticsHost.GetAsync();
        if (
            await host.Database!.ValueAsync<long>("SELECT count(*) FROM rev_1.members WHERE project_id = 'sheet-1'") > 0
        )
            return host;
        await StatisticsHost.StoreAsync(host, "ann", "sheet-1", "2032-03-01T08:00Z", 4, activeSlots: 36);
        await StatisticsHost.StoreAsync(host, "ann", "sheet-2", "2032-03-01T08:00Z", 2, activeSlots: 36);
        await StatisticsHost.StoreAsync(host, "ben", "sheet-1", "2032-03-02T08:00Z", 6, activeSlots: 72);
        await StatisticsHost.StoreAsync(host, "ben", "sheet-1", "2032-03-07T22:45Z", 1, activeSlots: 18);
        await StatisticsHost.StoreAsync(host, "=cy", "sheet-1", "2032-03-03T08:00Z", 1, activeSlots: 9, completed: 0);
        return host;
    }

    [Fact]
    public async Task The_people_report_counts_overlapping_time_once_and_supports_totals_and_sorting()
    {
        var host = await HostAsync();
        var all = (await host.GetAsync($"/api/v1/stats/people?{Week}")).Json;
        Assert.Equal(
            ["ben 900", "ann 360", "=cy 90"],
            all.GetProperty("people")
                .EnumerateArray()
                .Select(p => $"{p.GetProperty("user_id")} {p.GetProperty("active_time_s")}")
        );
        var total = all.GetProperty("total");
        Assert.Equal(
            (3, 1350, 14, 3),
            (
                all.GetProperty("count").GetInt32(),
                total.GetProperty("active_time_s").GetInt32(),
                total.GetProperty("total_annotations").GetInt32(),
                total.GetProperty("active_users").GetInt32()
            )
        );
        async Task<string> SortedAsync(string query) =>
            string.Join(
                ' ',
                (await host.GetAsync($"/api/v1/stats/people?{Week}&{query}"))
                    .Json.GetProperty("people")
                    .EnumerateArray()
                    .Select(p => p.GetProperty("user_id").GetString())
            );
        Assert.Equal("ann ben =cy", await SortedAsync("sort=annotations_per_hour"));
        Assert.Equal("=cy ben ann", await SortedAsync("sort=annotations_per_hour&order=asc"));
        Assert.Equal("=cy ann ben", await SortedAsync("sort=user_id"));
        Assert.Equal("ann", await SortedAsync("limit=1&offset=1"));
        Assert.Equal("ann", await SortedAsync("project_id=sheet-2"));
        (await host.GetAsync("/api/v1/stats/people?sort=speed")).AssertProblem(400, "invalid_parameter");
    }

    [Fact]
    public async Task A_timesheet_uses_local_days_and_can_be_exported_as_CSV_or_XLSX()
    {
        var host = await HostAsync();
        var plain = Csv.Read((await host.GetAsync($"/api/v1/stats/timesheet?{Week}")).Text);
        Assert.Equal(
            ["=cy 2032-03-03 0.025", "ann 2032-03-01 0.1", "ben 2032-03-02 0.2", "ben 2032-03-07 0.05"],
            plain.Skip(1).SkipLast(1).Select(l => $"{l[1]} {l[0]} {l[3]}")
        );
        var german = await host.GetAsync($"/api/v1/stats/timesheet?{Week}&bucket=month&separator=semicolon&bom=true");
        Assert.StartsWith("date;user_id;user_name;active_hours", german.Text, StringComparison.Ordinal);
        Assert.Contains("2032-03-01;'=cy;;0,025;", german.Text, StringComparison.Ordinal);
        Assert.Contains("2032-03-01;ben;;0,25;", german.Text, StringComparison.Ordinal);
        var xlsx = await host.Http.GetByteArrayAsync(
            new Uri($"/api/v1/stats/timesheet?{Week}&format=xlsx", UriKind.Relative),
            TestContext.Current.CancellationToken
        );
        using var file = new ZipArchive(new MemoryStream(xlsx));
        using var sheet = new StreamReader(file.GetEntry("xl/worksheets/sheet1.xml")!.Open(), Encoding.UTF8);
        var text = await sheet.ReadToEndAsync(TestContext.Current.CancellationToken);
        Assert.Contains("=cy", text, StringComparison.Ordinal);
        Assert.DoesNotContain("<f>", text, StringComparison.Ordinal);
        // Without users, the table has only a header and the connection stays intact.
        Assert.Single(
            Csv.Read((await host.GetAsync($"/api/v1/stats/timesheet?{Week}&project_id=typo")).Text.TrimEnd())
        );
        (await host.GetAsync("/api/v1/stats/timesheet?bucket=year")).AssertProblem(400, "invalid_parameter");
    }

    [Theory]
    [InlineData("bucket=month&tz=Europe/Berlin", "2032-03-01 0.25")]
    [InlineData("bucket=month&tz=America/Los_Angeles", "2032-03-01 0.25")]
    [InlineData("bucket=week&tz=Europe/Berlin", "2032-03-01 0.25")]
    [InlineData("tz=Europe/Berlin", "2032-03-07 0.05")]
    public async Task A_default_timesheet_has_all_hours_of_its_first_bucket(string query, string expected)
    {
        // The 31 days up to this date start on March 5, between Ben's two days of work.
        var rows = await TimesheetAsync(await HostAsync(), $"to=2032-04-04&{query}", "ben", "date", "active_hours");
        Assert.Equal([expected], rows);
    }

    [Fact]
    public async Task A_timesheet_appends_reviews_and_projects_to_its_columns()
    {
        var host = await HostAsync();
        Assert.StartsWith(
            "date,user_id,user_name,active_hours,tasks_submitted,tasks_skipped,tasks_accepted,tasks_fixed,tasks_returned,"
                + "annotations_completed,tasks_reviewed,reviews_accepted,reviews_fixed,reviews_returned,review_hours,"
                + "project_id,project_name,payable_hours\r\n",
            (await host.GetAsync($"/api/v1/stats/timesheet?{Week}")).Text,
            StringComparison.Ordinal
        );
        await host.Database!.RowsAsync(
            "INSERT INTO control.names (tenant, kind, id, name) VALUES ('default', 'project', 'sheet-2', 'Harbor')",
            _ => 0
        );
        Assert.Equal(
            ["sheet-1, sheet-2 sheet-1, Harbor"],
            await TimesheetAsync(host, Week, "ann", "project_id", "project_name")
        );
        Assert.Equal(
            ["sheet-2 Harbor"],
            await TimesheetAsync(host, $"{Week}&project_id=sheet-2", "ann", "project_id", "project_name")
        );
    }

    [Fact]
    public async Task Reviewing_time_counts_on_the_local_day_on_which_it_was_spent()
    {
        var host = await HostAsync();
        // Rita reviews Sam's task for 6 and for 12 minutes of one UTC day, before and after midnight in Berlin.
        await StatisticsHost.StoreAsync(host, "rita", "reviewed", "2033-03-01T22:00Z", 1, activeSlots: 36);
        await StatisticsHost.StoreAsync(host, "rita", "reviewed", "2033-03-01T23:15Z", 1, activeSlots: 72);
        await host.Database!.RowsAsync(
            $$"""
            WITH step AS (
                INSERT INTO rev_1.task_steps (tenant, project_id, task_id, occurred_at, event_id, action, user_id, tool)
                VALUES ('default', 'reviewed', 't', '2033-03-01T09:00Z', gen_random_uuid(), {{(int)
                TaskAction.Submit}}, 'sam', '')
            ), marks AS (
                INSERT INTO rev_1.task_marks (tenant, project_id, task_id, user_id, bucket, begun, changed) VALUES
                    ('default', 'reviewed', 't', 'rita', '2033-03-01T22:00Z', '{0}', '{}'),
                    ('default', 'reviewed', 't', 'rita', '2033-03-01T23:15Z', '{0}', '{}')
            ), state AS (
                INSERT INTO rev_1.task_states (tenant, project_id, task_id, state, since, annotated_s, reviewed_s)
                VALUES ('default', 'reviewed', 't', 4, '2033-03-01T23:27Z', 0, 1080)
            ), outcome AS (
                INSERT INTO rev_1.task_outcomes (tenant, project_id, task_id, n, at, user_id, tool, outcome, judged_at, judged_by)
                VALUES ('default', 'reviewed', 't', 0, '2033-03-01T09:00Z', 'sam', '', 1, '2033-03-01T23:27Z', 'rita')
            )
            INSERT INTO rev_1.task_times (tenant, project_id, task_id, user_id, day, annotated_s, reviewed_s, reviewed_buckets)
            VALUES ('default', 'reviewed', 't', 'rita', '2033-03-01T00:00Z', 0, 1080, '\x58245d48')
            """,
            _ => 0
        );
        Task<string[]> RowsAsync(string query) =>
            TimesheetAsync(host, query, "rita", "date", "review_hours", "tasks_reviewed", "reviews_accepted");
        const string days = "from=2033-03-01&to=2033-03-02";
        // Ingest checks once a second whether any tasks exist.
        await Until.DoneAsync("the review counts", () => RowsAsync(days), rows => rows is ["2033-03-01 0.3 1 1"]);
        Assert.Equal(["2033-03-01 0.1 0 0", "2033-03-02 0.2 1 1"], await RowsAsync($"{days}&tz=Europe/Berlin"));
        Assert.Equal(["2033-03-02 0.2 1 1"], await RowsAsync("from=2033-03-02&to=2033-03-02&tz=Europe/Berlin"));
        Assert.Equal(["2033-03-01 0.1 0 0"], await RowsAsync("from=2033-03-01&to=2033-03-01&tz=Europe/Berlin"));
    }

    [Theory]
    [InlineData("escape_formulas=true", "2032-03-03,'=cy,")]
    [InlineData("bom=true&escape_formulas=false", "2032-03-03,=cy,")]
    public async Task Formulas_are_escaped_independently_of_the_byte_order_mark(string query, string row) =>
        Assert.Contains(
            row,
            (await (await HostAsync()).GetAsync($"/api/v1/stats/timesheet?{Week}&{query}")).Text,
            StringComparison.Ordinal
        );

    static async Task<string[]> TimesheetAsync(
        IngestUnderTest host,
        string query,
        string user,
        params string[] columns
    ) =>
        [
            .. (await host.GetAsync($"/api/v1/stats/timesheet?format=json&{query}"))
                .Json.EnumerateArray()
                .Where(row => row.GetProperty("user_id").GetString() == user)
                .Select(row => string.Join(' ', columns.Select(c => row.GetProperty(c)))),
        ];

    [Theory]
    [InlineData("from=2026-12-07&to=2026-12-07&tz=Europe/Berlin", "2026-12-06T23:00:00Z", "2026-12-07T23:00:00Z")]
    [InlineData("from=2026-12-07&to=2026-12-08T06:00:00Z", "2026-12-07T00:00:00Z", "2026-12-08T06:00:00Z")]
    public async Task A_window_may_use_dates_and_the_response_repeats_it(string query, string from, string to)
    {
        var host = await HostAsync();
        foreach (var path in (string[])["events/stats/u", "stats/projects/p", "stats/people", "stats/projects/p/users"])
        {
            var window = (await host.GetAsync($"/api/v1/{path}?{query}")).Json.GetProperty("window");
            Assert.Equal((from, to), (window.GetProperty("from").GetString(), window.GetProperty("to").GetString()));
        }
    }

    [Fact]
    public async Task A_series_can_end_now_and_have_monthly_buckets()
    {
        var host = await HostAsync();
        var year = DateTime.UtcNow.Year - 1;
        foreach (var end in (string[])["", "&to=now"])
        {
            var requested = DateTime.UtcNow;
            var series = (await host.GetAsync($"/api/v1/stats/projects/p?from={year}-01-01&bucket=month{end}"))
                .Json.GetProperty("series")
                .EnumerateArray()
                .ToList();
            Assert.InRange(series.Count, 13, 24);
            Assert.Equal($"{year}-02-01T00:00:00Z", series[1].GetProperty("start").GetString());
            Assert.InRange(series[^1].GetProperty("end").GetDateTime(), requested, DateTime.UtcNow.AddMinutes(15));
        }
    }
}
