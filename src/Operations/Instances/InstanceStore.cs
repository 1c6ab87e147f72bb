namespace Pipeline.Operations.Instances;

/// <summary>Reads and writes the processes' heartbeats in <c>control.instances</c>, by PostgreSQL's clock.</summary>
sealed class InstanceStore(NpgsqlDataSource database)
{
    public static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(3);

    static readonly TimeSpan LiveFor = HeartbeatInterval * 5,
        KeptFor = TimeSpan.FromHours(1);

    const string Save = """
        WITH expired AS (DELETE FROM control.instances WHERE id <> $1 AND seen_at < now() - $3)
        INSERT INTO control.instances (id, seen_at, heartbeat) VALUES ($1, now(), $2::text::json)
        ON CONFLICT (id) DO UPDATE SET seen_at = excluded.seen_at, heartbeat = excluded.heartbeat
        """;

    const string List = """
        SELECT heartbeat::text, seen_at, seen_at > now() - $1 FROM control.instances
        WHERE seen_at > now() - $2 ORDER BY seen_at DESC
        """;

    public Task SaveAsync(Guid id, Heartbeat heartbeat, CancellationToken cancellationToken) =>
        database
            .Command(Save, id, JsonSerializer.Serialize(heartbeat, ApiJson.Options), KeptFor)
            .RunAsync(cancellationToken);

    public Task RemoveAsync(Guid id, CancellationToken cancellationToken) =>
        database.Command("DELETE FROM control.instances WHERE id = $1", id).RunAsync(cancellationToken);

    /// <summary>
    /// Lists the live processes and the silent ones that have not been replaced, newest heartbeat first. A process
    /// is replaced when all its roles have more recent heartbeats, as after a crash and a restart.
    /// </summary>
    public async Task<List<Instance>> ListAsync(CancellationToken cancellationToken)
    {
        var rows = await database
            .Command(List, LiveFor, KeptFor)
            .ToListAsync<(string, DateTime, bool)>(cancellationToken);
        var (instances, roles) = (new List<Instance>(), new HashSet<string>());
        foreach (var (json, seenAt, isLive) in rows)
        {
            var heartbeat = JsonSerializer.Deserialize<Heartbeat>(json, ApiJson.Options)!;
            if (isLive || !roles.IsSupersetOf(heartbeat.Roles))
                instances.Add(new Instance(heartbeat, seenAt, isLive));
            // The role analysis includes the role engine.
            roles.UnionWith(heartbeat.IsEngine ? [.. heartbeat.Roles, "engine"] : heartbeat.Roles);
        }
        return instances;
    }
}
