using System.Text;
using Pipeline.Analysis;
using Pipeline.Analysis.Schedules;
using Pipeline.Contracts.Analysis;

namespace Pipeline.Unit.Tests.Analysis.Schedules;

public sealed class ScheduleFileTests
{
    const string Good = """
        - name: speed
          algorithm: anomaly_detection
          parameters: { method: mad, threshold: 2.5, missing: skip, flags: [true, null, "7", 7, .5e999, NaN] }
          cron: "20 4 * * *"
          input:
            metric: annotations_per_hour
            bucket: day
            window: 90d
            each: user
            least_days: 10
          points: { rows: [scores] }
        """;

    static IReadOnlyList<Schedule> Read(string text, Encoding? encoding = null)
    {
        var path = Path.GetTempFileName();
        try
        {
            File.WriteAllText(path, text, encoding ?? new UTF8Encoding(false));
            return ScheduleFile.Read(path);
        }
        finally
        {
            File.Delete(path);
        }
    }

    [Fact]
    public void Skip_empty_reaches_the_request_but_is_rejected_for_a_forecast()
    {
        var skipping = Good.Replace("least_days: 10", "skip_empty: true", StringComparison.Ordinal);
        var (_, bytes) = Assert.Single(Read(skipping)).Request(new("speed", DateTime.UnixEpoch, "p", "anna"));
        Assert.Null(AnalysisRequestReader.Read(bytes, out var request));
        Assert.True(Assert.IsType<EventsInput>(request!.Input).SkipEmpty);
        Assert.Throws<ScheduleException>(() => Read(skipping.Replace("rows:", "ahead:", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_schedule_gives_a_valid_request_that_is_the_same_in_every_process()
    {
        var schedule = Assert.Single(Read(Good));
        var due = new DateTime(2026, 11, 22, 4, 20, 0, DateTimeKind.Utc);
        var (job, bytes) = schedule.Request(new("speed", due, "p", "anna"));
        Assert.Null(AnalysisRequestReader.Read(bytes, out var request));
        Assert.Equal(
            (job.Key.RequestId, "anomaly_detection", AnalysisPriority.Low, 300_000),
            (request!.RequestId, request.Algorithm, request.Priority, request.Options.TimeoutMs)
        );
        Assert.Equal(
            """{"method":"mad","threshold":2.5,"missing":"skip","flags":[true,null,"7",7,".5e999","NaN"]}""",
            request.Parameters!.Value.GetRawText()
        );
        // Whole days: 90 of them, until the last midnight.
        var midnight = new DateTimeOffset(2026, 11, 22, 0, 0, 0, TimeSpan.Zero);
        Assert.Equal(
            new EventsInput("annotations_per_hour", "p", "anna", midnight.AddDays(-90), midnight, "day"),
            request.Input
        );
        Assert.Equal(bytes, Read(Good).Single().Request(new("speed", due, "p", "anna")).Request);
        Assert.DoesNotContain("anna", job.Key.RequestId, StringComparison.Ordinal);
        Assert.Equal(
            4,
            new[] { ("p", "anna"), ("p", "bert"), ("q", "anna"), ("p", null) }
                .Select(w => schedule.Request(new("speed", due, w.Item1, w.Item2)).Job.Key)
                .Distinct()
                .Count()
        );
        Assert.NotEqual(job.Key, schedule.Request(new("speed", due.AddDays(1), "p", "anna")).Job.Key);
        Assert.InRange(job.Key.RequestId.Length, 1, AnalysisLimits.RequestIdCharactersMax);
        Assert.Empty(Read(""));
    }

    /// <summary>Windows editors save files in these encodings.</summary>
    [Fact]
    public void Encodings_and_line_endings_make_no_difference()
    {
        var expected = Read(Good).Single().Request(new("speed", DateTime.UnixEpoch, "p", null)).Request;
        foreach (var encoding in (Encoding[])[new UTF8Encoding(true), Encoding.Unicode, Encoding.BigEndianUnicode])
        foreach (var lineEnd in (string[])["\n", "\r\n", "\r"])
            Assert.Equal(
                expected,
                Read(Good.ReplaceLineEndings(lineEnd), encoding)
                    .Single()
                    .Request(new("speed", DateTime.UnixEpoch, "p", null))
                    .Request
            );
    }

    [Fact]
    public void Weeks_begin_on_monday_and_hours_at_the_full_hour()
    {
        DateTime To(string bucket) =>
            Read(Good.Replace("bucket: day", $"bucket: {bucket}", StringComparison.Ordinal))
                .Single()
                .GetWindow(new DateTime(2026, 11, 22, 4, 20, 0, DateTimeKind.Utc))
                .To;
        Assert.Equal(new DateTime(2026, 11, 16), To("week"));
        Assert.Equal(new DateTime(2026, 11, 22, 4, 0, 0), To("hour"));
    }

    /// <summary>Two local days, one of which has 25 hours.</summary>
    [Fact]
    public void Days_follow_the_time_zone_of_the_schedule()
    {
        var schedule = Read(
                Good.Replace("cron:", "time_zone: Europe/Berlin\n  cron:", StringComparison.Ordinal)
                    .Replace("90d", "2d", StringComparison.Ordinal)
            )
            .Single();
        var due = new DateTime(2026, 10, 26, 3, 20, 0, DateTimeKind.Utc);
        Assert.Equal(
            (new DateTime(2026, 10, 23, 22, 0, 0), new DateTime(2026, 10, 25, 23, 0, 0)),
            schedule.GetWindow(due)
        );
        Assert.Equal(
            [new DateTime(2026, 10, 25, 23, 0, 0), new DateTime(2026, 10, 26, 23, 0, 0)],
            schedule.EnumerateBuckets(schedule.GetWindow(due).To).Take(2)
        );
        Assert.Null(
            AnalysisRequestReader.Read(schedule.Request(new("speed", due, "p", "anna")).Request, out var request)
        );
        Assert.Equal("Europe/Berlin", Assert.IsType<EventsInput>(request!.Input).Zone);
    }

    [Theory]
    [InlineData("algorithm: anomaly_detection", "algorythm: x", "line 2", "algorythm")]
    [InlineData("  algorithm: anomaly_detection\n", "", "line 1", "algorithm is required")]
    [InlineData("20 4 * * *", "20 4 * *", "line 4", "five")]
    [InlineData("window: 90d", "window: 90", "line 8", "days or hours")]
    [InlineData("window: 90d", "windows: 90d", "line 8", "windows")]
    [InlineData("each: user", "each: squad", "line 9", "project or user")]
    [InlineData("    each: user\n    least_days: 10\n", "", "line 5", "required")]
    [InlineData("each: user", "each: user\n    user_id: u", "line 10", "can't be combined")]
    [InlineData("least_days: 10", "least_users: 10", "line 10", "each: project")]
    [InlineData("least_days: 10", "least_days: ten", "line 10", "whole number")]
    [InlineData("bucket: day", "bucket: month", "line 7", "hour, day or week")]
    [InlineData("rows: [scores]", "rows: scores", "line 11", "list")]
    [InlineData("rows: [scores]", "columns: [scores]", "line 11", "columns")]
    [InlineData("{ method: mad,", "{ method: mad, {", "", "not valid YAML")]
    [InlineData("{ method: mad,", "&all { method: *all,", "line 3", "no anchor")]
    [InlineData("{ method: mad,", "{ method: mad, !!str method: x,", "line 3", "'method' is already given")]
    [InlineData("method: mad", "method: \"\\0\"", "line 1", "\\u0000")]
    [InlineData("algorithm: anomaly_detection", "algorithm: \"a\\tb\"", "line 2", "without control characters")]
    [InlineData("- name: speed", "- name: \"speed", "line", "")]
    [InlineData("- name: speed", "- name: sp/eed", "line 1", "letters")]
    [InlineData("metric: annotations_per_hour", "metric: user_features", "line 6", "each: project")]
    [InlineData("metric: annotations_per_hour", "metric: durations", "line 7", "no bucket")]
    [InlineData("window: 90d", "window: 12h", "line 8", "1 to 10000 buckets")]
    [InlineData("bucket: day\n    window: 90d", "bucket: hour\n    window: 417d", "line 8", "1 to 10000 buckets")]
    [InlineData("points:", "priority: urgent\n  points:", "line 11", "high, normal or low")]
    [InlineData("points:", "timeout_seconds: 0\n  points:", "line 11", "86400")]
    [InlineData("each: user", "each: data.sensor", "line 5", "input.name")]
    [InlineData("metric: annotations_per_hour", "name: e\n    filter: 7", "line 7", "filter")]
    public void An_error_names_its_line(string part, string wrong, string line, string text)
    {
        Assert.Contains(part.Replace("\\n", "\n", StringComparison.Ordinal), Good, StringComparison.Ordinal);
        var message = Assert
            .Throws<ScheduleException>(() => Read(Good.Replace(part, wrong, StringComparison.Ordinal)))
            .Message;
        Assert.Contains(line, message, StringComparison.Ordinal);
        Assert.Contains(text, message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("metric: annotations_per_hour", "p95")]
    [InlineData("metric: p95", "requires value")]
    [InlineData("metric: p95\n    value: points", "data.FIELD")]
    [InlineData("value: data.ms", "ignores value")]
    [InlineData("filter: { user_id: u }", "user_id")]
    [InlineData("filter: [data.ms=>5]", "data.ms>=5")]
    [InlineData("share: data.failed==true", "data.failed=true")]
    [InlineData("share: failed", "data.sensor=front")]
    public void An_invalid_query_loads_with_a_fault_that_validation_reports(string fields, string cause)
    {
        var schedules = Read(
            Good.Replace("metric: annotations_per_hour", $"name: e\n    {fields}", StringComparison.Ordinal)
        );

        Assert.Contains(cause, ScheduleFaults.Find(schedules[0], DateTime.UnixEpoch), StringComparison.Ordinal);
        Assert.EndsWith(" e", schedules[0].Input.MetricLabel, StringComparison.Ordinal);
        var warning = Assert.Single(ScheduleNameValidator.FindUnknown(schedules, "f", new(), runsAnalyses: false));
        Assert.Matches("^f, line [57], speed: ", warning);
    }

    [Theory]
    [InlineData("true", "true")]
    [InlineData("True", "true")]
    [InlineData("FALSE", "false")]
    [InlineData("'True'", "True")]
    [InlineData("1.10", "1.1")]
    [InlineData("'1.10'", "1.10")]
    public void A_filter_has_the_text_that_is_stored_for_its_value(string yaml, string expected)
    {
        var input = $"name: e\n    filter: {{ data.x: {yaml} }}";

        var schedules = Read(Good.Replace("metric: annotations_per_hour", input, StringComparison.Ordinal));

        Assert.Equal(expected, schedules[0].Input.Event!.Filter!["data.x"]);
    }

    [Fact]
    public void Deep_nesting_and_alias_bombs_are_rejected()
    {
        var bomb = Enumerable.Range(1, 40).Select(i => $"a{i}: &a{i} [*a{i - 1}, *a{i - 1}]");
        foreach (
            var (value, cause) in ((string, string)[])
                [(new string('[', 100_000), "nested"), ($"&a0 [x], {string.Join(", ", bomb)}", "aliases")]
        )
            Assert.Contains(
                cause,
                Assert
                    .Throws<ScheduleException>(() => Read(Good.Replace("mad", value, StringComparison.Ordinal)))
                    .Problem,
                StringComparison.Ordinal
            );
    }

    [Fact]
    public void Duplicate_names_and_a_wrong_structure_and_a_missing_file_are_reported()
    {
        Assert.Contains(
            "two schedules are named speed",
            Assert.Throws<ScheduleException>(() => Read($"{Good}\n{Good}")).Message,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "a list",
            Assert.Throws<ScheduleException>(() => Read("name: x")).Message,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "a mapping",
            Assert.Throws<ScheduleException>(() => Read("- x")).Message,
            StringComparison.Ordinal
        );
        Assert.Contains("nowhere.yaml", ScheduleFile.Validate("/nowhere/nowhere.yaml"), StringComparison.Ordinal);
    }

    /// <summary>
    /// If another process runs the analyses, it may have an algorithm that this one lacks. A name that is close to a
    /// known one is still reported.
    /// </summary>
    [Theory]
    [InlineData("anomaly_detection", true, "")]
    [InlineData(
        "anomaly_detektion",
        true,
        "line 2, speed: unknown algorithm anomaly_detektion. Did you mean anomaly_detection?"
    )]
    [InlineData(
        "anomaly_detektion",
        false,
        "line 2, speed: unknown algorithm anomaly_detektion. Did you mean anomaly_detection?"
    )]
    [InlineData("churn_of_our_own_making", false, "")]
    [InlineData(
        "churn_of_our_own_making",
        true,
        "line 2, speed: unknown algorithm churn_of_our_own_making. Did you mean "
    )]
    [InlineData("median", true, "")]
    public void Unknown_names_are_reported(string algorithm, bool runsHere, string fault)
    {
        var settings = new AnalysisSettings { PythonFolder = Path.Combine(Repository.Root, "python") };
        var faults = ScheduleNameValidator.FindUnknown(
            Read(Good.Replace("anomaly_detection", algorithm, StringComparison.Ordinal)),
            "a.yaml",
            settings,
            runsHere
        );
        Assert.Equal(fault.Length == 0 ? 0 : 1, faults.Count);
        Assert.Contains(fault, faults.FirstOrDefault() ?? "", StringComparison.Ordinal);
    }

    [Fact]
    public void The_shipped_examples_can_be_read()
    {
        var shipped = ScheduleFile.Read(Path.Combine(Repository.Root, "src", "Processors", "schedules.yaml"));
        Assert.Equal(
            [("throughput-forecast", "arima"), ("unusual-days", "anomaly_detection"), ("work-styles", "kmeans")],
            shipped.Select(s => (s.Name, s.Algorithm))
        );
    }
}
