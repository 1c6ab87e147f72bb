namespace Pipeline.Operations.Replays.Points;

/// <summary>
/// Writes the InfluxDB points of stored events. The host implements it with the code that writes live points.
/// </summary>
interface IRowPointWriter
{
    /// <summary>Call this before deleting points, so that the bucket's fields stay exempt from the limit on fields.</summary>
    Task RememberFieldsAsync(string tenant, CancellationToken cancellationToken);

    Task WriteAsync(IAsyncEnumerable<TimedRow> rows, CancellationToken cancellationToken);
}
