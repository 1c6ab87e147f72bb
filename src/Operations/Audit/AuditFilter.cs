namespace Pipeline.Operations.Audit;

/// <summary>Endpoint metadata that makes <see cref="AuditFilter"/> record every request, and not only changes.</summary>
sealed record AuditsReads;

/// <summary>
/// Records each change in the audit log before it runs. A change that cannot be recorded does not run.
/// </summary>
sealed class AuditFilter(AuditLog log) : IEndpointFilter
{
    /// <summary>Names the operator when the request has no key. Without it, the client's address is recorded.</summary>
    public const string OperatorHeader = "X-Operator";

    /// <summary>Erasures don't touch the audit log, so the log stores a hash in place of a user id.</summary>
    const string UserParameter = "user_id",
        TenantParameter = "tenant";

    const int OperatorMax = 128,
        BodyMax = 64 * 1024;

    /// <summary>Free text that may also identify the user.</summary>
    static readonly string[] PersonalParameters = ["reason", "name"];

    /// <summary>Parameters that may name a person, or hold a key or an amount of pay.</summary>
    static readonly string[] HiddenPrefixes =
    [
        "file_name",
        "sheet",
        "default_",
        "api_key",
        "expected_total",
        "filter",
        "cursor",
    ];

    public static string Operator(HttpContext http) =>
        http.Caller().Name is { Length: > 0 } name ? name
        : http.Request.Headers[OperatorHeader].ToString() is { Length: > 0 } header
            ? Truncate(new string([.. header.Select(c => char.IsControl(c) ? ' ' : c)]).Trim(), OperatorMax)
        : http.Connection.RemoteIpAddress?.ToString() ?? "unknown";

    public static bool IsChange(HttpRequest request) =>
        !HttpMethods.IsGet(request.Method) && !HttpMethods.IsHead(request.Method);

    public async ValueTask<object?> InvokeAsync(EndpointFilterInvocationContext context, EndpointFilterDelegate next)
    {
        var http = context.HttpContext;
        if (!IsChange(http.Request) && http.GetEndpoint()!.Metadata.GetMetadata<AuditsReads>() is null)
            return await next(context);
        long id;
        try
        {
            id = await log.RecordAsync(await CreateEntryAsync(http), http.RequestAborted);
        }
        catch (AuditKeyMissingException e)
        {
            return KeyMissing(e);
        }
        var result = await next(context);
        try
        {
            var body = http.Features.Get<AuditBody>() is { Text: var text } ? Truncate(text, BodyMax) : null;
            if (http.Features.Get<AuditOtherUser>() is { UserId: var other })
            {
                var hash = await log.HashUserAsync(TenantOf(http), other, CancellationToken.None);
                body = $$"""{"other_user":"{{Convert.ToHexStringLower(hash)}}"}""";
            }
            // The change has happened, so record it even if the caller has disconnected.
            await log.RecordOutcomeAsync(id, StatusOf(result), body, CancellationToken.None);
        }
        catch (Exception e) when (e is AuditKeyMissingException || StoreErrors.TryLog(e))
        {
            // An error would make the caller repeat the change. The entry stays without a status instead.
        }
        return result;
    }

    async Task<NewAuditEntry> CreateEntryAsync(HttpContext http)
    {
        var routeUser = http.GetRouteValue(UserParameter) as string;
        var user = routeUser is null ? http.Request.Query[UserParameter].ToString() : http.GetRawSegment() ?? routeUser;
        var hash = user.Length == 0 ? null : await log.HashUserAsync(TenantOf(http), user, http.RequestAborted);
        var hex = Convert.ToHexStringLower(hash ?? []);
        var path = routeUser is null
            ? http.Request.Path.ToString()
            : ((RouteEndpoint)http.GetEndpoint()!).RoutePattern.RawText!.Replace(
                $"{{{UserParameter}}}",
                hex,
                StringComparison.Ordinal
            );
        var query = QueryString.Create(
            http.Request.Query.Select(p => KeyValuePair.Create(p.Key, Redact(p.Key, p.Value.ToString())))
        );
        return new NewAuditEntry(Operator(http), http.Request.Method, path, query.ToString()) { UserHash = hash };

        string? Redact(string name, string value) =>
            name.Equals(UserParameter, StringComparison.OrdinalIgnoreCase) ? hex
            : hash is not null && PersonalParameters.Contains(name, StringComparer.OrdinalIgnoreCase) ? "…"
            : HiddenPrefixes.Any(prefix => name.StartsWith(prefix, StringComparison.OrdinalIgnoreCase)) ? "…"
            : value;
    }

    /// <summary>The user's tenant. With <c>tenant=*</c>, it is the caller's tenant.</summary>
    static string TenantOf(HttpContext http) =>
        http.Request.Query[TenantParameter].ToString() is { Length: > 0 } and not "*" and var tenant
            ? tenant
            : http.Tenant();

    public static Problem KeyMissing(AuditKeyMissingException e) => new Problem(503, "audit_key_missing", e.Message);

    public static int StatusOf(object? result) =>
        result switch
        {
            INestedHttpResult nested => StatusOf(nested.Result),
            Problem problem => problem.Status,
            IStatusCodeHttpResult { StatusCode: { } status } => status,
            _ => StatusCodes.Status200OK,
        };

    static string Truncate(string text, int max) => text.Length <= max ? text : text[..max];
}
