using System.ComponentModel.DataAnnotations;
using System.Net.Security;
using Pipeline.Contracts.Tls;
using RabbitMQ.Client;

namespace Pipeline.Processors.Retries.RabbitMq;

/// <summary>The RabbitMQ connection and the retry schedule. Section <c>Pipeline:RabbitMq</c>.</summary>
sealed class RabbitMqOptions : IValidatableObject
{
    public const string Section = "Pipeline:RabbitMq";

    /// <summary>
    /// <c>amqp://user:password@host:port/vhost</c>, or <c>amqps</c>. The vhost defaults to <c>/</c>. Required if any
    /// RabbitMQ setting is given. Without RabbitMQ, failed records are not retried and dead letters are not published.
    /// </summary>
    [Required]
    public string Uri { get; set; } = "";

    /// <summary>
    /// The URL of the management API, such as <c>http://host:15672</c>. With it, <c>pipeline doctor</c> checks
    /// RabbitMQ's disk space and version. The user in <c>Uri</c> needs the <c>monitoring</c> tag. Default none.
    /// </summary>
    public string ManagementUrl { get; set; } = "";

    /// <summary>
    /// A PEM file of certificate authorities to trust for <c>amqps</c> and for a management API on <c>https</c>.
    /// Default: the system's trust store.
    /// </summary>
    public string CaFile { get; set; } = "";

    /// <summary>
    /// A prefix for all exchange and queue names, so that several pipelines can share a virtual host. Default none.
    /// </summary>
    public string Prefix { get; set; } = "";

    /// <summary>
    /// How long a record waits after each failed attempt. Each delay has its own queue. Default 1 s, 10 s, 1 min, 10
    /// min.
    /// </summary>
    public List<TimeSpan> RetryDelays { get; set; } = [];

    /// <summary>
    /// How many attempts a record gets, including the first, before it becomes a dead letter. If there are too few
    /// delays, the last one repeats. Default 5.
    /// </summary>
    [Range(1, 100)]
    public int AttemptsMax { get; set; } = 5;

    /// <summary>
    /// How long to wait for a publisher confirm. After that, the publish fails and the connection is reopened. Default
    /// 5 s.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:00.1", "00:01:00")]
    public TimeSpan PublishTimeout { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>
    /// How many unacknowledged deliveries, for example after crashes, turn a message into a dead letter. It is a queue
    /// argument, so changing it needs a new queue. RabbitMQ 4.3 and later don't count negative acknowledgements or
    /// consumer timeouts. Default 5.
    /// </summary>
    [Range(1, 1000)]
    public int DeliveryLimit { get; set; } = 5;

    /// <summary>How many messages of each queue a process handles concurrently. Default 16.</summary>
    [Range(1, 1000)]
    public int Prefetch { get; set; } = 16;

    /// <summary>
    /// The outbox's shortest pause after it has published all dead letters. It notices new ones within a second.
    /// Default 500 ms.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:00.05", "00:01:00")]
    public TimeSpan OutboxInterval { get; set; } = TimeSpan.FromMilliseconds(500);

    /// <summary>
    /// The configured delays, or the defaults. <see cref="RetryDelays"/> can't hold the defaults itself, because
    /// configuration binding appends to a list.
    /// </summary>
    public IReadOnlyList<TimeSpan> Delays => RetryDelays.Count > 0 ? RetryDelays : DefaultDelays;

    static readonly TimeSpan[] DefaultDelays =
    [
        TimeSpan.FromSeconds(1),
        TimeSpan.FromSeconds(10),
        TimeSpan.FromMinutes(1),
        TimeSpan.FromMinutes(10),
    ];
    static readonly TimeSpan MinDelay = TimeSpan.FromMilliseconds(1),
        MaxDelay = TimeSpan.FromDays(7);

    const string CaSetting = $"{Section}:{nameof(CaFile)}";

    /// <summary>
    /// Returns a callback that validates the server's certificate against <see cref="CaFile"/>, or null to use the
    /// system's trust store. Each call rereads the file.
    /// </summary>
    public RemoteCertificateValidationCallback? CreateCertificateValidator() =>
        CaFile.Length > 0 ? Authorities.Read(CaFile, CaSetting).Check : null;

    /// <summary>Validates the URI, including the client's own rules, such as at most one path segment.</summary>
    static bool IsValidAmqpUri(string text)
    {
        if (
            !System.Uri.TryCreate(text, UriKind.Absolute, out var uri)
            || uri.Scheme is not ("amqp" or "amqps")
            || uri.Host.Length == 0
        )
            return false;
        try
        {
            return new ConnectionFactory { Uri = uri }
                    .HostName
                    .Length > 0;
        }
        catch (ArgumentException)
        {
            return false;
        }
    }

    public IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        if (Uri.Length > 0 && !IsValidAmqpUri(Uri))
            yield return new ValidationResult(
                "Uri must look like amqp://user:password@host:port/vhost.",
                [nameof(Uri)]
            );
        if (
            ManagementUrl.Length > 0
            && !(System.Uri.TryCreate(ManagementUrl, UriKind.Absolute, out var api) && api.Scheme is "http" or "https")
        )
            yield return new ValidationResult(
                "ManagementUrl must begin with http:// or https://.",
                [nameof(ManagementUrl)]
            );
        if (Authorities.Error(CaFile, CaSetting) is { } error)
            yield return new ValidationResult(error, [nameof(CaFile)]);
        else if (CaFile.Length > 0 && !IsEncrypted(Uri, "amqps:") && !IsEncrypted(ManagementUrl, "https:"))
            yield return new ValidationResult(
                "CaFile needs an encrypted connection: begin Uri with amqps://.",
                [nameof(CaFile)]
            );
        if (Delays.Any(d => d < MinDelay || d > MaxDelay))
            yield return new ValidationResult("Each delay must be between 1 ms and 7 days.", [nameof(RetryDelays)]);
        if (Prefix.Length > 64 || !Prefix.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' or '_'))
            yield return new ValidationResult(
                "Prefix can contain up to 64 letters, digits, dots, hyphens and underscores.",
                [nameof(Prefix)]
            );
    }

    static bool IsEncrypted(string address, string scheme) =>
        address.StartsWith(scheme, StringComparison.OrdinalIgnoreCase);
}
