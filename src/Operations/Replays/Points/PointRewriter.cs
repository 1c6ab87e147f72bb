using Pipeline.Hosting.Lifetime;
using Pipeline.Sinks.Influx;
using Pipeline.Sinks.Offsets;

namespace Pipeline.Operations.Replays.Points;

/// <summary>
/// Makes InfluxDB match a promoted revision. It deletes Pipeline's points of one time range after another, newest first,
/// and writes them again from PostgreSQL's rows. Deleting is necessary because a point whose time or tag changed
/// doesn't overwrite the old one. The events-influx consumers keep running meanwhile.
/// </summary>
sealed class PointRewriter(
    InfluxErasure influx,
    OwnPointDeleter deleter,
    InfluxOptions options,
    IRowPointWriter points,
    IConfiguredTopics topics,
    ITopicCatalog catalog,
    TimeProvider clock
)
{
    const string InfluxDb3 = """
        InfluxDB 3 can't delete points. Points from before the promotion are unchanged, and later ones follow the new revision.
        """;

    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50),
        CatchUpTimeout = TimeSpan.FromMinutes(1);

    /// <summary>
    /// An events-influx batch may query PostgreSQL for ten seconds, and then writes within its timeout.
    /// </summary>
    public TimeSpan InFlightTime => options.Timeout + TimeSpan.FromSeconds(15);

    /// <summary>Runs the pending rewrite, if there is one.</summary>
    /// <param name="tokens">At shutdown, the current range is finished if there is time.</param>
    public async Task RunAsync(PointRewriteSession session, StopTokens tokens)
    {
        var cancellationToken = tokens.Refusing;
        if (await session.FindAsync(cancellationToken) is not { } rewrite)
            return;
        try
        {
            if (await WhyNotDeletableAsync(rewrite, cancellationToken) is { } reason)
            {
                await session.FinishAsync(rewrite, reason, cancellationToken);
                return;
            }
            // Let requests in flight reach InfluxDB first: points based on the replaced revision, or the requests of a
            // process that crashed in the middle of a range, however long ago it started that range.
            await Task.Delay(InFlightTime, clock, cancellationToken);
            await RewriteAsync(session, rewrite, tokens);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            await session.RecordErrorAsync(rewrite, e.Message, cancellationToken);
            throw;
        }
    }

    /// <returns>Null if InfluxDB deletes points.</returns>
    async Task<string?> WhyNotDeletableAsync(PointRewrite rewrite, CancellationToken cancellationToken)
    {
        if (!await influx.CanDeletePointsAsync(cancellationToken))
            return InfluxDb3;
        try
        {
            await ProbeDeleteAsync(Topics.DefaultTenant, cancellationToken);
            return null;
        }
        catch (InfluxUnavailableException e) when (rewrite is { IsOverdue: true, HasProgress: false } && IsPermanent(e))
        {
            return $"InfluxDB rejected the request to delete points: {e.Message}";
        }
    }

    /// <summary>Sends a delete that matches no point.</summary>
    public Task ProbeDeleteAsync(string tenant, CancellationToken cancellationToken) =>
        influx.DeleteAsync(new(tenant, [("event_type", "pipeline_probe")], 0, 0), cancellationToken);

    /// <summary>Retrying doesn't help with status 401, 403, 404 or 405.</summary>
    static bool IsPermanent(InfluxUnavailableException e) => e.Message is ['4', '0', '1' or '3' or '4' or '5', ' ', ..];

    async Task RewriteAsync(PointRewriteSession session, PointRewrite rewrite, StopTokens tokens)
    {
        var cancellationToken = tokens.Refusing;
        var rows = new TimedRows(session.Connection, rewrite.Revision);
        await rows.IndexAsync(cancellationToken);
        var since = await session.RowsFromAsync(cancellationToken) ?? InfluxErasure.MinTime;
        // A bucket that is created after this has no points to delete.
        var tenants = new List<string> { Topics.DefaultTenant };
        foreach (var tenant in await session.TenantsAsync(cancellationToken))
            if (
                await influx.HasBucketAsync(tenant, cancellationToken)
                && await MayDeleteAsync(tenant, cancellationToken)
            )
                tenants.Add(tenant);
        var isCurrent = true;
        for (var until = rewrite.Until; isCurrent && until > since; )
        {
            var from = await rows.RangeStartAsync(since, until, cancellationToken);
            var started = clock.GetTimestamp();
            await WaitForPostgresAsync(rows, cancellationToken);
            // Retention waits for the rewrite, but an administrator who removes a week doesn't.
            if (await session.RowsFromAsync(cancellationToken) is { } rowsFrom && rowsFrom > since)
            {
                since = rowsFrom;
                continue;
            }
            await session.LockErasuresAsync(cancellationToken);
            try
            {
                isCurrent = await TryRewriteRangeAsync(session, rewrite, rows, tenants, (from, until), tokens);
            }
            finally
            {
                await session.UnlockErasuresAsync(CancellationToken.None);
            }
            until = from;
            // Leave at least half of the time to live points, erasures and readers.
            await Task.Delay(clock.GetElapsedTime(started), clock, cancellationToken);
        }
        await rows.DropIndexesAsync(cancellationToken);
        if (isCurrent)
            await session.RecordSeparateBucketsAsync(since, cancellationToken);
        await session.FinishAsync(rewrite, null, cancellationToken);
    }

    /// <summary>A bucket that denies access must not block the other tenants.</summary>
    public async Task<bool> MayDeleteAsync(string tenant, CancellationToken cancellationToken)
    {
        try
        {
            await ProbeDeleteAsync(tenant, cancellationToken);
            return true;
        }
        catch (InfluxUnavailableException e) when (IsPermanent(e))
        {
            return false;
        }
    }

    /// <returns>False if there was another promotion, whose rewrite starts over.</returns>
    async Task<bool> TryRewriteRangeAsync(
        PointRewriteSession session,
        PointRewrite rewrite,
        TimedRows rows,
        List<string> tenants,
        (DateTime From, DateTime Until) range,
        StopTokens tokens
    )
    {
        var cancellationToken = tokens.Abandoning;
        // 1. Record the start. After a crash from here on, the range is repeated once requests in flight have landed.
        if (!await session.TouchAsync(rewrite, cancellationToken))
            return false;
        // 2. Delete Pipeline's points in the range.
        string? whyKept = null;
        foreach (var tenant in tenants)
            whyKept = await deleter.DeleteAsync(
                InfluxErasure.Select(tenant, range.From, range.Until),
                rows,
                rewrite.IsOverdue,
                cancellationToken
            ) ?? whyKept;
        // 3. If events-influx was ahead of events-postgres, step 2 deleted points whose rows are still to come.
        var caughtUp = WaitForPostgresAsync(rows, tokens.Refusing);
        await caughtUp.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        // 4. Write everything that is stored. Records that arrive from now on are written by events-influx.
        await points.WriteAsync(rows.ReadAsync(range.From, range.Until, cancellationToken), cancellationToken);
        // If events-postgres is stalled, the stored events have their points meanwhile, and the range is repeated.
        await caughtUp;
        // 5. Record the progress. The range is repeated only if the revision is replaced.
        return await session.RecordProgressAsync(rewrite, range.From, whyKept, cancellationToken);
    }

    /// <summary>
    /// Waits until events-postgres has stored every record that was in Kafka at the time of the call.
    /// </summary>
    /// <exception cref="TimeoutException">It is stalled or has a backlog.</exception>
    public async Task WaitForPostgresAsync(TimedRows rows, CancellationToken cancellationToken)
    {
        var ends = (await Task.WhenAll(topics.EventTopics.Select(ReadEndsAsync))).SelectMany(e => e).ToList();
        var started = clock.GetTimestamp();
        while (true)
        {
            // No record of a recreated topic is stored until an operator accepts it.
            var stored = await rows.StoredOffsetsAsync(cancellationToken);
            long StoredOf(PartitionEnd end) => stored.GetValueOrDefault((end.TopicId, end.Partition));
            if (ends.Find(end => StoredOf(end) < end.Offset) is not { } behind)
                return;
            if (clock.GetElapsedTime(started) > CatchUpTimeout)
                throw new TimeoutException(
                    $"events-postgres is behind: {behind.Topic}[{behind.Partition}] is stored up to offset {StoredOf(behind)} of {behind.Offset}."
                );
            await Task.Delay(PollInterval, clock, cancellationToken);
        }
    }

    sealed record PartitionEnd(string Topic, string TopicId, int Partition, long Offset);

    /// <summary>Uses Kafka's partitions. PostgreSQL has more if the topic was recreated with fewer.</summary>
    async Task<PartitionEnd[]> ReadEndsAsync(string topic)
    {
        var id = await catalog.ReadIdAsync(topic);
        return await Task.WhenAll(
            Enumerable
                .Range(0, await catalog.CountPartitionsAsync(topic))
                .Select(async i => new PartitionEnd(topic, id, i, (await catalog.ReadExtentAsync(topic, i)).End))
        );
    }
}
