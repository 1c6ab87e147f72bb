using NpgsqlTypes;

namespace Pipeline.Features.Connectors;

/// <summary>Creates, reads, changes and removes connectors. <see cref="Features.Connectors.Syncing.SyncStore"/> serves their syncs.</summary>
sealed class ConnectorStore(NpgsqlDataSource database)
{
    const string Undos = """
        (SELECT count(*) FROM control.undos u
            WHERE (u.tenant, u.source, u.state) = (c.tenant, c.name, 'done') AND u.finished_at > c.created_at)
        """;

    public const string AnyDue =
        $"EXISTS (SELECT FROM control.connectors c WHERE next_sync_at <= now() OR undos_seen <> {Undos})";

    const string RequestSync =
        "syncs_requested = c.syncs_requested + 1, next_sync_at = least(c.next_sync_at, clock_timestamp())";

    /// <summary>A running sync can no longer save, and notices that before the next one may start.</summary>
    const string Interrupt = """
        owner = NULL, lease_until = CASE WHEN c.lease_until IS NOT NULL
            THEN least(c.lease_until, clock_timestamp() + interval '2 seconds') END
        """;

    const string Restart =
        $", cursor = NULL, state = NULL, last_sync_at = NULL, progressed_at = clock_timestamp(), {Interrupt}";

    /// <summary>Otherwise the cursor says nothing about what is to be pulled.</summary>
    const string IsSameScope = """
        (c.kind, c.url, c.projects, c.organization)
            IS NOT DISTINCT FROM (excluded.kind, excluded.url, excluded.projects, excluded.organization)
        """;

    const string Save = $"""
        INSERT INTO control.connectors AS c
            (tenant, name, kind, url, projects, organization, poll_interval, key_id, token)
        VALUES (@tenant, @name, @kind, @url, @projects, @organization, @pollInterval, @keyId, @token)
        ON CONFLICT (tenant, name) DO UPDATE SET
            (kind, url, projects, organization, poll_interval, key_id, token)
                = (@kind, @url, @projects, @organization, @pollInterval, @keyId, @token),
            cursor = CASE WHEN {IsSameScope} THEN c.cursor END, state = CASE WHEN {IsSameScope} THEN c.state END,
            last_sync_at = CASE WHEN {IsSameScope} THEN c.last_sync_at END, progressed_at = clock_timestamp(),
            failures = 0, error_code = NULL, error_detail = NULL, {RequestSync}, {Interrupt}
        WHERE excluded.token IS NOT NULL OR c.key_id <> excluded.key_id
        RETURNING {ConnectorRow.Columns}
        """;

    /// <param name="tenant">Null for all tenants.</param>
    public Task<List<ConnectorRow>> ListAsync(string? tenant, CancellationToken cancellationToken) =>
        database
            .Command(
                $"SELECT {ConnectorRow.Columns} FROM control.connectors WHERE tenant = coalesce($1, tenant) ORDER BY 1, 2",
                (tenant, NpgsqlDbType.Text)
            )
            .ToListAsync<ConnectorRow>(cancellationToken);

    public Task<ConnectorRow?> FindAsync(string tenant, string name, CancellationToken cancellationToken) =>
        OneAsync(
            $"SELECT {ConnectorRow.Columns} FROM control.connectors WHERE tenant = $1 AND name = $2",
            tenant,
            name,
            cancellationToken
        );

    /// <summary>Creates or replaces a connector, and requests a sync.</summary>
    /// <returns>Null if it comes from the configuration and hasn't changed.</returns>
    public Task<ConnectorRow?> SaveAsync(
        ConnectorDefinition d,
        StoredToken token,
        CancellationToken cancellationToken
    ) =>
        database
            .NamedCommand(
                Save,
                new
                {
                    d.Tenant,
                    d.Name,
                    d.Kind,
                    d.Url,
                    d.Projects,
                    d.Organization,
                    d.PollInterval,
                    token.KeyId,
                    token = token.Bytes,
                }
            )
            .FirstOrDefaultAsync<ConnectorRow>(cancellationToken);

    /// <param name="isFull">Whether to pull the whole history again.</param>
    public Task<ConnectorRow?> RequestSyncAsync(
        string tenant,
        string name,
        bool isFull,
        CancellationToken cancellationToken
    ) =>
        OneAsync(
            $"""
            UPDATE control.connectors c SET {RequestSync}{(isFull ? Restart : "")}
            WHERE tenant = $1 AND name = $2 RETURNING {ConnectorRow.Columns}
            """,
            tenant,
            name,
            cancellationToken
        );

    /// <summary>An undo may have removed events that the tool still has, so its connector pulls everything again.</summary>
    public Task RestartAfterUndosAsync(CancellationToken cancellationToken) =>
        database
            .Command(
                $"UPDATE control.connectors c SET undos_seen = {Undos}, {RequestSync}{Restart} WHERE undos_seen <> {Undos}"
            )
            .RunAsync(cancellationToken);

    /// <summary>A running sync stops within a second, because it can't renew its lease.</summary>
    public Task<ConnectorRow?> RemoveAsync(string tenant, string name, CancellationToken cancellationToken) =>
        OneAsync(
            $"DELETE FROM control.connectors WHERE tenant = $1 AND name = $2 RETURNING {ConnectorRow.Columns}",
            tenant,
            name,
            cancellationToken
        );

    /// <summary>PostgreSQL would reject some invalid names, such as one with a null character.</summary>
    async Task<ConnectorRow?> OneAsync(string sql, string tenant, string name, CancellationToken cancellationToken) =>
        ConnectorDefinition.IsName(name)
            ? await database.Command(sql, tenant, name).FirstOrDefaultAsync<ConnectorRow>(cancellationToken)
            : null;
}
