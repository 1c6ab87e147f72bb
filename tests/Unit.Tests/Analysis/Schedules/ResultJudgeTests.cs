using System.Text.Json;
using Pipeline.Analysis.Schedules;
using Pipeline.Analysis.Schedules.Judging;
using Pipeline.Sinks.Schedules;

namespace Pipeline.Unit.Tests.Analysis.Schedules;

public sealed class ResultJudgeTests
{
    /// <summary>A Monday.</summary>
    static readonly DateTime Due = new(2026, 3, 30, 4, 20, 0, DateTimeKind.Utc);

    static readonly Subject Streets = new("streets", null, null);

    static Schedule Read(string bucket = "day", string more = "") =>
        ScheduleFile.Parse(
            $"- {{ name: s, algorithm: own, cron: '20 4 * * *', {more} input: {{ name: errors, bucket: {bucket}, window: {(bucket == "minute" ? "1h" : "140d")} }} }}",
            "schedules.yaml"
        )[0];

    /// <summary>Judges a result of 20 buckets, whose last value is 31.256.</summary>
    static GroupState Judge(string result, Schedule? schedule = null, DateTime? previous = null, int empty = 0)
    {
        schedule ??= Read();
        var rows = schedule.EnumerateBuckets(schedule.GetBucketBefore(Due, 20)).Take(20).ToList();
        var values = Enumerable.Range(0, 20).Select(i => i < 20 - empty ? 31.256 : (double?)null);
        var metadata = JsonSerializer.Serialize(
            new
            {
                rows,
                dates = rows.Select(row => $"{row:O}"[..10]),
                values,
            }
        );
        return Assert.Single(
            new ResultJudge(schedule, Due, previous, hasEvents: true).Judge(new(Streets, result, metadata, null, null))
        );
    }

    [Theory]
    [InlineData("\"low\":null,\"high\":20", "31.26 on 2026-03-29, above the limit of 20")]
    [InlineData("\"low\":31.26", "31.256 on 2026-03-29, below the limit of 31.26")]
    [InlineData("\"low\":2.9e280", "31.26 on 2026-03-29, below the limit of 2.9E+280")]
    [InlineData("\"low\":[1],\"note\":\"\\u0000\"", "31.26 on 2026-03-29, which is unusual")]
    public void An_alert_has_the_newest_value_its_date_and_the_limit(string fields, string text) =>
        Assert.Equal(
            $"count of errors in the project \"streets\" was {text}",
            Judge($$"""{"anomalies":[19.0,18],{{fields}}}""").Alert
        );

    [Theory]
    [InlineData("day", "", null, 3)]
    [InlineData("day", "", 7 * 24, 7)]
    [InlineData("day", "recent_buckets: 1,", null, 1)]
    [InlineData("hour", "", null, 4)]
    [InlineData("hour", "", 1, 4)]
    [InlineData("hour", "", 12, 12)]
    [InlineData("hour", "recent_buckets: 1,", 2, 2)]
    [InlineData("week", "", 24, 1)]
    [InlineData("minute", "", null, 15)]
    public void Only_recent_buckets_and_those_since_the_previous_run_fire(
        string bucket,
        string more,
        int? previousHoursAgo,
        int buckets
    )
    {
        var previous = Due - (previousHoursAgo * TimeSpan.FromHours(1));
        var firing = Enumerable
            .Range(0, 20)
            .Where(i => Judge($$"""{"indexes":[{{i}}]}""", Read(bucket, more), previous).State == ScheduleState.Firing);
        Assert.Equal(Enumerable.Range(20 - buckets, buckets), firing);
    }

    [Theory]
    [InlineData("2")]
    [InlineData("null")]
    [InlineData("true")]
    [InlineData("{\"2\":2}")]
    [InlineData("[false,true]")]
    [InlineData("[1.5]")]
    [InlineData("[-1]")]
    [InlineData("[20]")]
    [InlineData("[[2]]")]
    [InlineData("[\"2\"]")]
    [InlineData("[1e999]")]
    [InlineData("[\"\\ud800\"]")]
    public void Anomalies_of_another_shape_are_a_failure(string anomalies) =>
        Assert.Equal(ScheduleState.Failing, Judge($$"""{"anomalies":{{anomalies}}}""").State);

    [Fact]
    public void A_weekend_is_no_data_unless_Friday_was_unusual()
    {
        Assert.Equal(ScheduleState.Ok, Judge("""{"anomalies":[]}""", empty: 1).State);
        Assert.Equal(ScheduleState.NoData, Judge("""{"anomalies":[]}""", empty: 2).State);
        Assert.Equal(ScheduleState.Firing, Judge("""{"anomalies":[17]}""", empty: 2).State);
    }

    [Theory]
    [InlineData("""{"users":["ada","ben"]}""", "Ok ,Firing ben")]
    [InlineData("""{"n":9,"index_rows":["2026-03-29T10:00:00Z"]}""", "Firing ")]
    [InlineData("""{"n":9,"index_rows":["2026-03-21T10:00:00Z"]}""", "Ok ")]
    [InlineData("""{"n":9}""", "Firing ")]
    public void Without_buckets_an_anomaly_is_a_person_or_an_event(string metadata, string states) =>
        Assert.Equal(
            states,
            string.Join(
                ',',
                new ResultJudge(Read(), Due, null, hasEvents: true)
                    .Judge(new(Streets, """{"anomalies":[1]}""", metadata, null, null))
                    .Select(group => $"{group.State} {group.Subject.UserId}")
            )
        );

    [Theory]
    [InlineData("too_few_values", null, "NoData", false)]
    [InlineData("invalid_input", """{"values":[null,null]}""", "NoData", false)]
    [InlineData("invalid_input", """{"values":[1,null]}""", "Failing", false)]
    [InlineData("too_few_values", """{"values":[0,2]}""", "NoData", false)]
    [InlineData("too_few_values", """{"values":[1,2]}""", "Failing", false)]
    [InlineData("too_few_values", """{"values":[1],"rows":["2026-03-29T00:00:00Z"]}""", "NoData", false)]
    [InlineData("timeout", """{"engine":"python"}""", "Failing", false)]
    [InlineData("timeout", """{"schedule":"s"}""", "Failing", true)]
    [InlineData("unavailable", null, "Failing", true)]
    public void An_error_is_a_failure_unless_data_is_missing(
        string code,
        string? metadata,
        string state,
        bool isRetried
    )
    {
        var job = new JobOutcome(Streets, null, metadata, code, "");
        Assert.Equal(
            (state, isRetried),
            ($"{new ResultJudge(Read(), Due, null, true).Judge(job).Single().State}", job.IsTemporary)
        );
    }

    [Fact]
    public void A_failure_keeps_an_alert_for_a_limited_time_and_a_success_ends_it()
    {
        var schedule = Read("hour");
        var firing = new Verdict([Judge("""{"anomalies":[19]}""", schedule)]).After([], schedule, Due);
        Verdict Fail(Verdict previous, int hours) =>
            Verdict.Failure("Down.").After(previous.Groups, schedule, Due.AddHours(hours));

        var kept = Assert.Single(Fail(Fail(firing, 1), 4).Groups, group => group.Alert is not null);
        Assert.Equal((Streets, Due, Due.AddHours(5)), (kept.Subject, kept.AlertSince, kept.AlertUntil));
        Assert.DoesNotContain(Fail(Fail(firing, 1), 5).Groups, group => group.Alert is not null);
        Assert.Null(new Verdict([Judge("{}", schedule)]).After([kept], schedule, Due).Groups.Single().Alert);
    }
}
