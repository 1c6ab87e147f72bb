using Pipeline.Contracts.Events;
using Pipeline.Processors.Consuming;
using Pipeline.Processors.DeadLetters;
using Pipeline.Sinks.Influx;
using Pipeline.Sinks.Offsets;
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
    /// <param name="count">
    /// Called immediately for each dead letter and each split, because a later write may fail.
    /// </param>
    /// <param name="unerased">
    /// Throws if events were erased since the points were built. It is called before each additional write, because an
    /// erasure waits for only one write.
    /// </param>
    public async Task WriteAsync(
        ConsumerPartition place,
        PointBatch points,
        PointStretch stretch,
        Action<PartitionCounts> count,
        CancellationToken stop,
        Func<CancellationToken, Task>? unerased = null
    )
    {
        if (stretch.Count == 0)
            return;
        try
        {
            if (
                Count(await influx.WriteAsync(stretch.Tenant, points.Lines(stretch), stop), stretch.Count) is { } stored
            )
            {
                metrics.Points(Consumer, stored);
                await deadLetters.SettleAsync(Consumer, points.Redriven(stretch), stop);
            }
        }
        catch (InfluxRefusedException e)
        {
            if (stretch.Count == 1)
            {
                if (unerased is not null)
                    await unerased(stop);
                if (await TryReducedAsync(stretch.Tenant, points.Reduced(stretch.First), stop))
                {
                    await deadLetters.SettleAsync(Consumer, points.Redriven(stretch), stop);
                    return;
                }
                await WriteDeadLetterAsync(place, points.DeadLetter(stretch.First, e.Message), stop);
                count(new PartitionCounts(DeadLetters: 1));
                return;
            }
            metrics.Halved(Consumer);
            count(new PartitionCounts(HalvedWrites: 1));
            var (first, second) = stretch.Halves();
            foreach (var half in (PointStretch[])[first, second])
            {
                if (unerased is not null)
                    await unerased(stop);
                await WriteAsync(place, points, half, count, stop, unerased);
            }
        }
    }

    /// <returns>The number of stored points, or null if the tenant has no usable bucket.</returns>
    int? Count(WrittenPoints written, int sent)
    {
        if (written.Refusal is not null)
        {
            metrics.WithoutBucket(Consumer, sent);
            return null;
        }
        metrics.Expired(Consumer, written.Expired);
        return sent - written.Expired;
    }

    /// <summary>
    /// Retries a point without its custom fields, so that a rejected custom field doesn't lose the standard fields.
    /// </summary>
    async Task<bool> TryReducedAsync(string tenant, ReadOnlyMemory<byte> line, CancellationToken stop)
    {
        try
        {
            if (Count(await influx.WriteAsync(tenant, line, stop), 1) is { } stored)
                metrics.Reduced(Consumer, stored);
            return true;
        }
        catch (InfluxRefusedException)
        {
            return false;
        }
    }

    public async Task WriteDeadLetterAsync(ConsumerPartition place, DeadLetter deadLetter, CancellationToken stop)
    {
        await deadLetters.WriteAsync(place, [deadLetter], stop);
        metrics.Refused(Consumer);
    }

    public void UntrustedHeaders(string topic, int count) => metrics.UntrustedHeaders(Consumer, topic, count);

    public void Skipped(EventFault fault) => metrics.Skipped(Consumer, fault);

    public void Erased() => metrics.Erased(Consumer);
}
