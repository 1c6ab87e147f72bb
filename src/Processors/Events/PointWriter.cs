using Pipeline.Processors.Consuming;
using Pipeline.Processors.DeadLetters;
using Pipeline.Sinks.Influx;
using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Processors.Events;

/// <summary>Writes batches of points to InfluxDB, and stores rejected points as dead letters.</summary>
sealed class PointWriter(InfluxPoints influx, DeadLetterStore deadLetters, ProcessorMetrics metrics)
{
    const string Consumer = Roles.EventsInflux;

    /// <summary>
    /// Writes a range of points. One invalid line makes InfluxDB reject the whole request, so a rejected range is
    /// bisected to find that line. InfluxDB may have stored the other lines, but sending them again is harmless.
    /// </summary>
    /// <param name="addCounts">Called at once for each dead letter and split, because a later write may fail.</param>
    /// <param name="throwIfErased">
    /// Throws if events were erased since the points were built. It is called before each additional write, because an
    /// erasure waits for only one write timeout.
    /// </param>
    public async Task WriteAsync(
        ConsumerPartition partition,
        PointBatch points,
        PointRange range,
        Action<PartitionCounts> addCounts,
        CancellationToken cancellationToken,
        Func<CancellationToken, Task>? throwIfErased = null
    )
    {
        if (range.Count == 0)
            return;
        try
        {
            var result = await SendAsync(
                range.Tenant,
                points.GetLines(range),
                points.GetRedriveHeaders(range),
                cancellationToken
            );
            CountWritten(result, range.Count);
        }
        catch (InfluxRejectedException e)
        {
            if (range.Count == 1)
            {
                if (throwIfErased is not null)
                    await throwIfErased(cancellationToken);
                if (
                    await TryWriteWithoutCustomFieldsAsync(
                        range.Tenant,
                        points.GetLineWithoutCustomFields(range.Start),
                        cancellationToken
                    )
                )
                {
                    await deadLetters.CloseRedrivenAsync(Consumer, points.GetRedriveHeaders(range), cancellationToken);
                    return;
                }
                await WriteDeadLetterAsync(
                    partition,
                    points.CreateDeadLetter(range.Start, e.Message),
                    cancellationToken
                );
                addCounts(new PartitionCounts(DeadLetters: 1));
                return;
            }
            metrics.CountSplitWrite(Consumer);
            addCounts(new PartitionCounts(HalvedWrites: 1));
            var (first, second) = range.SplitInHalf();
            foreach (var half in (PointRange[])[first, second])
            {
                if (throwIfErased is not null)
                    await throwIfErased(cancellationToken);
                await WriteAsync(partition, points, half, addCounts, cancellationToken, throwIfErased);
            }
        }
    }

    /// <summary>Sends one request, and closes the dead letters that its points were redriven from.</summary>
    /// <exception cref="InfluxRejectedException">InfluxDB rejected one of the lines.</exception>
    public async Task<PointWriteResult> SendAsync(
        string tenant,
        ReadOnlyMemory<byte> lines,
        IReadOnlyList<RedriveHeader> redriven,
        CancellationToken cancellationToken
    )
    {
        var result = await influx.WriteAsync(tenant, lines, cancellationToken);
        if (result.SkipReason is null)
            await deadLetters.CloseRedrivenAsync(Consumer, redriven, cancellationToken);
        return result;
    }

    public void CountWritten(PointWriteResult result, int sent)
    {
        if (CountResult(result, sent) is { } stored)
            metrics.CountPoints(Consumer, stored);
    }

    /// <returns>The number of stored points, or null if the tenant has no usable bucket.</returns>
    int? CountResult(PointWriteResult result, int sent)
    {
        if (result.SkipReason is not null)
        {
            metrics.CountWithoutBucket(Consumer, sent);
            return null;
        }
        metrics.CountExpired(Consumer, result.Expired);
        return sent - result.Expired;
    }

    /// <summary>Retries a rejected point without its custom fields, to save its standard fields.</summary>
    async Task<bool> TryWriteWithoutCustomFieldsAsync(
        string tenant,
        ReadOnlyMemory<byte> line,
        CancellationToken cancellationToken
    )
    {
        try
        {
            if (CountResult(await influx.WriteAsync(tenant, line, cancellationToken), 1) is { } stored)
                metrics.CountWithoutCustomFields(Consumer, stored);
            return true;
        }
        catch (InfluxRejectedException)
        {
            return false;
        }
    }

    public async Task WriteDeadLetterAsync(
        ConsumerPartition partition,
        DeadLetter deadLetter,
        CancellationToken cancellationToken
    )
    {
        await deadLetters.WriteAsync(partition, [deadLetter], cancellationToken);
        metrics.CountRejected(Consumer);
    }

    public void CountUntrustedHeaders(string topic, int count) => metrics.CountUntrustedHeaders(Consumer, topic, count);

    public void CountSkipped(EventFault fault) => metrics.CountSkipped(Consumer, fault);

    public void CountLimited(int points) => metrics.CountLimitedPoints(Consumer, points);

    public void CountErased() => metrics.CountErased(Consumer);
}
