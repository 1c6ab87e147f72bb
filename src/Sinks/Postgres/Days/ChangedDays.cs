using Pipeline.Sinks.Postgres.AnnotationTasks;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Postgres.Events.Aggregates;
using Pipeline.Sinks.Postgres.Queues;

namespace Pipeline.Sinks.Postgres.Days;

/// <summary>
/// Queues the rolled-up days that a transaction changes, in that same transaction. Queries read these days from table
/// <c>activity</c> until the days are rolled up again.
/// </summary>
static class ChangedDays
{
    const string Insert =
        "INSERT INTO changed_days (tenant, user_id, project_id, day) "
        + "SELECT * FROM unnest($1::text[], $2::text[], $3::text[], $4::timestamptz[])";

    const long DayUs = 24L * 3600 * 1_000_000;

    public static readonly WorkQueue<PersonDay> Queue = new(
        "changed_days",
        ["tenant", "user_id", "project_id", "day"],
        "rolled_up_user",
        PageRows: 200,
        row => new(new(row.GetString(0), row.GetString(1), row.GetString(2)), row.GetDateTime(3))
    );

    /// <param name="closedBefore">
    /// The end of the closed days, read from <c>days_state</c> after the fence check.
    /// </param>
    /// <returns>Null if no bucket is in a closed day, which is the usual case.</returns>
    public static NpgsqlBatchCommand? Record(ActivityBuckets buckets, DateTime closedBefore)
    {
        var beforeUs = closedBefore.ToUnixUs();
        return Record([
            .. buckets
                .Keys.Where(k => k.BucketUs < beforeUs)
                .Select(k => new PersonDay(
                    new(k.Tenant, k.UserId, k.ProjectId),
                    UnixTime.FromUs(ActivityBuckets.FloorTo(k.BucketUs, DayUs))
                ))
                .Distinct(),
        ]);
    }

    public static NpgsqlBatchCommand? Record(IReadOnlyCollection<PersonDay> days) =>
        days.Count == 0 ? null : SqlCommands.BatchCommand(Insert, PersonDay.ToArrays(days));
}
