using Confluent.Kafka;
using Pipeline.Operations.Replays.Points;
using Pipeline.Processors.Events;

namespace Pipeline.Processors.Replays;

/// <summary>Writes events from PostgreSQL to InfluxDB, with the same code as for Kafka records.</summary>
sealed class RowPointWriter(PointWriter points, PointFields fields) : IRowPointWriter
{
    /// <summary>A page is written as soon as it reaches either limit.</summary>
    const int MaxPageRows = 5000,
        MaxPageBytes = 4 << 20;

    readonly PointBatch _batch = fields.CreateBatch();
    readonly List<ConsumeResult<byte[], byte[]>> _records = [];

    public Task RememberFieldsAsync(string tenant, CancellationToken cancellationToken) =>
        fields.AdmitAsync(tenant, [], cancellationToken);

    public async Task WriteAsync(IAsyncEnumerable<TimedRow> rows, CancellationToken cancellationToken)
    {
        var page = new List<TimedRow>();
        var bytes = 0;
        await foreach (var row in rows.WithCancellation(cancellationToken))
        {
            page.Add(row);
            bytes += row.Record.Value!.Length;
            if (page.Count < MaxPageRows && bytes < MaxPageBytes)
                continue;
            await WriteAsync(page, cancellationToken);
            page.Clear();
            bytes = 0;
        }
        await WriteAsync(page, cancellationToken);
    }

    async Task WriteAsync(List<TimedRow> page, CancellationToken cancellationToken)
    {
        foreach (var partitionRows in page.GroupBy(r => r.Partition))
        {
            do
            {
                _records.Clear();
                _batch.Reset(_records);
                foreach (var row in partitionRows)
                    Add(row);
            } while (await fields.AdmitAsync(_batch.Fields, cancellationToken));
            foreach (var range in _batch.GroupByTenant(new HashSet<int>()))
                await points.WriteAsync(partitionRows.Key, _batch, range, _ => { }, cancellationToken);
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
                points.CountSkipped(fault);
            else
            {
                _records.Add(StoredConsumeResult.Create(new(row.Partition.Topic, row.Partition.Partition), row.Record));
                _batch.Add(_records.Count - 1, row.Record.Value!, parsed, ToOrigin(row));
            }
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            points.CountSkipped(new EventFault(FaultReason.ProcessorFailed));
        }
    }

    static EventOrigin ToOrigin(TimedRow row) =>
        new(
            row.Tenant,
            row.Tool,
            row.Record.EventId!.Value,
            row.Record.ReceivedAt.ToUnixUs(),
            row.Record.LoggedAt.ToUnixUs(),
            row.OccurredAt.ToUnixUs(),
            IsTimeCorrected: false,
            Header: default
        )
        {
            HeadersTrusted = true,
        };
}
