using Pipeline.Sinks.Offsets;

namespace Pipeline.Features.Imports.Publishing;

/// <summary>What imports and connectors need to know about the topic that the host publishes to.</summary>
interface IEventsTopic
{
    /// <returns>The end offset of each partition that has records. Null if Kafka doesn't report them all.</returns>
    Task<(string TopicId, IReadOnlyDictionary<int, long> Ends)?> ReadEndsAsync();
}

/// <summary>Waits until the states of tasks include every event that has been published so far.</summary>
sealed class StorageWait(IEventsTopic topic, NpgsqlDataSource database, TimeProvider clock)
{
    static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(0.5);

    /// <summary>
    /// How long the processors may make no progress. It covers <c>TaskFollowerWorker.PauseMax</c>, and the work before
    /// and after that pause on a busy machine.
    /// </summary>
    static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(90);

    /// <param name="report">
    /// Called with the number of processed events and the total, whenever there is progress.
    /// </param>
    /// <returns>False if the processors have stopped making progress.</returns>
    public async Task<bool> WaitAsync(Func<long, long, Task> report, CancellationToken cancellationToken)
    {
        if (await topic.ReadEndsAsync() is not var (topicId, ends))
            return false;
        var (total, last, movedAt) = (0L, long.MaxValue, clock.GetTimestamp());
        while (clock.GetElapsedTime(movedAt) < StallTimeout)
        {
            var (unstored, unread, unfollowed) = await CountRemainingAsync(topicId, ends, cancellationToken);
            if (unfollowed == 0)
                return true;
            if (unstored + unread + unfollowed < last)
            {
                (total, last, movedAt) = (
                    Math.Max(total, unfollowed),
                    unstored + unread + unfollowed,
                    clock.GetTimestamp()
                );
                await report(total - unfollowed, total);
            }
            await Task.Delay(PollInterval, clock, cancellationToken);
        }
        return false;
    }

    /// <summary>Waits only until the events are stored, and not for the states of their tasks.</summary>
    /// <returns>False if they weren't stored in time.</returns>
    public async Task<bool> WaitForEventsAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        if (await topic.ReadEndsAsync() is not var (topicId, ends))
            return false;
        for (var started = clock.GetTimestamp(); clock.GetElapsedTime(started) < timeout; )
        {
            if (await CountRemainingAsync(topicId, ends, cancellationToken) is (0, _, _))
                return true;
            await Task.Delay(PollInterval, clock, cancellationToken);
        }
        return false;
    }

    async Task<(long, long, long)> CountRemainingAsync(
        string topicId,
        IReadOnlyDictionary<int, long> ends,
        CancellationToken cancellationToken
    )
    {
        // The table followed_logs records the offset up to which task states have been computed. The schema "pipeline"
        // has no view of it, so the query must name the live revision's schema. It counts the events that aren't
        // stored, those that the task follower hasn't read, and those that aren't in the task states yet.
        var live = await database
            .Command("SELECT quote_ident(revision) FROM control.live")
            .SingleAsync<string>(cancellationToken);
        var sql = $"""
            SELECT coalesce(sum(greatest(e.end_offset - coalesce(o.next_offset, 0), 0)), 0)::bigint,
                coalesce(sum(greatest(e.end_offset - greatest(f.read_offset, f.next_offset, 0), 0)), 0)::bigint,
                coalesce(sum(greatest(e.end_offset - coalesce(f.next_offset, o.first_offset, 0), 0)), 0)::bigint
            FROM unnest($2::int[], $3::bigint[]) AS e (partition, end_offset)
                LEFT JOIN {live}.offsets o ON o.consumer = 'events-postgres' AND o.closed_at IS NULL
                    AND {PartitionHistory.KafkaIdSql("o.topic_id")} = $1 AND o.partition = e.partition
                LEFT JOIN {live}.followed_logs f USING (log_id)
            """;
        return await database
            .Command(sql, topicId, ends.Keys.ToArray(), ends.Values.ToArray())
            .SingleAsync<(long, long, long)>(cancellationToken);
    }
}
