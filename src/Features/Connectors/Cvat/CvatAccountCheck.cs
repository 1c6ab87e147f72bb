using Pipeline.Features.Connectors.Tools;

namespace Pipeline.Features.Connectors.Cvat;

/// <summary>Finds out whether the account may export events, and whose events it then gets.</summary>
sealed class CvatAccountCheck(CvatApi api, CvatExports exports, bool hasOrganization)
{
    /// <param name="user">The response of <c>/api/users/self</c>.</param>
    public async Task<ToolAccount> RunAsync(JsonElement user, DateTimeOffset now, CancellationToken cancellationToken)
    {
        var probe = new CvatExportQuery(now.AddSeconds(-1), now);
        if (await ReadServerAsync("plugins", "ANALYTICS", cancellationToken) is { ValueKind: JsonValueKind.False })
            await RequireExportAsync(probe, cancellationToken);
        else
            // Only starting an export shows whether the token may. Its result isn't needed.
            await exports.StartAsync(probe, cancellationToken);
        return new ToolAccount(
            user.GetProperty("username").GetString()!,
            (await ReadServerAsync("about", "version", cancellationToken))?.ToString(),
            OwnWorkOnly: !await SeesOthersAsync(user, probe, cancellationToken)
        );
    }

    /// <summary><c>CVAT_ANALYTICS</c> only controls the log viewer, so a CVAT without it may still have events.</summary>
    async Task RequireExportAsync(CvatExportQuery probe, CancellationToken cancellationToken)
    {
        try
        {
            await using var file = await exports.ExportAsync(probe, cancellationToken);
        }
        catch (ToolException e) when (e.Code == CvatExports.FailedCode)
        {
            throw CvatExports.NoAnalytics();
        }
    }

    /// <summary>Follows cvat/apps/events/rules/events.rego. CVAT limits an export without reporting it.</summary>
    async Task<bool> SeesOthersAsync(JsonElement user, CvatExportQuery probe, CancellationToken cancellationToken)
    {
        var groups = CvatApi.Field(user, "groups")?.EnumerateArray().Select(g => g.GetString()).ToList() ?? [];
        if (groups.Contains("admin") || CvatApi.Field(user, "is_superuser")?.GetBoolean() == true)
            return true;
        if (!hasOrganization || groups is ["worker"])
            return false;
        var userId = CvatApi.IdOf(user);
        if (await CvatApi.OptionalAsync(() => FindRoleAsync(userId, cancellationToken)) is { } role)
            return role is "owner" or "maintainer";
        try
        {
            // A limited account may not name another user, even one who doesn't exist.
            await exports.StartAsync(probe with { UserId = userId + 1 }, cancellationToken);
            return true;
        }
        catch (ToolException e) when (e.Code == ToolException.Forbidden)
        {
            return false;
        }
    }

    async Task<string?> FindRoleAsync(long userId, CancellationToken cancellationToken)
    {
        await foreach (var page in api.ListAsync("memberships", [], cancellationToken))
        foreach (var membership in page)
            if (CvatApi.Field(membership, "user") is { } member && CvatApi.IdOf(member) == userId)
                return membership.GetProperty("role").GetString();
        return null;
    }

    Task<JsonElement?> ReadServerAsync(string resource, string field, CancellationToken cancellationToken) =>
        CvatApi.OptionalAsync(async () =>
            CvatApi.Field((await api.Http.GetAsync($"api/server/{resource}", cancellationToken)).RequireJson(), field)
        );
}
