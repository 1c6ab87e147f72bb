namespace Pipeline.Operations.Keys;

/// <summary>An API key. Only the hash of its secret is stored.</summary>
/// <param name="Tenant">Null for all tenants.</param>
sealed record StoredKey(
    string Id,
    byte[] Hash,
    string Name,
    string Role,
    string? Tenant,
    string? UserId,
    string? ProjectId,
    DateTime? ExpiresAt
)
{
    public string MadeBy { get; init; } = "";
    public DateTime MadeAt { get; init; }
    public DateTime? LastUsedAt { get; init; }

    /// <inheritdoc cref="Caller.ProjectIds"/>
    public string[]? ProjectIds { get; init; }

    /// <inheritdoc cref="Caller.HidesPay"/>
    public bool HidesPay { get; init; }

    /// <summary>invited, active, expired, or revoked: ended early by an operator, a rotation or an erasure.</summary>
    public string State { get; init; } = "active";

    public AccessKey ToAccessKey()
    {
        var key = new AccessKey(Id, Hash, Name, Role, Tenant, UserId, ProjectId, ExpiresAt);
        return key with { Caller = key.Caller with { ProjectIds = ProjectIds, HidesPay = HidesPay } };
    }
}

/// <summary>Reads and writes <c>control.keys</c>.</summary>
sealed class KeyStore(NpgsqlDataSource database)
{
    public const string IsActive = "(expires_at IS NULL OR expires_at > clock_timestamp())";

    public const string IsInvited = "invited_until > clock_timestamp()";

    /// <summary>Revoking brings the expiry forward. The tolerance covers the clock readings of one INSERT.</summary>
    public const string Columns = $"""
        id, hash, name, role, tenant, user_id, project_id, project_ids, hides_pay, made_by, made_at, last_used_at,
        coalesce(invited_until, expires_at) AS expires_at,
        CASE WHEN {IsInvited} THEN 'invited' WHEN invited_until IS NOT NULL THEN 'expired' WHEN {IsActive} THEN 'active'
            WHEN expires_at > made_at + lasts - interval '1 minute' THEN 'expired' ELSE 'revoked' END AS state
        """;

    const string List = $"""
        SELECT {Columns} FROM control.keys
        WHERE ($1::text IS NULL OR tenant = $1)
            AND (expires_at IS NULL OR expires_at > clock_timestamp() - interval '90 days')
        ORDER BY made_at DESC, id
        """;

    const string Insert = $"""
        INSERT INTO control.keys (id, hash, name, role, tenant, user_id, project_id, expires_at, made_by, lasts,
            hides_pay)
        VALUES (@id, @hash, @name, @role, @tenant, @userId, @projectId, @expiresAt::timestamptz, @madeBy,
            @expiresAt::timestamptz - clock_timestamp(), @hidesPay)
        RETURNING {Columns}
        """;

    const string Rotate = $"""
        WITH old AS (SELECT * FROM control.keys WHERE id = $1 AND {IsActive} FOR UPDATE),
        ended AS (
            UPDATE control.keys k SET expires_at = least(k.expires_at, clock_timestamp() + $4)
                FROM old WHERE k.id = old.id
        )
        INSERT INTO control.keys (id, hash, name, role, tenant, user_id, project_id, made_by, expires_at, lasts,
            project_ids, hides_pay)
        SELECT $2, $3, name, role, tenant, user_id, project_id, $5, clock_timestamp() + lasts, lasts,
            project_ids, hides_pay OR ($6 AND user_id IS NOT NULL) FROM old
        RETURNING {Columns}
        """;

    const string Revoke = $"""
        UPDATE control.keys SET expires_at = clock_timestamp(), invitation_hash = NULL, invited_until = NULL
        WHERE id = $1 AND ({IsActive} OR {IsInvited}) RETURNING {Columns}
        """;

    const string RecordUse = """
        UPDATE control.keys k SET last_used_at = greatest(k.last_used_at, u.at)
        FROM unnest($1::text[], $2::timestamptz[]) AS u(id, at) WHERE k.id = u.id
        """;

    /// <summary>Reads the active keys.</summary>
    public Task<List<StoredKey>> ReadAsync(CancellationToken cancellationToken) =>
        database
            .Command($"SELECT {Columns} FROM control.keys WHERE {IsActive}")
            .ToListAsync<StoredKey>(cancellationToken);

    /// <summary>Returns those ids whose keys belong to the tenant, even if they are no longer active.</summary>
    public Task<string[]> FindOfTenantAsync(string[] ids, string tenant, CancellationToken cancellationToken) =>
        database
            .Command(
                "SELECT ARRAY(SELECT id FROM control.keys WHERE id = ANY ($1) AND coalesce(tenant, $3) = $2)",
                ids,
                tenant,
                Topics.DefaultTenant
            )
            .SingleAsync<string[]>(cancellationToken);

    /// <summary>Lists active and recently expired keys, newest first.</summary>
    /// <param name="tenant">Null for all tenants.</param>
    public Task<List<StoredKey>> ListAsync(string? tenant, CancellationToken cancellationToken) =>
        database.Command(List, new object?[] { tenant }).ToListAsync<StoredKey>(cancellationToken);

    public Task<StoredKey> AddAsync(StoredKey key, CancellationToken cancellationToken) =>
        database
            .NamedCommand(
                Insert,
                new
                {
                    key.Id,
                    key.Hash,
                    key.Name,
                    key.Role,
                    key.Tenant,
                    key.UserId,
                    key.ProjectId,
                    key.ExpiresAt,
                    key.MadeBy,
                    key.HidesPay,
                }
            )
            .SingleAsync<StoredKey>(cancellationToken);

    /// <summary>
    /// Creates a key with the name, permissions and lifetime of an existing one. The old key expires after the overlap,
    /// unless it would expire sooner.
    /// </summary>
    /// <returns>Null if no active key has this id.</returns>
    public Task<StoredKey?> RotateAsync(
        string id,
        (string Id, byte[] Hash) replacement,
        TimeSpan overlap,
        Caller caller,
        CancellationToken cancellationToken
    ) =>
        database
            .Command(
                Rotate,
                id,
                replacement.Id,
                replacement.Hash,
                overlap,
                caller.Name,
                !caller.Scopes.HasFlag(Scope.Pay)
            )
            .FirstOrDefaultAsync<StoredKey>(cancellationToken);

    /// <returns>Null if no active key or open invitation has this id.</returns>
    public Task<StoredKey?> RevokeAsync(string id, CancellationToken cancellationToken) =>
        database.Command(Revoke, id).FirstOrDefaultAsync<StoredKey>(cancellationToken);

    public Task RecordUseAsync(IReadOnlyDictionary<string, DateTime> used, CancellationToken cancellationToken) =>
        database.Command(RecordUse, used.Keys.ToArray(), used.Values.ToArray()).RunAsync(cancellationToken);
}
