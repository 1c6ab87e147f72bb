using Pipeline.Features.Connectors.Tools;
using Pipeline.Features.Imports;

namespace Pipeline.Features.Connectors.Api;

/// <summary>Checks a connector against its tool, and then saves it.</summary>
sealed class ConnectorSetup(
    ConnectorStore store,
    ConfiguredConnectors configured,
    TokenCipher cipher,
    TimeProvider clock
)
{
    /// <summary>Someone is waiting for the response.</summary>
    static readonly TimeSpan CheckTimeout = TimeSpan.FromSeconds(50);

    public static Problem Configured(string name) =>
        new(409, "connector_configured", $"{name} is defined in Pipeline:Connectors:Sources. Change it there.");

    /// <param name="token">Null to keep the stored one.</param>
    /// <param name="hasMoved">Confirms that a new URL is the same installation of the tool.</param>
    public async Task<IResult> SaveAsync(
        ConnectorDefinition definition,
        string? token,
        bool isDryRun,
        bool hasMoved,
        CancellationToken cancellationToken
    )
    {
        var (tenant, name) = (definition.Tenant, definition.Name);
        if (configured.Contains(tenant, name) && !isDryRun)
            return Configured(name);
        var existing = await store.FindAsync(tenant, name, cancellationToken);
        if (existing is not null && existing.Kind != definition.Kind)
            return new Problem(
                409,
                "connector_exists",
                $"{name} is a connector for {existing.Kind}. Choose another name."
            );
        // Otherwise an admin who doesn't know the token could have it sent to their own server.
        if (token is null && (existing?.Token is null || existing.Url != definition.Url))
            return Problem.InvalidParameter(
                "token",
                $"is required for a new connector or a new URL. {definition.Tool.TokenHelp}"
            );
        // Both installations number their people and tasks from 1, so the work of two people would become one's.
        if (existing is not null && existing.Url != definition.Url && !isDryRun && !hasMoved)
            return new Problem(
                409,
                "connector_exists",
                $"{name} is the connector of {existing.Url}. Choose another name. "
                    + "If the same installation has a new address, confirm that with --moved or moved=true."
            );
        try
        {
            token ??= cipher.Decrypt(definition, new StoredToken(existing!.KeyId, existing.Token));
            var check = await CheckAsync(definition, token, cancellationToken);
            if (existing is not null && existing.Url != definition.Url)
                check = check with { Warnings = [.. check.Warnings, AddressChanged(existing)] };
            if (isDryRun)
                return Results.Json(check, ApiJson.Options);
            var saved = await store.SaveAsync(definition, cipher.Encrypt(definition, token), cancellationToken);
            return Results.Json(
                check with
                {
                    Connector = ConnectorStatus.Of(saved!),
                },
                ApiJson.Options,
                statusCode: existing is null ? StatusCodes.Status201Created : StatusCodes.Status200OK
            );
        }
        catch (Exception e) when (ToolException.From(e, definition.Tool) is { } failure)
        {
            var status = failure.Code switch
            {
                ToolException.Unreachable
                or ToolException.TimedOut
                or ToolException.Failed
                or ToolException.RateLimited => 502,
                TokenCipher.NoKey => 500,
                _ => 400,
            };
            return new Problem(status, failure.Code, failure.Message) { RetryAfter = failure.RetryAfter };
        }
    }

    static ImportWarning AddressChanged(ConnectorRow existing) =>
        new(
            "address_changed",
            $"This replaces {existing.Url} as the address of {existing.Name}. If the new address is another "
                + "installation, give its connector another name, or the people and tasks of both get mixed up."
        );

    async Task<ConnectorCheck> CheckAsync(
        ConnectorDefinition definition,
        string token,
        CancellationToken cancellationToken
    )
    {
        using var deadline = new CancellationTokenSource(CheckTimeout, clock);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, deadline.Token);
        try
        {
            var client = definition.Tool.CreateClient(definition.Connect(token, clock));
            var account = await client.CheckAsync(either.Token);
            var projects = await client.ListProjectsAsync(either.Token);
            if (definition.DescribeMissing(projects) is { } missing)
                throw new ToolException(ToolException.NoSuchProject, missing);
            return new ConnectorCheck(
                account,
                projects,
                account.OwnWorkOnly ? [ConnectorStatus.OwnWorkOnlyWarning] : [],
                null
            );
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            throw new ToolException(
                ToolException.TimedOut,
                $"{definition.Url} didn't complete the check within {CheckTimeout.TotalSeconds} seconds. "
                    + $"Check that Ingest can reach {definition.Tool.Title} at this address."
            );
        }
    }
}
