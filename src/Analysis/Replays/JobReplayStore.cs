namespace Pipeline.Analysis.Replays;

/// <summary>Creates, reads and discards the rows of <c>control.request_replays</c>.</summary>
sealed class JobReplayStore(NpgsqlDataSource database)
{
    const string Columns = """
        name, state, note, algorithm, as_algorithm, tenant, logged_from, logged_to, requests_max, rate_max,
        executed, kept_bytes, requested_at, started_at, finished_at,
        (SELECT coalesce(sum(next_offset - starts_at), 0)::bigint
            FROM control.request_replay_logs WHERE replay = name) AS records_read,
        (SELECT coalesce(sum(greatest(0, ends_at - next_offset)), 0)::bigint
            FROM control.request_replay_logs WHERE replay = name) AS records_left
        """;

    const string CreateSql = $"""
        INSERT INTO control.request_replays
            (name, state, algorithm, as_algorithm, tenant, logged_from, logged_to, requests_max, rate_max)
        VALUES (coalesce(@name, 'requests-' || nextval('control.request_replay_numbers')), 'requested',
            @algorithm, @asAlgorithm, @tenant, @from, @to, @maxJobs, @maxRate)
        ON CONFLICT DO NOTHING RETURNING {Columns}
        """;

    public Task<List<JobReplay>> ListAsync(CancellationToken cancellationToken) =>
        database
            .Command($"SELECT {Columns} FROM control.request_replays ORDER BY requested_at DESC, name")
            .ToListAsync<JobReplay>(cancellationToken);

    public async Task<JobReplay?> FindAsync(string name, CancellationToken cancellationToken) =>
        JobReplay.IsValidName(name)
            ? await database
                .Command($"SELECT {Columns} FROM control.request_replays WHERE name = $1", name)
                .FirstOrDefaultAsync<JobReplay>(cancellationToken)
            : null;

    /// <param name="name">Null to generate one.</param>
    /// <returns>Null if the name is taken.</returns>
    public async Task<JobReplay?> CreateAsync(
        string? name,
        JobReplayScope scope,
        int maxJobs,
        int? maxRate,
        CancellationToken cancellationToken
    )
    {
        while (true)
        {
            var replay = await database
                .NamedCommand(
                    CreateSql,
                    new
                    {
                        name,
                        scope.Algorithm,
                        scope.AsAlgorithm,
                        scope.Tenant,
                        scope.From,
                        scope.To,
                        maxJobs,
                        maxRate,
                    }
                )
                .FirstOrDefaultAsync<JobReplay>(cancellationToken);
            // If a generated name is already taken, retry with the next number.
            if (replay is not null || name is not null)
                return replay;
        }
    }

    /// <summary>Marks the replay for deletion. Its worker stops within a second.</summary>
    public Task DiscardAsync(string name, CancellationToken cancellationToken) =>
        database
            .Command("UPDATE control.request_replays SET state = 'discarding' WHERE name = $1", name)
            .RunAsync(cancellationToken);
}
