using System.Text.Json;
using Pipeline.Analysis.Schedules;
using Pipeline.Analysis.Schedules.Judging;
using Pipeline.Sinks.Schedules;

namespace Pipeline.Unit.Tests.Analysis.Schedules;

/// <summary>Runs of a schedule with six daily buckets, of which only the last is recent.</summary>
public sealed class LateAnomalyTests
{
    static readonly DateTime Due = new(2026, 3, 30, 4, 20, 0, DateTimeKind.Utc);

    static readonly Subject Front = new(null, null, "data.sensor=front"),
        Rear = new(null, null, "data.sensor=rear");

    Schedule _schedule = Read("metric: mean, value: data.ms");
    IReadOnlyList<GroupState> _groups = [];
    DateTime _now = Due;

    static Schedule Read(string input) =>
        ScheduleFile.Parse(
            $"- {{ name: s, algorithm: own, cron: '20 4 * * *', recent_buckets: 1, input: {{ name: frame, each: data.sensor, window: 6d, {input} }} }}",
            "schedules.yaml"
        )[0];

    /// <summary>Values below 1 or above 100 are unusual.</summary>
    GroupState Run(Subject subject, double?[] values, bool hasRunBefore = false)
    {
        var rows = _schedule.EnumerateBuckets(_schedule.GetWindow(Due).From).Take(6);
        var anomalies = Enumerable.Range(0, 6).Where(i => values[i] is < 1 or > 100);
        var job = new JobOutcome(
            subject,
            JsonSerializer.Serialize(new { anomalies }),
            JsonSerializer.Serialize(new { rows, values }),
            null,
            null
        );
        var judge = new ResultJudge(_schedule, Due, null, hasEvents: true) { HasRunBefore = hasRunBefore };
        return Finish(new([.. judge.Judge(job, LateAnomalies.GetBaselines(_schedule, _groups)(subject))])).Groups[0];
    }

    Verdict Finish(Verdict verdict)
    {
        verdict = verdict.After(_groups, _schedule, _now);
        _groups = verdict.Groups;
        return verdict;
    }

    string Runs(params double?[][] runs) => string.Join(' ', runs.Select(values => Run(Front, values).State));

    [Fact]
    public void A_changed_bucket_fires_once_and_an_old_anomaly_does_not() =>
        Assert.Equal(
            "Ok Ok Firing Ok Ok",
            Runs(
                [900, 5, 5, 5, 5, 5],
                [900 + 1e-10, 6, 5, 5, 5, 5],
                [900, 6, 200, 5, 5, 5],
                [900, 6, 200, 5, 5, 5],
                [900, 6, 300, 5, 5, 5]
            )
        );

    [Fact]
    public void A_new_title_is_no_new_definition()
    {
        byte[] Digest(string title) =>
            StoredSchedule
                .Read(
                    "default",
                    "s",
                    JsonElement.Parse(
                        $$"""{"title":"{{title}}","cron":"0 * * * *","input":{"name":"a","silent_for":"1h"} }"""
                    )
                )
                .Digest;
        Assert.Equal(Digest("Old"), Digest("New"));
    }

    [Fact]
    public void A_mean_of_zero_in_an_empty_bucket_is_a_change() =>
        Assert.Equal("Ok Firing", Runs([5, null, 5, 5, 5, 5], [5, 0, 5, 5, 5, 5]));

    [Fact]
    public void After_a_change_or_an_erasure_an_old_anomaly_counts_as_reported()
    {
        Run(Front, [900, 5, 5, 5, 5, 5], hasRunBefore: true);
        Assert.Equal("Ok", Runs([901, 5, 5, 5, 5, 5]));
    }

    [Theory]
    [InlineData("metric: count", 900, "Firing")]
    [InlineData("metric: count", 9, "Ok")]
    [InlineData("metric: count, least_days: 2", 900, "Ok")]
    public void A_new_group_fires_for_its_late_events_but_not_for_the_zeros_before_them(
        string input,
        double value,
        string state
    )
    {
        _schedule = Read(input);
        Run(Rear, [5, 5, 5, 5, 5, 5]);
        Assert.Equal(state, $"{Run(Front, [0, 0, value, 5, 5, 5]).State}");
    }

    [Fact]
    public void A_group_that_returns_does_not_fire_for_the_zeros_of_its_absence()
    {
        _schedule = Read("metric: count");
        _groups = [new(Front, ScheduleState.Ok, "") { Judged = new(Due.AddDays(-9), [], []) }];
        Run(Rear, [5, 5, 5, 5, 5, 5]);
        Assert.Equal("Ok", Runs([0, 0, 0, 0, 0, 5]));
    }

    [Fact]
    public void The_group_without_the_field_does_not_fire_for_empty_buckets()
    {
        _schedule = Read("metric: count");
        Assert.Equal(ScheduleState.Ok, Run(new(null, null, "data.sensor=(none)"), [5, 0, 0, 0, 0, 0]).State);
        Assert.Equal(ScheduleState.Firing, Run(Front, [5, 0, 0, 0, 0, 0]).State);
    }

    [Fact]
    public void One_groups_fault_is_not_reported_for_a_group_that_has_left()
    {
        Run(Front, [5, 5, 5, 5, 5, 5]);
        var other = Rear with { Group = "data.sensor=other" };
        var verdict = Finish(new([new(Rear, ScheduleState.Failing, "Wrong."), new(other, ScheduleState.Ok, "Fine.")]));
        Assert.Equal(ScheduleState.NoData, verdict.Groups.Single(group => group.Subject == Front).State);
    }

    [Fact]
    public void An_event_that_arrives_during_a_failure_fires_afterwards()
    {
        Run(Front, [5, 5, 5, 5, 5, 5]);
        Finish(Verdict.Failure("Down."));
        Finish(Verdict.Failure("Down."));
        Assert.Equal("Firing", Runs([5, 900, 5, 5, 5, 5]));
    }

    [Fact]
    public void A_late_alert_outlasts_a_run_that_follows_at_once()
    {
        Runs([5, 5, 5, 5, 5, 5], [5, 900, 5, 5, 5, 5]);
        var kept = Run(Front, [5, 900, 5, 5, 5, 5]);
        Assert.Equal(
            (ScheduleState.Ok, Due.AddMinutes(6), true),
            (kept.State, kept.AlertUntil, kept.Alert is not null)
        );
        _now = Due.AddMinutes(6);
        Assert.Null(Run(Front, [5, 900, 5, 5, 5, 5]).Alert);
    }

    [Fact]
    public void A_group_that_leaves_the_window_has_no_data_for_30_days_and_the_reason_counts_it()
    {
        Run(Front, [5, 5, 5, 5, 5, 900]);
        var rest = new Verdict([new(Rear, ScheduleState.Ok, "Fine.")]);

        _now = Due.AddDays(29);
        var verdict = Finish(rest);
        Assert.Equal((Front, ScheduleState.NoData), (verdict.Groups[1].Subject, verdict.Groups[1].State));
        Assert.EndsWith("1 of 2 groups. Groups without data: 1.", verdict.Reason, StringComparison.Ordinal);
        _now = Due.AddDays(31);
        Assert.Single(Finish(rest).Groups);
    }
}
