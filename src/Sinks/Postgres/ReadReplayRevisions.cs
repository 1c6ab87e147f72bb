namespace Pipeline.Sinks.Postgres;

/// <summary>Lists the revisions of running replays whose derived tables must be kept up to date.</summary>
/// <param name="maxLag">The maximum number of offsets by which a listed replay may trail the live revision.</param>
delegate Task<IReadOnlyList<string>> ReadReplayRevisions(
    NpgsqlConnection session,
    long maxLag,
    CancellationToken cancellationToken
);
