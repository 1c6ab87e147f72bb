using Confluent.Kafka;
using Pipeline.Contracts.Events;
using Pipeline.Operations.Replays.Points;
using Pipeline.Processors.Events;

namespace Pipeline.Processors.Replays;

/// <summary>Writes events from PostgreSQL to InfluxDB, with the same code as for Kafka records.</summary>
sealed class RowPoints(PointWriter points) : IRowPointWriter
{
    /// <summary>A page is written as soon as it reaches either limit.</summary>
    const int RowsMax = 5000,
        BytesMax = 4 << 20;

    readonly PointBatch _batch = new();
    readonly List<ConsumeResult<byte[], byte[]>> _records = [];

    public async Task WriteAsync(IAsyncEnumerable<TimedRow> rows, CancellationToken stop)
    {
        var page = new List<TimedRow>();
        var bytes = 0;
        await foreach (var row in rows.WithCancellation(stop))
        {
            page.Add(row);
            bytes += row.Record.Value!.Length;
            if (page.Count < RowsMax && bytes < BytesMax)
                continue;
            await WriteAsync(page, stop);
            page.Clear();
            bytes = 0;
        }
        await WriteAsync(page, stop);
    }

    async Task WriteAsync(List<TimedRow> page, CancellationToken stop)
    {
        foreach (var log in page.GroupBy(r => r.Partition))
        {
            _records.Clear();
            _batch.Reset(_records);
            foreach (var row in log)
                Add(row);
            foreach (var stretch in _batch.Arrange(new HashSet<int>()))
                await points.WriteAsync(log.Key, _batch, stretch, _ => { }, stop);
        }
    }

    /// <summary>
    /// Adds a row's point. An event that fails the current validation rules is skipped, as a new event would be. An
    /// event that triggers a bug is skipped too, because events-influx has already stored its dead letter.
    /// </summary>
    void Add(TimedRow row)
    {
        try
        {
            var parsed = default(ParsedEvent);
            if (EventParser.Parse(row.Record.Value!, ref parsed) is { Exists: true } fault)
                points.Skipped(fault);
            else
            {
                _records.Add(StoredResult.Of(new(row.Partition.Topic, row.Partition.Partition), row.Record));
                _batch.Add(_records.Count - 1, row.Record.Value!, parsed, Origin(row));
            }
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            points.Skipped(new EventFault(FaultReason.ProcessorFailed));
        }
    }

    static EventOrigin Origin(TimedRow row) =>
        new(
            row.Tenant,
            row.Tool,
            row.Record.EventId!.Value,
            Us(row.Record.ReceivedAt),
            Us(row.Record.LoggedAt),
            Us(row.OccurredAt),
            Corrected: false,
            Header: default
        )
        {
            HeadersTrusted = true,
        };

    static long Us(DateTime time) => (time - DateTime.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond;
}
