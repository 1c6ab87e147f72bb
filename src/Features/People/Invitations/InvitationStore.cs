using System.Security.Cryptography;
using Pipeline.Operations.Audit;
using Pipeline.Operations.Keys;

namespace Pipeline.Features.People.Invitations;

/// <summary>The key that an invitation becomes.</summary>
sealed record NewInvitation(string Name, string Role, string? UserId, string[]? ProjectIds)
{
    /// <summary>A key's name can reach the audit log, which erasures don't change, so it doesn't name the person.</summary>
    public static NewInvitation ForAnnotator(string userId) => new("annotator", "reader", userId, null);

    public static NewInvitation ForClient(string name, string[] projectIds) => new(name, "client", null, projectIds);
}

/// <summary>
/// An invitation is a row of <c>control.keys</c> that has no key yet. Redeeming, revoking and erasing all update that
/// row, so its lock orders them.
/// </summary>
sealed class InvitationStore(NpgsqlDataSource database, AuditLog audit)
{
    const string List = $"""
        SELECT {KeyStore.Columns} FROM control.keys
        WHERE tenant = $1 AND ({KeyStore.IsActive} OR {KeyStore.IsInvited}) ORDER BY made_at DESC, id
        """;

    const string Insert = $"""
        INSERT INTO control.keys (id, name, role, tenant, user_id, project_ids, made_by, invitation_hash,
            invited_until, hash, expires_at)
        VALUES (@id, @name, @role, @tenant, @userId, @projectIds, @madeBy, @invitationHash, now() + @lifetime, '',
            now() - interval '1 day')
        RETURNING {KeyStore.Columns}
        """;

    const string IsRedeemable = $"invitation_hash = $1 AND {KeyStore.IsInvited}";

    const string Redeem = $"""
        UPDATE control.keys SET hash = $2, expires_at = NULL, invitation_hash = NULL, invited_until = NULL,
            last_used_at = now()
        WHERE {IsRedeemable}
        """;

    /// <summary>Lists the active keys and open invitations of annotators and clients, newest first.</summary>
    public async Task<List<StoredKey>> ListGrantsAsync(string tenant, CancellationToken cancellationToken) =>
        (await database.Command(List, tenant).ToListAsync<StoredKey>(cancellationToken)).FindAll(key =>
            Rights.TryRead(key.Role, out var scopes) && scopes == (key.UserId is null ? Scope.Progress : Scope.Figures)
        );

    public async Task<(StoredKey Key, string Secret)> CreateAsync(
        NewInvitation invitation,
        Caller caller,
        int days,
        CancellationToken cancellationToken
    )
    {
        // Mail programs may leave a final hyphen out of a link, so the secret isn't base64.
        var secret = $"pli_{RandomNumberGenerator.GetHexString(48, lowercase: true)}";
        var key = await database
            .NamedCommand(
                Insert,
                new
                {
                    id = NewKeyText.NewId(),
                    invitation.Name,
                    invitation.Role,
                    tenant = caller.ActsFor,
                    invitation.UserId,
                    invitation.ProjectIds,
                    madeBy = caller.Name,
                    invitationHash = NewKeyText.HashOf(secret),
                    lifetime = TimeSpan.FromDays(days),
                }
            )
            .SingleAsync<StoredKey>(cancellationToken);
        return (key, secret);
    }

    /// <summary>The audit entry commits with the key, so a failure doesn't use up the invitation.</summary>
    /// <param name="path">The request's path, for the audit log.</param>
    /// <returns>The new key, or null if no open invitation has this secret.</returns>
    public async Task<string?> RedeemAsync(string secret, string path, CancellationToken cancellationToken)
    {
        var hash = NewKeyText.HashOf(secret);
        var invitation = await database
            .Command($"SELECT {KeyStore.Columns} FROM control.keys WHERE {IsRedeemable}", hash)
            .FirstOrDefaultAsync<StoredKey>(cancellationToken);
        if (invitation is null)
            return null;
        var key = NewKeyText.Make(invitation.Id);
        var entry = new NewAuditEntry($"invitation ({key.Id})", HttpMethods.Post, path, "")
        {
            Status = StatusCodes.Status200OK,
            UserHash = invitation.UserId is { } user
                ? await audit.HashUserAsync(invitation.Tenant!, user, cancellationToken)
                : null,
        };
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        await using var transaction = await session.BeginTransactionAsync(cancellationToken);
        if (await session.Command(Redeem, hash, key.Hash).RunAsync(cancellationToken) == 0)
            return null;
        await audit.RecordAsync(session, entry, cancellationToken);
        await transaction.CommitAsync(cancellationToken);
        return key.Text;
    }
}
