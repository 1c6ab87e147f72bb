using Pipeline.Metrics;
using Pipeline.Operations.Replays.History;
using Pipeline.Sinks.Queries;

namespace Pipeline.Operations.Replays.Diff;

/// <summary>A metric of the statistics API, over all time, that a promotion would change.</summary>
/// <param name="UserId">Null for the whole tenant.</param>
sealed record MetricChange(string Metric, string Tenant, string? UserId, double? Live, double? Replay)
{
    /// <summary>The user's display name, if there is one.</summary>
    public string? UserName { get; init; }
}

/// <summary>
/// Runs the statistics API's own queries and formulas on two revisions, so no metric can be left out.
/// </summary>
static class MetricChanges
{
    const int PeoplePerMetric = 10;

    const string NamesSql = "SELECT id, name FROM control.names WHERE tenant = $1 AND kind = 'user'";

    /// <returns>
    /// The totals of each tenant with differences, then its users who change most. Data quality comes last.
    /// </returns>
    public static async Task<List<MetricChange>> ReadAsync(
        NpgsqlConnection session,
        string replay,
        string live,
        double tolerance,
        CancellationToken cancellationToken
    )
    {
        var tenants = await session
            .Command("SELECT DISTINCT tenant FROM compared WHERE differs ORDER BY 1")
            .ToListAsync<string>(cancellationToken);
        var changes = new List<MetricChange>();
        foreach (var tenant in tenants)
        {
            var query = new MetricsQuery(tenant, null, null) { Split = MetricsSplit.User };
            var before = await ReadAsync(session, live, query, cancellationToken);
            var after = await ReadAsync(session, replay, query, cancellationToken);
            var names = (
                await session.Command(NamesSql, tenant).ToListAsync<(string Id, string Name)>(cancellationToken)
            ).ToDictionary();
            IEnumerable<MetricChange> Compare(string? user, MetricValues one, MetricValues other) =>
                MetricCatalog
                    .All.Select(m => new MetricChange(m.Name, tenant, user, m.Of(one), m.Of(other)))
                    .Where(c => Differs(c, tolerance))
                    .Select(c => c with { UserName = user is null ? null : names.GetValueOrDefault(user) });
            changes.AddRange(Compare(null, before.Values(), after.Values()));
            changes.AddRange(
                before
                    .Parts.Union(after.Parts)
                    .Order(StringComparer.Ordinal)
                    .SelectMany(user => Compare(user, before.Values(user), after.Values(user)))
                    .GroupBy(c => c.Metric)
                    .SelectMany(m =>
                        m.OrderByDescending(c => Math.Abs((c.Live ?? 0) - (c.Replay ?? 0))).Take(PeoplePerMetric)
                    )
            );
        }
        var quality = session.Command(LiveCarryOver.QualityChanges.In(replay, live));
        quality.CommandTimeout = 0;
        var rows = await quality.ToListAsync<(string Tenant, string Name, double Live, double Replay)>(
            cancellationToken
        );
        changes.AddRange(
            rows.Select(r => new MetricChange(r.Name, r.Tenant, null, r.Live, r.Replay))
                .Where(c => Differs(c, tolerance))
        );
        return changes;
    }

    static async Task<MetricsResult> ReadAsync(
        NpgsqlConnection session,
        string revision,
        MetricsQuery query,
        CancellationToken cancellationToken
    )
    {
        await using var batch = new NpgsqlBatch(session) { Timeout = 0 };
        MetricsReader.AddStatements(batch, query, withTasks: true);
        foreach (var command in batch.BatchCommands)
            command.CommandText = ComparedTasks.ReadFrom(revision, command.CommandText);
        return await MetricsReader.ExecuteAsync(batch, query, cancellationToken);
    }

    static bool Differs(MetricChange change, double tolerance) =>
        change is { Live: { } live, Replay: { } replay }
            ? Math.Abs(live - replay) > tolerance * Math.Max(Math.Abs(live), Math.Abs(replay))
            : change.Live != change.Replay;
}
