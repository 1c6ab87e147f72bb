using System.ComponentModel.DataAnnotations;
using System.Net.Security;
using Pipeline.Contracts.Tls;

namespace Pipeline.Sinks.Influx;

enum InfluxApi
{
    /// <summary>InfluxDB 2 or 3, with a token. InfluxDB 3 uses the bucket name as the database name.</summary>
    V2,

    /// <summary>InfluxDB 1.x, with an optional user and password. The bucket name is the database name.</summary>
    V1,
}

/// <summary>The InfluxDB connection settings. Section <c>Pipeline:Influx</c>.</summary>
sealed class InfluxOptions : IValidatableObject
{
    public const string Section = "Pipeline:Influx";

    /// <summary>
    /// The base URL, such as http://127.0.0.1:8086. Required if any other setting of this section is set. Without
    /// InfluxDB, no points are written and the performance endpoint returns 501.
    /// </summary>
    [Required]
    public Uri? Url { get; set; }

    /// <summary>
    /// A PEM file with the CA certificates that sign InfluxDB's certificate. Default: the system's trust store.
    /// </summary>
    public string CaFile { get; set; } = "";

    /// <summary>The API to use: V1 for InfluxDB 1.x, or V2 for InfluxDB 2 and 3. Default V2.</summary>
    public InfluxApi Api { get; set; } = InfluxApi.V2;

    /// <summary>
    /// The API token for v2, or <c>user:password</c> for v1. Default: empty, which sends no Authorization header.
    /// </summary>
    public string Token { get; set; } = "";

    /// <summary>The organization (v2 only). Default <c>pipeline</c>.</summary>
    public string Org { get; set; } = "pipeline";

    /// <summary>
    /// The bucket (v2) or database (v1) for the tenant <c>default</c>. Default <c>efficiency_events</c>.
    /// </summary>
    [Required]
    public string Bucket { get; set; } = "efficiency_events";

    /// <summary>
    /// The bucket names of other tenants, by tenant. Default: <c>Bucket</c>, an underscore and the tenant's name, with
    /// every character except ASCII letters, digits and hyphens encoded in hexadecimal.
    /// </summary>
    public Dictionary<string, string> TenantBuckets { get; set; } = new(StringComparer.Ordinal);

    /// <summary>
    /// How many custom fields each tenant can create in InfluxDB. Further fields are stored only in PostgreSQL. Default 400.
    /// </summary>
    [Range(0, 5000)]
    public int FieldsMax { get; set; } = 400;

    /// <summary>The timeout for one write, after which the write is retried. Default 30 s.</summary>
    [Range(typeof(TimeSpan), "00:00:00.1", "00:10:00")]
    public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>The timeout for a performance query, after which Ingest returns 503. Default 5 s.</summary>
    [Range(typeof(TimeSpan), "00:00:00.1", "00:05:00")]
    public TimeSpan QueryTimeout { get; set; } = TimeSpan.FromSeconds(5);

    const string CaSetting = $"{Section}:{nameof(CaFile)}";

    /// <summary>Returns a validator for the server's certificate, or null for the system's trust store.</summary>
    public RemoteCertificateValidationCallback? CreateCertificateValidator() =>
        CaFile.Length > 0 ? Authorities.Read(CaFile, CaSetting).Check : null;

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (Url is not null && !(Url.IsAbsoluteUri && Url.Scheme is "http" or "https"))
            yield return new ValidationResult("Url must start with http:// or https://.", [nameof(Url)]);
        if (Authorities.Error(CaFile, CaSetting) is { } error)
            yield return new ValidationResult(error, [nameof(CaFile)]);
        else if (CaFile.Length > 0 && Url is { IsAbsoluteUri: true, Scheme: "http" })
            yield return new ValidationResult(
                "CaFile requires an encrypted connection. Use a Url that starts with https://.",
                [nameof(CaFile)]
            );
        foreach (var (tenant, bucket) in TenantBuckets)
            if (ValidateBucket(tenant, bucket) is { } bucketError)
                yield return new ValidationResult(bucketError, [nameof(TenantBuckets)]);
    }

    /// <summary>Ensures that a bucket isn't shared with any existing or future tenant.</summary>
    /// <returns>The error message, or null if the name is valid.</returns>
    string? ValidateBucket(string tenant, string bucket) =>
        tenant == Topics.DefaultTenant
            ? $"Set the bucket of tenant {tenant} with {nameof(Bucket)}, not with {nameof(TenantBuckets)}."
        : bucket.Length == 0 ? $"The bucket name of tenant {tenant} is empty."
        : bucket == Bucket || TenantBuckets.Any(o => o.Key != tenant && o.Value == bucket)
            ? $"Bucket {bucket} already belongs to another tenant. Each tenant needs its own."
        : bucket.StartsWith(Bucket + "_", StringComparison.Ordinal) && bucket != GenerateBucketName(tenant)
            ? $"The bucket name {bucket} is reserved: names that start with {Bucket}_ are assigned to tenants automatically. Choose another name."
        : null;

    string GenerateBucketName(string tenant) => $"{Bucket}_{TenantName.Encode(tenant)}";

    public string GetBucket(string tenant) =>
        tenant == Topics.DefaultTenant ? Bucket : TenantBuckets.GetValueOrDefault(tenant) ?? GenerateBucketName(tenant);

    /// <summary>
    /// Returns the URL parameters that direct an InfluxQL query to a tenant's points. For v2, they name the database
    /// and retention policy that InfluxDB automatically maps to the bucket. The policy is always explicit, because the
    /// database's default could be a custom mapping to another bucket.
    /// </summary>
    public string GetInfluxQlTarget(string tenant)
    {
        var bucket = GetBucket(tenant);
        if (Api == InfluxApi.V1)
            return $"db={Uri.EscapeDataString(bucket)}";
        var slash = bucket.IndexOf('/', StringComparison.Ordinal);
        var (database, policy) = slash < 0 ? (bucket, "autogen") : (bucket[..slash], bucket[(slash + 1)..]);
        return $"db={Uri.EscapeDataString(database)}&rp={Uri.EscapeDataString(policy)}";
    }
}
