using Pipeline.Features.Connectors.Tools;

namespace Pipeline.Features.Connectors.Syncing;

/// <summary>Leases connectors to syncs. Only the sync that owns a connector's lease can write its row.</summary>
sealed class SyncStore(NpgsqlDataSource database)
{
    /// <summary>How long the connector of a killed process waits for another one.</summary>
    const string Duration = "interval '15 seconds'";

    /// <returns>Null if none of the connectors with these keys is due.</returns>
    public Task<ConnectorRow?> TakeAsync(string[] keyIds, CancellationToken cancellationToken) =>
        database
            .Command(
                $"""
                UPDATE control.connectors SET {Lease.Acquire("gen_random_uuid()", Duration)} WHERE (tenant, name) = (
                    SELECT tenant, name FROM control.connectors
                    WHERE key_id = ANY ($1) AND kind = ANY ($2) AND next_sync_at <= clock_timestamp() AND {Lease.IsExpired}
                    ORDER BY next_sync_at LIMIT 1 FOR UPDATE SKIP LOCKED)
                RETURNING {ConnectorRow.Columns}
                """,
                keyIds,
                ToolKind.All.Select(k => k.Name).ToArray()
            )
            .FirstOrDefaultAsync<ConnectorRow>(cancellationToken);

    /// <summary>
    /// Sets the error of connectors that no process has taken, and whose key this one lacks. They stay due, so a
    /// process that has the key takes them as soon as it starts.
    /// </summary>
    public Task FailOrphansAsync(string[] keyIds, CancellationToken cancellationToken) =>
        database
            .Command(
                $"""
                UPDATE control.connectors SET syncs_done = syncs_requested,
                    error_code = CASE WHEN token IS NULL THEN $2 ELSE $4 END,
                    error_detail = CASE WHEN token IS NULL THEN $3 ELSE $5 END
                WHERE key_id <> ALL ($1) AND greatest(next_sync_at, lease_until) < clock_timestamp() - {Duration}
                    AND (syncs_done < syncs_requested OR coalesce(error_detail, '') NOT IN ($3, $5))
                """,
                keyIds,
                ConfiguredConnectors.Missing,
                ConfiguredConnectors.MissingMessage,
                TokenCipher.Unreadable,
                TokenCipher.UnreadableMessage
            )
            .RunAsync(cancellationToken);

    /// <returns>The owners that still have their leases.</returns>
    public Task<List<Guid>> RenewAsync(IEnumerable<Guid> owners, CancellationToken cancellationToken) =>
        database
            .Command(
                $"UPDATE control.connectors SET {Lease.Renew(Duration)} WHERE owner = ANY ($1) RETURNING owner",
                owners.ToArray()
            )
            .ToListAsync<Guid>(cancellationToken);

    public Task ReleaseAsync(ConnectorRow row, CancellationToken cancellationToken) =>
        UpdateAsync(row, Lease.Release, [], cancellationToken);

    /// <exception cref="LeaseLostException">The connector was changed, removed or taken over.</exception>
    public Task SaveAsync(ConnectorRow row, string? cursor, SyncState state, CancellationToken cancellationToken) =>
        UpdateAsync(
            row,
            "cursor = $2::text::json, state = $3::text::json, progressed_at = clock_timestamp()",
            [cursor, JsonSerializer.Serialize(state, ApiJson.Options)],
            cancellationToken
        );

    /// <inheritdoc cref="SaveAsync"/>
    public Task SaveTokenAsync(ConnectorRow row, StoredToken token, CancellationToken cancellationToken) =>
        UpdateAsync(row, "key_id = $2, token = $3", [token.KeyId, token.Bytes], cancellationToken);

    /// <summary>Records the outcome and releases the lease. A sync that was requested meanwhile is due at once.</summary>
    /// <param name="delay">The time until the next poll.</param>
    /// <inheritdoc cref="SaveAsync"/>
    public Task FinishAsync(
        ConnectorRow row,
        ToolException? error,
        TimeSpan delay,
        CancellationToken cancellationToken
    ) =>
        UpdateAsync(
            row,
            $"""
            {Lease.Release}, syncs_done = $2, error_code = $4::text, error_detail = $5::text,
            next_sync_at = clock_timestamp() + CASE WHEN syncs_requested > $2 THEN interval '0' ELSE $3 END,
            {(error is null ? "failures = 0, last_sync_at = clock_timestamp()" : "failures = failures + 1")}
            """,
            [row.SyncsRequested, delay, error?.Code, error?.Message],
            cancellationToken
        );

    async Task UpdateAsync(ConnectorRow row, string set, object?[] values, CancellationToken cancellationToken)
    {
        var update = database.Command(
            $"UPDATE control.connectors SET {set} WHERE owner = $1",
            (object?[])[row.Owner, .. values]
        );
        if (await update.RunAsync(cancellationToken) == 0)
            throw new LeaseLostException();
    }
}

sealed class LeaseLostException : Exception;

sealed class SyncLeases(SyncStore store, TimeProvider clock, ILogger<SyncLeases> log) : LeaseRenewer<Guid>(clock, log)
{
    protected override string FailureMessage =>
        "Ingest can't renew the leases of its connectors. Another Ingest may take them over.";

    protected override async Task<IReadOnlyList<Guid>> RenewAsync(
        IReadOnlyCollection<Guid> keys,
        CancellationToken cancellationToken
    ) => [.. keys.Except(await store.RenewAsync(keys, cancellationToken))];
}
