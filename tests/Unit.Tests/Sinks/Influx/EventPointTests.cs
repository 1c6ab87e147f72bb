using System.Globalization;
using System.Numerics;
using System.Text;
using Pipeline.Sinks.Influx;
using static Pipeline.Helpers.Samples.Points;

namespace Pipeline.Unit.Tests.Sinks.Influx;

public sealed class EventPointTests
{
    [Fact]
    public void An_event_is_written_as_the_line_that_the_contract_specifies() =>
        Assert.Equal(
            "efficiency_events,event_type=annotation,project_id=p,tool=pc-tool,user_id=u count=1i,event_id=\"0190a2c4-5b1e-7c3d-8a5f-0123456789ab\","
                + "type=\"create\",annotationType=\"cuboid\",duration=5000.5,success=true,files=1 1704067200123"
                + (0x8A5F0123456789ABUL % 1_000_000).ToString("D6", CultureInfo.InvariantCulture),
            LineOf(
                Event(
                    """{"type":"create","annotationType":"cuboid","duration":5000.5,"success":true,"objectId":"o","error":null,"files":1,"nested":{"a":1},"list":[1]}""",
                    tool: "pc-tool",
                    type: "annotation"
                )
            )
        );

    [Fact]
    public void The_tool_of_the_batch_is_used_if_the_event_has_none()
    {
        Assert.Equal("batch tool", ParsedLine.Read(LineOf(Event("{}"), batchTool: "batch tool")).Tags["tool"]);
        Assert.Equal("own", ParsedLine.Read(LineOf(Event("{}", tool: "own"), batchTool: "batch tool")).Tags["tool"]);
        Assert.DoesNotContain("tool", ParsedLine.Read(LineOf(Event("{}"))).Tags.Keys);
    }

    [Fact]
    public void Ids_are_normalized_to_the_form_that_queries_use()
    {
        var tags = ParsedLine.Read(LineOf(Event("{}", user: " Zoe\u0308\u00A0M ", project: " "))).Tags;
        Assert.Equal(("Zoë M", " "), (tags["user_id"], tags["project_id"]));
    }

    [Fact]
    public void A_point_without_numbers_is_not_empty() =>
        Assert.Equal(["count", "event_id"], ParsedLine.Read(LineOf(Event("{}"))).Fields.Keys);

    [Fact]
    public void A_point_has_the_corrected_time_and_a_field_with_the_correction()
    {
        var corrected = ParsedLine.Read(
            LineOf(Event("{}", timestamp: "2024-01-01T00:00:00.123456Z"), correctedUs: -7_200_500)
        );
        Assert.Equal("-7200.5", corrected.Fields["corrected_ms"]);
        Assert.Equal(
            ParsedLine.Read(LineOf(Event("{}", timestamp: "2023-12-31T23:59:52.922956Z"))).Timestamp,
            corrected.Timestamp
        );
    }

    [Theory]
    [InlineData("x", "true", "x")]
    [InlineData("x", "1", "x")]
    [InlineData("duration", "true", "data_duration")]
    [InlineData("annotationCount", "false", "data_annotationCount")]
    [InlineData("fps", "true", "data_fps")]
    [InlineData("load_time", "true", "data_load_time")]
    [InlineData("count", "true", "data_count")]
    [InlineData("type", "false", "data_type")]
    [InlineData("success", "true", "success")]
    [InlineData("success", "1", "data_success")]
    public void A_contract_field_with_the_wrong_type_is_renamed_to_avoid_a_type_conflict_in_the_shard(
        string name,
        string value,
        string field
    )
    {
        // The data of a computation event is free-form. In a performance event, validation rejects such a field
        // earlier.
        var line = ParsedLine.Read(LineOf(Event($$"""{"{{name}}":{{value}}}""", type: "backend_computation")));
        Assert.Equal(value, line.Fields[field]);
        Assert.Equal(3, line.Fields.Count);
    }

    [Fact]
    public void A_reduced_point_has_only_the_contract_fields()
    {
        var line = ParsedLine.Read(
            LineOf(Event("""{"fps":60,"x":1,"y":true,"duration":5,"nested":{"fps":1}}"""), contractOnly: true)
        );
        Assert.Equal(["count", "duration", "event_id", "fps"], line.Fields.Keys.Order());
    }

    [Theory]
    [InlineData("count")]
    [InlineData("event_id")]
    [InlineData("corrected_ms")]
    [InlineData("time")]
    [InlineData("event_type")]
    [InlineData("project_id")]
    [InlineData("tool")]
    [InlineData("user_id")]
    [InlineData("type")]
    [InlineData("action")]
    [InlineData("annotationType")]
    public void A_number_under_a_reserved_name_is_renamed(string name)
    {
        foreach (var written in (string[])[name, $"\\u{(int)name[0]:x4}{name[1..]}"])
        {
            var line = ParsedLine.Read(LineOf(Event($$"""{"{{written}}":5,"x":true}"""), correctedUs: 1));
            Assert.Equal("5", line.Fields["data_" + name]);
            Assert.Equal("true", line.Fields["x"]);
            Assert.Equal("1i", line.Fields["count"]);
        }
    }

