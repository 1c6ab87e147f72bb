namespace Pipeline.Operations.Discovery;

/// <summary>How processes register, and how Ingest finds analysis engines. Section <c>Pipeline:Discovery</c>.</summary>
sealed class DiscoveryOptions : IValidatableObject
{
    public const string Section = "Pipeline:Discovery";
    public const int WeightMax = 1000;

    /// <summary>
    /// The URL that this process registers, such as <c>https://engine-1.example:8081</c>. Default: the address that it
    /// listens on, with the machine's address in place of a wildcard.
    /// </summary>
    public string? Address { get; set; }

    /// <summary>This engine's share of the requests if Ingest's strategy is WeightedRoundRobin. Default 1.</summary>
    [Range(1, WeightMax)]
    public int Weight { get; set; } = 1;

    /// <summary>
    /// A URL such as <c>http://engines.example:8080</c>. Ingest uses every address of its host name as an engine.
    /// Default: the variable <c>ENGINES_DNS_URL</c>.
    /// </summary>
    public string? Dns { get; set; } = Environment.GetEnvironmentVariable("ENGINES_DNS_URL");

    /// <summary>
    /// Whether Ingest uses the engines that have registered in PostgreSQL. Default: only if neither <c>Dns</c> nor
    /// <c>Pipeline:Analysis:Engines</c> is set.
    /// </summary>
    public bool? UseRegistered { get; set; }

    /// <summary>
    /// How Ingest chooses an engine: LeastPending, RoundRobin, WeightedRoundRobin, Random or ConsistentHashing. Default
    /// LeastPending.
    /// </summary>
    public BalancingStrategy Strategy { get; set; }

    /// <summary>
    /// An engine that responds to nothing for this long is hung, and Ingest moves its requests to other engines.
    /// Default 5 s.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:01", "00:10:00")]
    public TimeSpan ProbeTimeout { get; set; } = TimeSpan.FromSeconds(5);

    /// <returns>The URL with a slash at its end, or null if an engine can't have this address.</returns>
    public static Uri? ParseUrl(string? text) =>
        Uri.TryCreate(text?.Trim().TrimEnd('/') + "/", UriKind.Absolute, out var url)
        && url is { Scheme: "http" or "https", UserInfo: "", Query: "", Fragment: "", Port: > 0 }
        && url.Host is not ("0.0.0.0" or "[::]")
            ? url
            : null;

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        // The value isn't shown, because it may contain a password.
        foreach (var (name, value) in new[] { (nameof(Address), Address), (nameof(Dns), Dns) })
            if (!string.IsNullOrEmpty(value) && ParseUrl(value) is null)
                yield return new ValidationResult(
                    "Expected an http or https URL without a wildcard, user or query, such as http://engines.example:8080.",
                    [name]
                );
    }
}
