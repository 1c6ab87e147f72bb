namespace Pipeline.Sinks.Postgres;

/// <summary>Lists the revisions of running replays whose derived tables must be kept up to date.</summary>
/// <param name="maxLag">Leaves out replays that are more offsets than this behind the live revision.</param>
delegate Task<IReadOnlyList<string>> ReadReplayRevisions(
    NpgsqlConnection session,
    long maxLag,
    CancellationToken cancellationToken
);
