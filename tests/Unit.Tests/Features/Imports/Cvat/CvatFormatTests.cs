using Pipeline.Features.Imports;
using Pipeline.Helpers.Imports;

namespace Pipeline.Unit.Tests.Features.Imports.Cvat;

/// <summary>The formats that the CVAT importer accepts, and how it handles invalid input.</summary>
public sealed class CvatFormatTests
{
    const string LongText =
        "a text that is no scope, because somebody sent another column of some table under this name, and it goes on and "
        + "on and on, row after row after row";

    [Fact]
    public async Task An_event_has_the_same_id_and_content_in_every_format()
    {
        var one = CvatBody.Objects("create:shapes", "polygon", 41, 42);
        var live = await CvatBody.ReadAsync(one.ToJsonString());
        Assert.Equal(2, live.Events.Count);
        foreach (
            var body in new[]
            {
                CvatBody.Array(one),
                CvatBody.Lines(one),
                CvatBody.Export(",", one),
                CvatBody.Export(";", one),
                CvatBody.Export("\t", one),
                CvatBody.ExportLines(one),
                $"[{CvatBody.ExportLines(one)}]",
            }
        )
            Assert.Equal(live.Events.Select(Text), (await CvatBody.ReadAsync(body)).Events.Select(Text));
    }

    [Fact]
    public async Task Events_with_the_same_timestamp_get_different_ids()
    {
        var objects = await CvatBody.ReadAsync(
            CvatBody.Objects("create:shapes", "polygon", 41, 42),
            CvatBody.Objects("create:shapes", "mask", 43),
            CvatBody.Objects("create:tracks", "polygon", 41),
            CvatBody.Objects("delete:shapes", "polygon", 41),
            CvatBody.Event("update:job", "server").With("obj_name", "state").With("obj_val", "completed"),
            CvatBody.Event("update:job", "server").With("obj_name", "stage").With("obj_val", "acceptance"),
            CvatBody.Event("draw:object"),
            CvatBody.Event("draw:object").With("user_id", 8),
            CvatBody.Event("draw:object").With("job_id", 13),
            CvatBody.Event("send:exception").With("payload", """{"message":"no canvas"}"""),
            CvatBody.Event("send:exception").With("payload", """{"message":"no mask"}""")
        );
        // The stage change also produces a handover event.
        Assert.Equal(13, objects.Events.Count);
        Assert.Equal(13, objects.Events.Select(e => e.SourceKey).Distinct().Count());
    }

    [Theory]
    [InlineData("1777887000.1239", 123)]
    [InlineData("1777887000", 0)]
    [InlineData("2026-05-04 09:30:00.123000", 123)]
    [InlineData("2026-05-04 09:30:00.123000+00:00", 123)]
    [InlineData("2026-05-04 11:30:00.123+02:00", 123)]
    [InlineData("2026-05-04 09:30:00", 0)]
    [InlineData("2026-05-04T09:30:00.123Z", 123)]
    public async Task Times_are_truncated_to_milliseconds_as_in_the_export(string time, int ms)
    {
        var result = await CvatBody.ReadAsync(CvatBody.Event("draw:object").With("timestamp", time));
        Assert.Equal(DateTimeOffset.FromUnixTimeMilliseconds(CvatBody.Morning * 1000 + ms), result.One.At);
    }

    [Theory]
    [InlineData("timestamp", "04/05/2026 09:30", "invalid_timestamp")]
    [InlineData("timestamp", "46146.3958", "invalid_timestamp")]
    [InlineData("timestamp", "1777887000123", "invalid_timestamp")]
    [InlineData("timestamp", "1.78E+09", "invalid_timestamp")]
    [InlineData("timestamp", null, "missing_field")]
    [InlineData("scope", " ", "missing_field")]
    [InlineData("scope", LongText, "invalid_value")]
    [InlineData("job_id", "twelve", "invalid_value")]
    [InlineData("user_id", "7.5", "invalid_value")]
    [InlineData("user_id", "7.000", "invalid_value")]
    public async Task An_invalid_event_is_rejected_and_the_others_are_imported(
        string field,
        string? value,
        string reason
    )
    {
        var good = CvatBody.Event("paste:object").ToJsonString();
        var bad = CvatBody.Event("draw:object").With(field, value).ToJsonString();
        var result = await CvatBody.ReadAsync($"{good}\n{bad}\n{good}");
        Assert.Null(result.Problem);
        Assert.Equal(2, result.Events.Count);
        Assert.Equal(
            ("event 2", reason),
            Assert.Single(result.Session.Rejections) is var r ? (r.Where, r.Reason) : default
        );
    }

    [Theory]
    [InlineData("obj_name")]
    [InlineData("scope")]
    public async Task An_event_with_a_lone_surrogate_is_rejected(string field)
    {
        var bad = CvatBody.Event("click:element").With(field, "HALF").ToJsonString().Replace("HALF", "\\ud83d");
        var result = await CvatBody.ReadAsync($"{bad}\n{CvatBody.Event("draw:object").ToJsonString()}");
        Assert.Equal("invalid_string", Assert.Single(result.Session.Rejections).Reason);
        Assert.Single(result.Events);
    }

    [Fact]
    public async Task Numbers_may_be_strings_or_floats()
    {
        var plain = CvatBody.Event("drag:object").With("duration", 900);
        var other = CvatBody.Event("drag:object").With("duration", "900.0").With("job_id", "12").With("user_id", 7.0);
        Assert.Equal(
            Text((await CvatBody.ReadAsync(plain)).One),
            Text((await CvatBody.ReadAsync(other.ToJsonString().Replace(":7,", ":7.0,"))).One)
        );
    }

