using System.Globalization;
using System.Text;
using System.Text.Json;
using Pipeline.Hosting.Http;
using Pipeline.Metrics;
using Pipeline.Support;
using Pipeline.Support.Http;

namespace Pipeline.Features.Tests.Statistics.Exports;

public sealed class ExportTests
{
    const int Members = 2500,
        Hours = 24;

    /// <summary>40 MB, which is less than the size of the large export below.</summary>
    const string HeapBytesMax = "0x2800000";

    [Fact]
    public async Task CSV_and_JSON_exports_contain_the_same_rows_and_every_metric()
    {
        var host = await StatisticsHost.GetAsync();
        const string project = "ex,\"port\"";
        await StatisticsHost.StoreAsync(host, "=é\"", project, "2024-03-30T22:45Z", 6, activeSlots: 36);
        await StatisticsHost.StoreAsync(host, "=é\"", project, "2024-03-31T21:45Z", 5, completed: 4);
        await StatisticsHost.StoreAsync(host, "not in the window", project, "2023-01-01T00:00Z", 5);
        // In Berlin, March 31 has 23 hours. April 1 has no events, so it's omitted.
        var query =
            $"project_id={Uri.EscapeDataString(project)}&from=2024-03-29T23:00:00Z&to=2024-04-01T22:00:00Z&bucket=day&tz=Europe/Berlin";
        var csv = await host.GetAsync($"/api/v1/stats/export?{query}");
        Assert.Equal((200, "text/csv"), (csv.Status, csv.Type));
        Assert.Contains("attachment", csv.Header("Content-Disposition"), StringComparison.Ordinal);
        var lines = Csv.Read(csv.Text);
        Assert.Equal(
            [
                "user_id",
                "project_id",
                "start",
                "end",
                .. MetricCatalog.All.Select(m => m.Name),
                "user_name",
                "project_name",
                "date",
            ],
            lines[0]
        );
        Assert.Equal(["=é\"", project, "2024-03-29T23:00:00Z", "2024-03-30T23:00:00Z"], lines[1][..4]);
        Assert.Equal(["=é\"", project, "2024-03-30T23:00:00Z", "2024-03-31T22:00:00Z"], lines[2][..4]);
        Assert.Equal(("2024-03-30", "2024-03-31"), (Field(lines, 1, "date"), Field(lines, 2, "date")));
        Assert.Equal([""], lines[^1]);
        Assert.Equal(4, lines.Count);
        Assert.EndsWith("\r\n", csv.Text, StringComparison.Ordinal);
        var json = await host.GetAsync($"/api/v1/stats/export?{query}&format=json");
        Assert.Equal((200, "application/json"), (json.Status, json.Type));
        var rows = json.Json.EnumerateArray().ToList();
        Assert.Equal(2, rows.Count);
        foreach (var (row, line) in rows.Zip(lines.Skip(1)))
        foreach (var (name, field) in lines[0].Zip(line))
            Assert.Equal((name, field), (name, Text(row.GetProperty(name))));
        Assert.Equal(
            ("6", "360", "60"),
            (
                Field(lines, 1, "annotations_completed"),
                Field(lines, 1, "active_time_s"),
                Field(lines, 1, "annotations_per_hour")
            )
        );
    }

    [Fact]
    public async Task An_export_has_all_members_unless_it_is_filtered()
    {
        var host = await StatisticsHost.GetAsync();
        foreach (
            var (user, project) in ((string, string)[])
                [("x1", "y1"), ("x1", "y2"), ("x2", "y1"), ("x1'; DROP TABLE rev_1.members;--", "y1")]
        )
            await StatisticsHost.StoreAsync(host, user, project, "2031-01-01T00:00Z", 1);
        const string window = "from=2031-01-01T00:00:00Z&to=2031-01-02T00:00:00Z";
        Assert.Equal("y1 x1, y1 x1'; DROP TABLE rev_1.members;--, y1 x2, y2 x1", await RowsAsync(host, window));
        Assert.Equal(
            "y1 x1, y1 x1'; DROP TABLE rev_1.members;--, y1 x2",
            await RowsAsync(host, window + "&project_id=y1")
        );
        Assert.Equal("y1 x1, y2 x1", await RowsAsync(host, window + "&user_id=x1"));
        Assert.Equal("y2 x1", await RowsAsync(host, window + "&user_id=x1&project_id=y2"));
        Assert.Equal(
            "y1 x1'; DROP TABLE rev_1.members;--",
            await RowsAsync(host, window + "&user_id=" + Uri.EscapeDataString("x1'; DROP TABLE rev_1.members;--"))
        );
        Assert.Equal("", await RowsAsync(host, window + "&user_id=nobody"));
        Assert.Equal("", await RowsAsync(host, window + "&user_id=x2&project_id=y2"));
        Assert.Equal("", await RowsAsync(host, window + "&tool=other"));
        Assert.Equal("[]", (await host.GetAsync("/api/v1/stats/export?user_id=never-seen&format=json")).Text);
    }