    [Theory]
    [InlineData("0", "0")]
    [InlineData("-12.50", "-12.50")]
    [InlineData("1E3", "1000")]
    [InlineData("1e-999", "0")]
    [InlineData("0.10000000000000000000000001", "0.1")]
    public void Only_short_numbers_without_an_exponent_are_copied(string sent, string written) =>
        Assert.Equal(written, ParsedLine.Read(LineOf(Event($$"""{"x":{{sent}}}"""))).Fields["x"]);

    [Fact]
    public void Only_three_string_properties_become_fields()
    {
        var line = ParsedLine.Read(
            LineOf(
                Event(
                    """{"type":"a","action":"b \"quoted\" \\ back","annotationType":"c\nd","error":"e","objectId":"f","free":"g"}"""
                )
            )
        );
        Assert.Equal(["action", "annotationType", "count", "event_id", "type"], line.Fields.Keys.Order());
        Assert.Equal("\"b \"quoted\" \\ back", line.Fields["action"]);
        Assert.Equal("\"c\nd", line.Fields["annotationType"]);
    }

    [Theory]
    [InlineData("1970-01-01T00:00:00Z", "0")]
    [InlineData("1969-12-31T23:59:59.9999Z", "-1")]
    [InlineData("0001-01-01T00:00:00Z", "-62135596800000")]
    [InlineData("9999-12-31T23:59:59.999Z", "253402300799999")]
    public void The_time_is_truncated_to_milliseconds_and_the_nanoseconds_come_from_the_id(
        string timestamp,
        string ms
    ) =>
        Assert.Equal(
            BigInteger.Parse(ms, CultureInfo.InvariantCulture) * 1_000_000
                + EventPoint.NanosecondsWithinMillisecond(Id),
            BigInteger.Parse(
                ParsedLine.Read(LineOf(Event("{}", timestamp: timestamp))).Timestamp,
                CultureInfo.InvariantCulture
            )
        );

    [Fact]
    public void Nanoseconds_within_a_millisecond_are_evenly_distributed()
    {
        var random = CurrentTest.NewRandom();
        var tenths = new int[10];
        for (var i = 0; i < 100_000; i++)
        {
            var bytes = new byte[16];
            random.NextBytes(bytes);
            tenths[EventPoint.NanosecondsWithinMillisecond(new Guid(bytes)) / 100_000]++;
        }
        Assert.All(tenths, n => Assert.InRange(n, 9_400, 10_600));
    }

    [Fact]
    public void The_line_of_any_event_can_be_parsed_back()
    {
        var random = CurrentTest.NewRandom();
        var runes = "abc ,=\\\"';%\t\n\r\u0001é漢😀#{}".EnumerateRunes().ToArray();
        string Text(int maxLength, bool control)
        {
            var text = string.Concat(
                Enumerable.Range(0, random.Next(1, maxLength)).Select(_ => runes[random.Next(runes.Length)].ToString())
            );
            return control ? text : string.Concat(text.Where(c => !char.IsControl(c))) + "x";
        }
        for (var round = 0; round < 5000; round++)
        {
            string user = Text(20, false),
                project = Text(20, false),
                tool = Text(20, false),
                name = "n" + Text(20, true),
                action = Text(30, true);
            var number = random.NextDouble() * Math.Pow(10, random.Next(-300, 300)) * (random.Next(2) - 0.5);
            var json = Event(
                $$"""{{{Json(name)}}:{{number.ToString("R", CultureInfo.InvariantCulture)}},"action":{{Json(action)}}}""",
                user,
                project,
                tool
            );
            var text = LineOf(json);
            var line = ParsedLine.Read(text);
            Assert.Equal("efficiency_events", line.Measurement);
            Assert.Equal(
                (user.Trim(), project.Trim(), tool),
                (Read(line.Tags["user_id"]), Read(line.Tags["project_id"]), Read(line.Tags["tool"]))
            );
            Assert.Equal('"' + action, line.Fields["action"]);
            Assert.Equal(number, Number(line.Fields.Single(f => f.Key.StartsWith('n')).Value));
            Assert.Equal(4, line.Fields.Count);
            AssertNoLineFeedOutsideStrings(text);
        }

        // A trailing backslash is followed by a space, because line protocol can't represent it otherwise.
        static string Read(string tag) => tag.EndsWith(@"\ ", StringComparison.Ordinal) ? tag[..^1] : tag;
    }

    static void AssertNoLineFeedOutsideStrings(string line)
    {
        bool inside = false,
            valueStarts = false;
        for (var i = 0; i < line.Length; i++)
        {
            var c = line[i];
            if (c == '"' && (inside || valueStarts))
                inside = !inside;
            if (c == '\n')
                Assert.True(inside, $"a line feed at {i} of {line}");
            valueStarts = c == '=';
            if (c == '\\')
                i++;
        }
    }

    [Fact]
    public void Clear_discards_everything_that_was_written_before()
    {
        var lines = new LineProtocol();
        lines.WriteString(Encoding.UTF8.GetBytes(new string('"', 100_000)));
        Assert.Equal(200_002, lines.Length);
        lines.Clear();
        lines.WriteTag("a,b"u8);
        Assert.Equal("a\\,b", Encoding.UTF8.GetString(lines.Bytes.Span));
    }
}
