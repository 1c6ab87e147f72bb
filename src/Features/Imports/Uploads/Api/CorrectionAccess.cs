namespace Pipeline.Features.Imports.Uploads.Api;

/// <summary>
/// Applies the access rules of <c>imports</c> to the parts of <c>sources</c> that read or undo stored work.
/// </summary>
sealed class CorrectionAccess(IngestOptions options, AuthOptions auth)
{
    public const string TurnOn =
        "To correct imports, turn on API keys or the operations API (Pipeline:Ingest:Operations=true).";

    readonly OriginPolicy _origins = new(options.AllowedOrigins);

    /// <summary>
    /// Whether imports can be listed and corrected. Without API keys, the operations API must be turned on, because
    /// anyone who can send events could then undo them.
    /// </summary>
    public bool IsServed => auth.IsOn || options.Operations == true;

    /// <summary>
    /// Whether the caller may see stored work. Keys with other scopes may be public, and a comparison would reveal
    /// hours, labels and gold answers to their holders.
    /// </summary>
    public static bool SeesStoredData(Caller caller) => (caller.Scopes & (Scope.Team | Scope.Operations)) != Scope.None;

    /// <returns>Null if the caller may list and correct imports.</returns>
    public Problem? Check(HttpContext http) =>
        !IsServed
            ? new(
                403,
                "operations_disabled",
                "Replacing an import needs API keys or the operations API (Pipeline:Ingest:Operations=true)."
            )
        : !SeesStoredData(http.Caller())
            ? new(403, "scope_missing", "Replacing an import needs a key with the scope team or operations.")
        : _origins.IsForeign(http.Request)
            ? new(
                403,
                "foreign_page",
                "A web page can replace an import only if its origin is in Pipeline:Ingest:AllowedOrigins."
            )
        : null;
}
