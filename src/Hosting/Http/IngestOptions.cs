using System.ComponentModel.DataAnnotations;
using Pipeline.Hosting.Lifetime;

namespace Pipeline.Hosting.Http;

/// <summary>Settings of the HTTP API. Section <c>Pipeline:Ingest</c>.</summary>
sealed class IngestOptions : IValidatableObject
{
    public const string Section = "Pipeline:Ingest";

    /// <summary>
    /// The maximum size of a request body in bytes, after decompression. A larger body gets 413. Default 4 MiB.
    /// </summary>
    [Range(1024, 256 * 1024 * 1024)]
    public int BodyBytesMax { get; set; } = 4 * 1024 * 1024;

    /// <summary>
    /// The maximum size of an imported file in bytes, after decompression. A larger file gets 413. Files over 1 MiB are
    /// buffered in a temporary file. Default 1 GiB.
    /// </summary>
    [Range(1024, 64L * 1024 * 1024 * 1024)]
    public long SourceBytesMax { get; set; } = 1024 * 1024 * 1024;

    /// <summary>
    /// The maximum total bytes of request bodies that are being read or waiting for Kafka. Further requests get 503.
    /// While batches wait longer than 2 s, the limit drops to as little as a quarter. Default 64 MiB.
    /// </summary>
    [Range(1024 * 1024, 4L * 1024 * 1024 * 1024)]
    public long InFlightBytesMax { get; set; } = 64 * 1024 * 1024;

    /// <summary>The <c>Retry-After</c> header of 503 responses. Default 2 s.</summary>
    [Range(typeof(TimeSpan), "00:00:01", "00:10:00")]
    public TimeSpan RetryAfter { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// How long Ingest keeps serving after a stop signal, while <c>/health/ready</c> already fails. Default 1 s, which
    /// is enough for Kubernetes to remove the endpoint. For a load balancer that polls, use its interval times its
    /// failure threshold.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:00", "00:05:00")]
    public TimeSpan StopDelay { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How long a shutdown waits after <c>StopDelay</c> for Kafka to acknowledge the events already received. It must
    /// be longer than Kafka's <c>DeliveryTimeout</c>. Default 15 s.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:01", "00:05:00")]
    public TimeSpan StopBudget { get; set; } = TimeSpan.FromSeconds(15);

    public StopTimes StopTimes => new(StopDelay, StopBudget);

    /// <summary>
    /// The origins of web pages that may call the API (CORS), such as <c>https://label.example</c>.
    /// <c>http://localhost:*</c> allows any port, and <c>*</c> allows all origins, without credentials. Without API
    /// keys, pages on a loopback address can always send events. Default none.
    /// </summary>
    public List<string> AllowedOrigins { get; set; } = [];

    /// <summary>
    /// Whether browsers may send cookies or credentials, which <c>sendBeacon</c> always does. It can't be combined with
    /// the origin <c>*</c>. Default: true unless <c>AllowedOrigins</c> contains <c>*</c>.
    /// </summary>
    public bool? AllowCredentials { get; set; }

    /// <summary>The effective value of <c>AllowCredentials</c>.</summary>
    public bool EffectiveAllowCredentials => AllowCredentials ?? !AllowedOrigins.Contains("*");

    /// <summary>
    /// Whether to serve <c>/demo</c>, a page where you can annotate and watch the events that it sends. Default false.
    /// </summary>
    public bool Demo { get; set; }

    /// <summary>
    /// Whether to serve the <c>ops/*</c> and erasure endpoints. Default: only if API keys are required
    /// (<c>Pipeline:Auth:Mode</c>). Without keys, anyone who can reach the port could read or delete users' data, so
    /// enable this only if access is restricted to operators, for example on a separate Ingest instance.
    /// </summary>
    public bool? Operations { get; set; }

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (AllowCredentials is true && AllowedOrigins.Contains("*"))
            yield return new ValidationResult(
                "AllowedOrigins can't contain * if AllowCredentials is true. List the origins instead.",
                [nameof(AllowedOrigins)]
            );
        if (BodyBytesMax > InFlightBytesMax)
            yield return new ValidationResult("BodyBytesMax must not exceed InFlightBytesMax.", [nameof(BodyBytesMax)]);
    }
}
