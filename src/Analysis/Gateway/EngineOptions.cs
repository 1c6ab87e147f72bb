using System.ComponentModel.DataAnnotations;

namespace Pipeline.Analysis.Gateway;

/// <summary>How Ingest reaches the analysis engines. Section <c>Pipeline:Analysis</c>.</summary>
sealed class EngineOptions : IValidatableObject
{
    public const string Section = "Pipeline:Analysis";

    /// <summary>
    /// The addresses of processors with the role <c>engine</c> or <c>analysis</c>, such as
    /// <c>http://127.0.0.1:8082</c>. Default none: Ingest uses the engines that have registered.
    /// </summary>
    public List<string> Engines { get; set; } = [];

    /// <summary>
    /// The largest request or batch, in bytes after decompression. A larger one gets status 413. Default 16 MiB.
    /// With <c>input.labels</c>, a request may be three times as large.
    /// </summary>
    [Range(1024, 256 * 1024 * 1024)]
    public int BodyBytesMax { get; set; } = 16 * 1024 * 1024;

    /// <summary>
    /// The limit on the total size of the bodies that are being read or are waiting for an engine. Further requests get
    /// status 503. Events have a separate limit, so analyses never delay them. Default 64 MiB.
    /// </summary>
    [Range(1024 * 1024, 4L * 1024 * 1024 * 1024)]
    public long InFlightBytesMax { get; set; } = 64 * 1024 * 1024;

    /// <summary>How long Ingest waits for an engine, regardless of the request's own timeout. Default 10 min.</summary>
    [Range(typeof(TimeSpan), "00:00:01", "1.00:00:00")]
    public TimeSpan AnswerTimeout { get; set; } = TimeSpan.FromMinutes(10);

    /// <summary>How long Ingest prefers other engines after an engine was unreachable. Default 1 s.</summary>
    [Range(typeof(TimeSpan), "00:00:00", "00:10:00")]
    public TimeSpan AvoidFor { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>The timeout for connecting to an engine. Default 2 s.</summary>
    [Range(typeof(TimeSpan), "00:00:00.1", "00:01:00")]
    public TimeSpan ConnectTimeout { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The largest float64 body, in bytes. Ingest streams it to the engine. A larger one gets status 413. Default 64
    /// MiB.
    /// </summary>
    [Range(1024, 1024 * 1024 * 1024)]
    public int Float64BytesMax { get; set; } = 64 * 1024 * 1024;

    /// <summary>How long a client may take to send a float64 body before it gets status 408. Default 1 min.</summary>
    [Range(typeof(TimeSpan), "00:00:00.1", "01:00:00")]
    public TimeSpan BodyTimeout { get; set; } = TimeSpan.FromMinutes(1);

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        foreach (var engine in Engines)
            if (!Uri.TryCreate(engine, UriKind.Absolute, out var address) || address.Scheme is not ("http" or "https"))
                yield return new ValidationResult($"{engine} is not an http or https URL.", [nameof(Engines)]);
        if (BodyBytesMax > InFlightBytesMax)
            yield return new ValidationResult("BodyBytesMax must not exceed InFlightBytesMax.", [nameof(BodyBytesMax)]);
    }
}
