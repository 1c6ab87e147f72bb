using Pipeline.Analysis.EventInputs;
using Pipeline.Metrics;

namespace Pipeline.Analysis.Schedules;

/// <summary>
/// Finds settings under which no run can judge its data. They fail only their schedule, not the whole file.
/// </summary>
static class ScheduleFaults
{
    /// <summary>Enough runs to leave the first hour of a day, even if they are a minute apart.</summary>
    const int RunsChecked = 100;

    /// <returns>The reason for the state <c>failing</c>, or null.</returns>
    public static string? Find(Schedule schedule, DateTime now)
    {
        var input = schedule.Input;
        if (input.Event is null && !StoredInputs.MetricNames.Contains(input.Metric))
            return $"There is no metric {NearNames.Shown(input.Metric)}. Did you mean {NearNames.Of(input.Metric, StoredInputs.MetricNames).First()}?";
        if (
            input.MinDays > 1
            && !schedule.Due.After(now).Take(RunsChecked).Any(due => CountDays(schedule, due) >= input.MinDays)
        )
            return $"No job can ever run, because least_days is {input.MinDays} and the window has fewer days. Lengthen window, or lower least_days.";
        return schedule.Fault;
    }

    /// <returns>The error that every job would get for its query of events, or null.</returns>
    public static string? FindInQuery(ScheduleInput input)
    {
        try
        {
            if (input.Event is { } named)
                EventQueryRequest.CreateQuery(Topics.DefaultTenant, named);
            return null;
        }
        catch (AnalysisException e)
        {
            return e.Message;
        }
    }

    /// <summary>Work is counted by days in UTC, and queries of events by days in the schedule's time zone.</summary>
    static int CountDays(Schedule schedule, DateTime due)
    {
        var (from, to) = schedule.GetWindow(due);
        var zone = schedule.Input.Event is null ? TimeZoneInfo.Utc : schedule.Due.Zone;
        var days =
            TimeBuckets.Begin(to.AddTicks(-1), BucketUnit.Day, zone) - TimeBuckets.Begin(from, BucketUnit.Day, zone);
        return (int)Math.Round(days.TotalDays) + 1;
    }
}
