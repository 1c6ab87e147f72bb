using System.Diagnostics.Metrics;

namespace Pipeline.Sinks.Postgres;

/// <summary>
/// Measures the skew between this host's clock and PostgreSQL's, and checks that the server accepts writes. Receipt
/// times come from this host's clock, so skew corrupts no data but shifts the statistics that use them.
/// </summary>
sealed class ClockSkew
{
    public const string MeterName = "Pipeline.Postgres";

    const string ProbeSql =
        "SELECT clock_timestamp(), current_setting('transaction_read_only')::bool, pg_is_in_recovery()";

    readonly NpgsqlDataSource _database;
    readonly TimeProvider _clock;

    public ClockSkew(NpgsqlDataSource database, TimeProvider clock, IMeterFactory meters)
    {
        (_database, _clock) = (database, clock);
        meters
            .Create(MeterName)
            .CreateObservableGauge(
                "pipeline_clock_skew_seconds",
                Measure,
                "s",
                "This host's clock minus PostgreSQL's. A positive value means that this host is ahead."
            );
    }

    /// <summary>A second pool for the same server, which is also cleared if the server is read-only.</summary>
    public NpgsqlDataSource? SecondaryPool { get; set; }

    /// <summary>This host's clock minus PostgreSQL's, or null before the first successful probe.</summary>
    public double? Seconds { get; private set; }

    /// <summary>
    /// Measures the skew. If the server is read-only, such as after a failover or with a full disk, this clears the
    /// pools so that new connections reach the current primary. Pooled connections could otherwise stay read-only for
    /// an hour.
    /// </summary>
    /// <exception cref="InvalidOperationException">The server doesn't accept writes.</exception>
    public async Task ProbeAsync(CancellationToken cancellationToken)
    {
        await using var command = _database.CreateCommand(ProbeSql);
        var before = _clock.GetUtcNow();
        await using var reader = await ExecuteAsync(command, cancellationToken);
        await reader.ReadAsync(cancellationToken);
        var after = _clock.GetUtcNow();
        if (reader.GetBoolean(1))
        {
            _database.Clear();
            SecondaryPool?.Clear();
            var reason = reader.GetBoolean(2) ? "it is a standby" : "it is in read-only mode";
            throw new InvalidOperationException($"PostgreSQL does not accept writes because {reason}.");
        }
        var serverTime = reader.GetDateTime(0);
        // The server read its clock during the round trip, so any time in that interval counts as no skew.
        Seconds =
            serverTime < before ? (before - serverTime).TotalSeconds
            : serverTime > after ? (after - serverTime).TotalSeconds
            : 0;
    }

    /// <summary>
    /// Runs the probe and explains pooler errors. The probe runs every few seconds, so it is usually the first query to
    /// fail if a pooler loses prepared statements.
    /// </summary>
    static async Task<NpgsqlDataReader> ExecuteAsync(NpgsqlCommand command, CancellationToken cancellationToken)
    {
        try
        {
            return await command.ExecuteReaderAsync(cancellationToken);
        }
        catch (PostgresException e) when (PostgresErrors.IsFromPooler(e))
        {
            throw new InvalidOperationException(PostgresErrors.Describe(e), e);
        }
    }

    IEnumerable<Measurement<double>> Measure() => Seconds is { } seconds ? [new Measurement<double>(seconds)] : [];
}