    [Fact]
    public async Task A_table_may_have_a_title_empty_rows_other_headers_and_other_columns()
    {
        var lines = CvatBody.Export(",", CvatBody.Event("draw:object"), CvatBody.Event("paste:object")).Split("\r\n");
        var header = lines[0].Replace("obj_name", "Obj Name").Replace("scope", "Scope").Replace("job_id", "JOB_ID");
        var result = await CvatBody.ReadAsync(
            $"""
            Events of May


            {header},remote_addr
            {lines[1]},127.0.0.1
            ,,,,,,,,,,,,,,,,,
            {lines[2]}

            """
        );
        Assert.Equal(["draw:object", "paste:object"], result.Events.Select(e => (string?)e.Data["action"]));
        Assert.All(result.Events, e => Assert.Equal("job-12", e.TaskId));
        Assert.Empty(result.Session.Rejections);
    }

    [Fact]
    public async Task A_rejection_names_the_CSV_line()
    {
        var result = await CvatBody.ReadAsync(
            CvatBody.Export(",", CvatBody.Event("draw:object"), CvatBody.Event("draw:object").With("job_id", "x"))
        );
        Assert.Equal("line 3", Assert.Single(result.Session.Rejections).Where);
    }

    [Theory]
    [InlineData("""[{"id":1,"data":{},"annotations":[]},{"id":2,"data":{},"annotations":[]}]""", "\"annotations\":[]")]
    [InlineData("""{"action":"ANNOTATION_CREATED"}""", "action")]
    [InlineData("[1,2]", "'1'")]
    [InlineData("name,annotator\nstreet.jpg,ada\n", "name, annotator")]
    [InlineData("<html>Log in</html>", "<html>")]
    public async Task A_file_from_another_tool_is_rejected_and_the_error_quotes_its_content(string body, string excerpt)
    {
        var result = await CvatBody.ReadAsync(body);
        Assert.Equal((400, "not_of_cvat"), (result.Problem!.Status, result.Problem.Code));
        Assert.Contains(excerpt, result.Problem.Detail);
        Assert.Empty(result.Events);
    }

    [Theory]
    [InlineData("", "empty_body")]
    [InlineData(" \r\n\t", "empty_body")]
    [InlineData("""{"scope":""", "invalid_json")]
    [InlineData("""[{"scope":"draw:object"}""", "invalid_json")]
    public async Task An_empty_or_truncated_body_is_rejected(string body, string code) =>
        Assert.Equal(code, (await CvatBody.ReadAsync(body)).Problem!.Code);

    [Fact]
    public async Task An_oversized_item_is_rejected()
    {
        var result = await CvatBody.ReadAsync($$"""{"images":["{{new string('x', 65 * 1024 * 1024)}}"]}""");
        Assert.Equal((400, "item_too_large"), (result.Problem?.Status, result.Problem?.Code));
        Assert.Contains("Event 1: One item of the file has more than 64 MiB", result.Problem!.Detail);
    }

    [Fact]
    public async Task An_unclosed_quote_is_reported_with_the_lines_it_affects()
    {
        var rows = CvatBody.Export(
            ",",
            [.. Enumerable.Range(0, 9).Select(i => CvatBody.Event("draw:object", after: i).With("payload", null))]
        );
        // Opens a quote in the last cell of the third event.
        var open = rows.Split("\r\n");
        open[3] += "\"open";
        var small = await CvatBody.ReadAsync(string.Join("\r\n", open));
        Assert.Equal(2, small.Events.Count);
        var rejection = Assert.Single(small.Session.Rejections);
        Assert.Equal("line 4", rejection.Where);
        Assert.Contains("Lines 4 to 1", rejection.Detail);
        var line = open[2] + "\r\n";
        var large = await CvatBody.ReadAsync(
            string.Join("\r\n", open) + string.Concat(Enumerable.Repeat(line, 17 * 1024 * 1024 / line.Length))
        );
        Assert.Equal((400, "item_too_large"), (large.Problem?.Status, large.Problem?.Code));
        Assert.StartsWith("Line 4 starts a row of more than 16 MiB", large.Problem!.Detail);
        Assert.Equal(2, large.Events.Count);
    }

    [Fact]
    public async Task A_comment_may_have_several_lines()
    {
        var result = await CvatBody.ReadAsync(
            CvatBody.Export(
                ",",
                CvatBody.Event("update:comment").With("obj_val", "See \"A\",\nand B"),
                CvatBody.Event("draw:object")
            )
        );
        Assert.Empty(result.Session.Rejections);
        Assert.Equal(2, result.Events.Count);
    }

    [Fact]
    public async Task A_large_export_is_read_in_chunks()
    {
        var line = CvatBody.Event("draw:object").ToJsonString();
        var eventCount = 3 * ImportSession.ChunkEventsMax + 1;
        var result = await CvatBody.ReadAsync(
            new string('\n', 100_000) + string.Join("\n", Enumerable.Repeat(line, eventCount))
        );
        Assert.Equal(eventCount, result.Events.Count);
    }

    static string Text(ImportedEvent e) =>
        $"{e.SourceKey} {e.Type} {e.At:O} {e.UserId} {e.ProjectId} {e.TaskId} {e.Data.ToJsonString()}";
}
