using Pipeline.Operations.Audit;

namespace Pipeline.Features.People.Invitations;

/// <param name="Secret">The part of the link after #.</param>
sealed record Redemption(string Secret);

/// <param name="Key">The new API key. It is returned only once.</param>
sealed record RedeemedKey(string Key);

/// <summary>
/// Exchanges an invitation for a key. Anyone can call it, so failures are counted like wrong keys instead of getting
/// an audit entry each.
/// </summary>
static class RedemptionEndpoint
{
    static readonly Problem Invalid = new(
        410,
        "invitation_invalid",
        "This link is already used, expired, revoked or incomplete. Ask the person who sent it for a new one."
    );

    public static void MapRedemption(this IEndpointRouteBuilder api) =>
        api.MapLazyPost("access/redemption", RedeemAsync)
            .WithName("RedeemInvitation")
            .WithSummary("Exchange an invitation for an API key, once; this needs no key")
            .AllowAnonymous()
            .AddEndpointFilter<StoreFilter>()
            .Accepts<Redemption>("application/json")
            .Produces<RedeemedKey>()
            .ProducesProblems(400, 410, 413, 415, 503);

    static async Task<Results<JsonHttpResult<RedeemedKey>, Problem>> RedeemAsync(
        HttpContext http,
        InvitationStore invitations,
        KeyWatch watch,
        FailedLogins failures
    )
    {
        var (body, problem) = await JsonBody.ReadAsync<Redemption>(http, """{"secret": "pli_…"}""", maxBytes: 512);
        if (problem is not null)
            return problem;
        try
        {
            if (await invitations.RedeemAsync(body.Secret, http.Request.Path, http.RequestAborted) is not { } key)
            {
                failures.Add(
                    new FailedLogin(http.Connection.RemoteIpAddress?.ToString() ?? "unknown", Invalid.Code, 1)
                );
                return Invalid;
            }
            // Other hosts load the key when they first see it.
            await watch.TryReadAsync();
            return TypedResults.Json(new RedeemedKey(key), ApiJson.Options);
        }
        catch (AuditKeyMissingException e)
        {
            return AuditFilter.KeyMissing(e);
        }
    }
}
