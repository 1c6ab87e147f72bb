namespace Pipeline.Features.Progress.AnnotationTasks;

/// <summary>The task tables don't store a <see cref="TimeKind"/>, so it is looked up in <c>activity</c>.</summary>
static class TaskTimeSql
{
    /// <summary>An SQL condition: a time of the task row <c>s</c> is from a table row with only a date.</summary>
    /// <param name="time">The column of the time.</param>
    /// <param name="user">The column of the user who changed the task at that time.</param>
    public static string IsUnknown(string time, string user = "user_id") =>
        $"""
            EXISTS (SELECT FROM pipeline.activity a
                WHERE (a.tenant, a.user_id, a.project_id) = (s.tenant, s.{user}, s.project_id)
                    AND a.bucket <= s.{time} AND a.bucket > s.{time} - interval '15 minutes'
                    AND a.time_kind = {TimeKind.DateOnly:D} AND a.event_type = {EventType.TaskStatus:D}
                    AND s.{time} BETWEEN a.first_at AND a.last_at)
            """;
}
