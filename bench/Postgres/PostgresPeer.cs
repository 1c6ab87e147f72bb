namespace Pipeline.Benchmarks.Postgres;

/// <summary>Another product that copies a topic into PostgreSQL.</summary>
/// <param name="Events">It is stopped after this many, because the query that counts its rows gets slower.</param>
/// <param name="CreateTable">Null if it creates its own table.</param>
sealed record PostgresPeer(string Name, string Configuration, string Table, int Events, string? CreateTable)
{
    public static readonly PostgresPeer RedpandaConnect = new(
        "Redpanda Connect",
        "redpanda-connect-postgres.yaml",
        "peer_events",
        100_000,
        """
        CREATE TABLE peer_events (event_id text PRIMARY KEY, event_type text, ts timestamptz, user_id text,
            project_id text, tool text, data jsonb)
        """
    );

    public static readonly PostgresPeer[] All =
    [
        RedpandaConnect,
        new("Telegraf", "telegraf-postgres.conf", "telegraf_events", 150_000, null),
    ];

    /// <returns>Events per second.</returns>
    public async Task<double> MeasureAsync(Servers servers, Backlog backlog)
    {
        await using var database = await BenchDatabase.CreateAsync(servers);
        await using var peer = await StartAsync(servers, backlog.Topic, database);
        var progress = new Progress();
        // Telegraf's configuration rejects events without a duration or a result, which are a third of a team's.
        var events = Math.Min(Events, backlog.Count / 2);
        for (long stored = 0; stored < events; )
        {
            if (!progress.Alive)
                throw new InvalidOperationException($"{Name} stopped at {stored} of {events}:\n{peer.LastLines}");
            await Task.Delay(100);
            progress.Note(stored = await database.CountAsync($"SELECT count(*) FROM {Table}"));
        }
        return progress.Rate;
    }

    public async Task<HostProcess> StartAsync(
        Servers servers,
        string topic,
        BenchDatabase database,
        params string[] overrides
    )
    {
        if (CreateTable is not null)
            await database.CountAsync(CreateTable);
        var uri = new Uri(database.Uri);
        var user = uri.UserInfo.Split(':');
        return HostProcess.Peer(
            servers,
            Configuration,
            new()
            {
                ["KAFKA"] = servers.Kafka,
                ["TOPIC"] = topic,
                ["GROUP"] = $"{Guid.NewGuid():N}",
                ["TABLE"] = Table,
                ["POSTGRES_URL"] = database.Uri + "?sslmode=disable",
                ["POSTGRES"] =
                    $"host={uri.Host} port={uri.Port} user={user[0]} password={user[1]} dbname={uri.AbsolutePath.TrimStart('/')} sslmode=disable",
            },
            overrides
        )!;
    }
}
