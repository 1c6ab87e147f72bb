using Pipeline.Operations.Replays.History;
using Pipeline.Operations.Replays.Points;
using Pipeline.Operations.Replays.Reading;

namespace Pipeline.Operations.Replays;

static class ReplayServices
{
    /// <summary>The worker, and the stores that the host's replay consumers use.</summary>
    public static void AddReplays(this IServiceCollection services)
    {
        services.AddSingleton<ReplayStore>().AddSingleton<ReplayPositions>();
        services.AddSingleton<StoredRecords>().AddSingleton<LiveCopies>();
        services.AddSessions(ReplayWorker.Sessions, commandTimeout: 0);
        services.AddSingleton<ReplayPlanner>().AddHostedService<ReplayWorker>();
    }

    /// <summary>Rewrites InfluxDB's points after a promotion or an undo, in any process that writes them.</summary>
    public static void AddPointRewrites<TWriter>(this IServiceCollection services)
        where TWriter : class, IRowPointWriter
    {
        // Indexing a week of rows can take long.
        services.AddSessions(PointRewriteWorker.Sessions, commandTimeout: 0);
        services.AddSingleton<IRowPointWriter, TWriter>().AddSingleton<PointRewriter>().AddSingleton<OwnPointDeleter>();
        services.AddHostedService<PointRewriteWorker>();
    }
}
