using Pipeline.Sinks.Influx;

namespace Pipeline.Operations.Replays.Points;

/// <summary>
/// Deletes Pipeline's points, and spares those of other programs. InfluxDB deletes only by tag and time, and version 2
/// can't select a missing tag, so this deletes the runs of Pipeline's points between the foreign ones.
/// </summary>
sealed class OwnPointDeleter(InfluxErasure influx, EventPointReader reader, IRowPointWriter writer, TimeProvider clock)
{
    /// <summary>Erasures wait meanwhile.</summary>
    static readonly TimeSpan TimeLimit = TimeSpan.FromMinutes(10);

    /// <param name="isLastAttempt">Whether to report a transient failure instead of throwing it.</param>
    /// <returns>Why outdated points remain, or null.</returns>
    public async Task<string?> DeleteAsync(
        PointSelection range,
        TimedRows rows,
        bool isLastAttempt,
        CancellationToken cancellationToken
    )
    {
        await writer.RememberFieldsAsync(range.Tenant, cancellationToken);
        var started = clock.GetTimestamp();
        string? cause = null;
        try
        {
            while (
                range.First <= range.Last && await reader.ReadOwnAsync(range, cancellationToken) is [.., var last] page
            )
            {
                try
                {
                    cause = await DeletePageAsync(range, [.. page], rows, started, cancellationToken) ?? cause;
                }
                catch (InfluxUnavailableException e) when (e.IsRejection)
                {
                    if (await FindOutdatedAsync(range.Tenant, page, rows, cancellationToken) is not [])
                        throw;
                }
                range = range with { First = last.Time + 1 };
            }
        }
        // InfluxDB 2 reports a missing database if the token may not read it.
        catch (InfluxUnavailableException e)
            when (isLastAttempt || e.IsRejection || e.Message.StartsWith("database not found", StringComparison.Ordinal)
            )
        {
            cause = $"Pipeline couldn't check for another program's points and delete its own ({e.Message})";
        }
        return cause is null ? null : $"Bucket {influx.GetBucket(range.Tenant)} may have outdated points: {cause}";
    }

    async Task<string?> DeletePageAsync(
        PointSelection range,
        List<OwnPoint> points,
        TimedRows rows,
        long started,
        CancellationToken cancellationToken
    )
    {
        string? cause = null;
        for (var areOutdated = false; points.Count > 0; )
        {
            if (areOutdated && clock.GetElapsedTime(started) > TimeLimit)
                return "deleting them from among another program's points took too long";
            var first = points[0];
            var rest = range with { First = first.Time, Last = points[^1].Time };
            var foreign = await reader.FindForeignAsync(rest, cancellationToken) ?? long.MaxValue;
            // Where another program writes too, delete only what no row will overwrite. Each delete scans all series, and
            // could hit a point that arrives after the query.
            if (!areOutdated && foreign != long.MaxValue)
            {
                (points, areOutdated) = (await FindOutdatedAsync(range.Tenant, points, rows, cancellationToken), true);
                continue;
            }
            var count = Math.Max(1, points.TakeWhile(point => point.Time < foreign).Count());
            var run = rest with { Last = points[count - 1].Time };
            points.RemoveRange(0, count);
            if (foreign == first.Time)
            {
                // Only the tags can separate two points with the same time.
                (string, string Value)[] tags =
                [
                    ("user_id", first.UserId),
                    ("project_id", first.ProjectId),
                    ("tool", first.Tool),
                ];
                run = run with { Tags = [.. tags.Where(tag => tag.Value.Length > 0)] };
                if (await reader.FindForeignAsync(run, cancellationToken) is not null)
                {
                    cause = $"another program wrote a point with the same tags and time ({ToTime(foreign):O})";
                    continue;
                }
            }
            await influx.DeleteAsync(run, cancellationToken);
        }
        return cause;
    }

    static async Task<List<OwnPoint>> FindOutdatedAsync(
        string tenant,
        List<OwnPoint> points,
        TimedRows rows,
        CancellationToken cancellationToken
    )
    {
        var outdated = points.ToHashSet();
        var (from, until) = (ToTime(points[0].Time).AddMilliseconds(-1), ToTime(points[^1].Time).AddMilliseconds(1));
        await foreach (var row in rows.ReadAsync(from, until, cancellationToken))
            if (row.Tenant == tenant)
                outdated.Remove(row.ToPoint());
        return points.FindAll(outdated.Contains);
    }

    static DateTime ToTime(long nanoseconds) => DateTime.UnixEpoch.AddTicks(nanoseconds / 100);
}
