namespace Pipeline.Operations.Replays.Points;

/// <summary>A feature's changes to stored InfluxDB points. They never overlap with the rewrite after a promotion.</summary>
interface IPointCorrection
{
    Task<bool> AnyDueAsync(NpgsqlDataSource database, CancellationToken cancellationToken);

    Task RunAsync(PointRewriteSession session, CancellationToken cancellationToken);
}
