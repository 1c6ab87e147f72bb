using Pipeline.Hosting.Health;
using Pipeline.Operations.Health;
using Pipeline.Operations.Replays.Points;
using Pipeline.Sinks.Influx;

namespace Pipeline.Processors.Servers;

/// <summary>
/// Reads InfluxDB's version, and checks that it accepts writes and has the points of the stored events. A ping isn't
/// enough, because it doesn't check the token.
/// </summary>
sealed class InfluxStateReader(
    InfluxOptions options,
    KafkaOptions kafka,
    InfluxWriter writer,
    MissingPointCheck points,
    Npgsql.NpgsqlDataSource database,
    TimeProvider clock
) : IServerStateReader
{
    const int FailuresBeforeNote = 3;

    /// <summary>
    /// Less than the timeout of <see cref="ServerStates"/>, so a slow check doesn't hide the other results.
    /// </summary>
    static readonly TimeSpan CheckTimeout = TimeSpan.FromSeconds(3);

    static readonly SettingProblem MissingPoints = new(
        "some events that are stored in PostgreSQL have no point in InfluxDB, so its charts show too little",
        "run pipeline tenants rewrite, which writes the points again from PostgreSQL and needs a token that may delete points"
    );

    static readonly SettingProblem NotChecked = new(
        "the check for missing points keeps failing or timing out, so a gap in InfluxDB would not be reported",
        "check that InfluxDB responds quickly to InfluxQL queries; see docs/install/rabbitmq-and-influxdb.md#missing-points",
        IsNote: true
    );

    bool _hasMissingPoints;
    string? _whyKept;
    int _failuresInARow;

    public string Server => Dependencies.Influx;

    public async Task<IReadOnlyList<ServerState>> ReadAsync(CancellationToken cancellationToken)
    {
        var state = new ServerState(Server, options.Url!.Authority, await writer.ReadVersionAsync(cancellationToken));
        try
        {
            await writer.CheckWritableAsync(cancellationToken);
        }
        catch (InfluxUnavailableException e)
        {
            return [state with { Problem = e.Message }];
        }
        // Points can't be rewritten in InfluxDB 3.
        if (state.Version is not ['3', '.', ..])
            await CheckPointsAsync(cancellationToken);
        if (_hasMissingPoints)
            return [state with { Settings = [MissingPoints] }];
        if (_whyKept is not null)
            return [state with { Settings = [new(_whyKept, PointRewrites.Remedy)] }];
        return [_failuresInARow >= FailuresBeforeNote ? state with { Settings = [NotChecked] } : state];
    }

    async Task CheckPointsAsync(CancellationToken cancellationToken)
    {
        using var deadline = new CancellationTokenSource(CheckTimeout, clock);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            _whyKept = await PointRewrites.WhyKeptAsync(database, linked.Token);
            _hasMissingPoints = await points.RunAsync(kafka.GroupOf(Roles.EventsInflux), linked.Token);
            _failuresInARow = 0;
        }
        catch (Exception e) when (e is InfluxUnavailableException or NpgsqlException or OperationCanceledException)
        {
            _failuresInARow++;
        }
    }
}
