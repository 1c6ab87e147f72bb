using Pipeline.Sinks.Schedules;

namespace Pipeline.Analysis.Schedules;

static partial class ScheduleLog
{
    [LoggerMessage(66, LogLevel.Information, "Loaded {Schedules} analysis schedules from {File}")]
    public static partial void SchedulesLoaded(this ILogger log, int schedules, string file);

    [LoggerMessage(71, LogLevel.Warning, "A scheduled analysis will fail on every run: {Fault}")]
    public static partial void ScheduleHasUnknownName(this ILogger log, string fault);

    [LoggerMessage(67, LogLevel.Warning, "Schedule {Schedule} could not be run and will be retried. Error: {Reason}")]
    public static partial void ScheduleFailed(this ILogger log, string schedule, string reason);

    [LoggerMessage(68, LogLevel.Information, "Schedule {Schedule}, due at {Due:u}: the state is {State}")]
    public static partial void ScheduleJudged(this ILogger log, string schedule, DateTime due, ScheduleState state);

    [LoggerMessage(
        70,
        LogLevel.Warning,
        "A result of schedule {Schedule}, due at {Due:u}, will not be written to InfluxDB: {Reason}"
    )]
    public static partial void ScheduledPointsRejected(this ILogger log, string schedule, DateTime due, string reason);

    [LoggerMessage(
        73,
        LogLevel.Error,
        "The schedules file is invalid, so the previous schedules stay in use: {Reason}"
    )]
    public static partial void SchedulesInvalid(this ILogger log, string reason);
}