    [Theory]
    [InlineData("=1+1", "'=1+1")]
    [InlineData("+49 30", "'+49 30")]
    [InlineData("-7", "'-7")]
    [InlineData("@SUM(A1)", "'@SUM(A1)")]
    [InlineData("a=b", "a=b")]
    [InlineData("a;b", "a;b")]
    public void An_id_stays_text_in_a_spreadsheet(string id, string cell) => Assert.Equal(cell, Formulas.Escape(id));

    [Fact]
    public async Task Columns_can_be_selected_and_a_browser_gets_a_CSV_that_is_formatted_for_spreadsheets()
    {
        var host = await StatisticsHost.GetAsync();
        await StatisticsHost.StoreAsync(
            host,
            "@José García",
            "columns",
            "2024-03-30T22:45Z",
            7,
            activeSlots: 37,
            completed: 3
        );
        await host.Database!.RowsAsync(
            "UPDATE rev_1.activity SET succeeded = 2, duration_us = 10000000 WHERE user_id = '@José García'",
            _ => 0
        );
        const string exportPath =
            "/api/v1/stats/export?project_id=columns&columns=success_rate,user_id,avg_annotation_time,annotations_per_hour,%20net_annotations,fps_p5";
        const string header =
            "success_rate,user_id,avg_annotation_time,annotations_per_hour,net_annotations,fps_p5\r\n";
        const string table = $"\uFEFF{header}0.2857,'@José García,1428.6,29.19,0,\r\n";
        var exact = string.Create(
            CultureInfo.InvariantCulture,
            $"{header}{2 / 7.0},@José García,{10_000 / 7.0},{3 * 3600 / 370.0},0,\r\n"
        );
        Assert.Equal(exact, await BytesAsync(exportPath, "*/*"));
        Assert.Equal(
            table,
            await BytesAsync(exportPath, "text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8")
        );
        Assert.Equal(table, await BytesAsync(exportPath + "&bom=true", "*/*"));
        Assert.Equal(exact, await BytesAsync(exportPath + "&bom=false", "text/html"));
        Assert.Equal(
            $$"""[{"success_rate":{{2 / 7.0}},"user_id":"@Jos\u00E9 Garc\u00EDa"}]""",
            await BytesAsync(
                "/api/v1/stats/export?project_id=columns&columns=success_rate,user_id&format=json",
                "text/html"
            )
        );

        async Task<string> BytesAsync(string path, string accept)
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, path) { Headers = { { "Accept", accept } } };
            using var response = await host.Http.SendAsync(request);
            return new UTF8Encoding(encoderShouldEmitUTF8Identifier: false).GetString(
                await response.Content.ReadAsByteArrayAsync()
            );
        }
    }

    [Theory]
    [InlineData("columns=user", "columns", "invalid_parameter")]
    [InlineData("columns=", "columns", "invalid_parameter")]
    [InlineData("columns=events,events", "columns", "invalid_parameter")]
    [InlineData("bom=1", "bom", "invalid_parameter")]
    [InlineData("format=xml", "format", "invalid_parameter")]
    [InlineData("bucket=day", "bucket", "invalid_parameter")]
    [InlineData("tz=../etc/passwd", "tz", "invalid_parameter")]
    [InlineData("from=2024-01-01T00:01:00Z", "from", "unaligned_time")]
    [InlineData("bucket=hour&from=2000-01-01T00:00:00Z&to=2024-01-01T00:00:00Z", "bucket", "too_many_buckets")]
    public async Task An_invalid_parameter_is_rejected_and_named_in_the_error(
        string query,
        string parameter,
        string code
    )
    {
        var response = await (await StatisticsHost.GetAsync()).GetAsync($"/api/v1/stats/export?{query}");
        response.AssertProblem(400, code);
        Assert.Equal(parameter, response.Json.GetProperty("parameter").GetString());
    }

    [Fact]
    [Release]
    public async Task An_export_can_be_larger_than_the_heap_and_a_database_failure_aborts_the_connection()
    {
        await using var host = await StatisticsHost.StartAsync(
            new() { ["DOTNET_GCHeapHardLimit"] = HeapBytesMax, ["DOTNET_gcServer"] = "0" }
        );
        await StoreManyAsync(host);
        const string path =
            "/api/v1/stats/export?format=json&bucket=hour&from=2024-01-01T00:00:00Z&to=2024-01-02T00:00:00Z";
        Assert.Equal((true, Members * Hours), await DrainAsync(host, path));

        using var response = await host.Http.GetAsync(path, HttpCompletionOption.ResponseHeadersRead);
        await using var stream = await response.Content.ReadAsStreamAsync();
        await stream.ReadExactlyAsync(new byte[1]);
        // The first bytes have arrived. Ingest doesn't query the remaining pages until the client continues reading.
        await host.Database!.RowsAsync("ALTER VIEW pipeline.members RENAME TO members_gone", _ => 0);
        await Assert.ThrowsAnyAsync<IOException>(() => stream.CopyToAsync(Stream.Null));
        await host.Process.WaitForLogAsync("An export failed", TimeSpan.FromSeconds(10));
        // A failure before the first byte is a normal error response. A missing view is a bug, not an outage.
        (await host.GetAsync(path)).AssertProblem(500, "internal_error");
    }

    /// <summary>Reads the response without keeping it.</summary>
    /// <returns>Whether it exceeded the heap limit, and its number of rows.</returns>
    static async Task<(bool IsLarger, int Rows)> DrainAsync(IngestUnderTest host, string path)
    {
        using var response = await host.Http.GetAsync(path, HttpCompletionOption.ResponseHeadersRead);
        await using var stream = await response.Content.ReadAsStreamAsync();
        var buffer = new byte[1 << 16];
        var (bytes, rows) = (0L, 0);
        for (int read; (read = await stream.ReadAsync(buffer)) > 0; bytes += read)
            rows += buffer.AsSpan(0, read).Count((byte)'{');
        CurrentTest.Log($"Exported {bytes} bytes and {rows} rows with a heap limit of {HeapBytesMax}.");
        return (bytes > Convert.ToInt64(HeapBytesMax, 16), rows);
    }

    static async Task StoreManyAsync(IngestUnderTest host)
    {
        await host.Database!.RowsAsync(
            "INSERT INTO rev_1.members (tenant, project_id, user_id) SELECT 'default', 'large', 'member-' || m FROM generate_series(1, $1) m",
            _ => 0,
            Members
        );
        await host.Database.RowsAsync(
            """
            INSERT INTO rev_1.activity (log_id, tenant, user_id, project_id, bucket, event_type, tool, annotation_type, events, succeeded, durations, duration_us, duration_outliers, completed, first_at, last_at)
            SELECT 1, 'default', 'member-' || m, 'large', '2024-01-01T00:00Z'::timestamptz + h * '1 hour'::interval, 1, '', 'box', 7, 6, 5, 123456789, 0, 3, '2024-01-01T00:00Z', '2024-01-01T00:00Z'
            FROM generate_series(1, $1) m, generate_series(0, $2 - 1) h
            """,
            _ => 0,
            Members,
            Hours
        );
        await host.Database.RowsAsync("ANALYZE rev_1.members, rev_1.activity", _ => 0);
    }

    static async Task<string> RowsAsync(IngestUnderTest host, string query)
    {
        var response = await host.GetAsync($"/api/v1/stats/export?{query}");
        Assert.Equal((200, response.Text), (response.Status, response.Text));
        return string.Join(", ", Csv.Read(response.Text).Skip(1).Where(l => l.Count > 1).Select(l => $"{l[1]} {l[0]}"));
    }

    static string Field(List<List<string>> lines, int line, string name) => lines[line][lines[0].IndexOf(name)];

    static string Text(JsonElement value) =>
        value.ValueKind switch
        {
            JsonValueKind.Null => "",
            JsonValueKind.Number => value.GetDouble().ToString(CultureInfo.InvariantCulture),
            _ => value.GetString()!,
        };
}
