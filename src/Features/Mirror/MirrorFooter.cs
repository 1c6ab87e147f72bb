namespace Pipeline.Features.Mirror;

/// <summary>What a mirror's Parquet file says about itself, in its key-value metadata.</summary>
sealed record MirrorFooter(string Installation, string Tenant, string Version)
{
    const string InstallationKey = "pipeline.installation",
        TenantKey = "pipeline.tenant",
        VersionKey = "pipeline.version";

    public Dictionary<string, string> ToMetadata() =>
        new()
        {
            [InstallationKey] = Installation,
            [TenantKey] = Tenant,
            [VersionKey] = Version,
        };

    /// <returns>Null if another program wrote the file.</returns>
    public static MirrorFooter? From(IReadOnlyDictionary<string, string> metadata) =>
        metadata.TryGetValue(InstallationKey, out var installation)
        && metadata.TryGetValue(TenantKey, out var tenant)
        && metadata.TryGetValue(VersionKey, out var version)
            ? new(installation, tenant, version)
            : null;
}
