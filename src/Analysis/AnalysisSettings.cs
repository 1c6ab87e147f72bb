using System.ComponentModel.DataAnnotations;
using System.Net;
using Pipeline.Analysis.Python;

namespace Pipeline.Analysis;

/// <summary>
/// How analyses run, and their limits. Section <c>Pipeline:Analysis</c>, which also has the settings of the Python
/// workers.
/// </summary>
sealed class AnalysisSettings : PythonOptions, IValidatableObject
{
    public const string Section = "Pipeline:Analysis";

    /// <summary>
    /// The maximum number of concurrent analyses, native and Python together. Further requests are rejected as
    /// overloaded. Default 64.
    /// </summary>
    [Range(1, 10_000)]
    public int MaxConcurrent { get; set; } = 64;

    /// <summary>
    /// The largest HTTP request or batch, in bytes. A larger one gets status 413. Default 16 MiB.
    /// With <c>input.labels</c>, a request may be three times as large.
    /// </summary>
    [Range(1024, 256 * 1024 * 1024)]
    public int BodyBytesMax { get; set; } = 16 * 1024 * 1024;

    /// <summary>The size of the in-memory result cache, in bytes. 0 disables caching. Default 64 MiB.</summary>
    [Range(0L, 1L << 40)]
    public long CacheBytesMax { get; set; } = 64L << 20;

    /// <summary>How long a result stays cached. Default 1 hour.</summary>
    [Range(typeof(TimeSpan), "00:00:01", "365.00:00:00")]
    public TimeSpan CacheFor { get; set; } = TimeSpan.FromHours(1);

    /// <summary>
    /// The minimum estimated running time for a result to be cached. For faster analyses, a lookup costs about as much
    /// as computing the result. Default 5 ms.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:00", "01:00:00")]
    public TimeSpan CacheFrom { get; set; } = TimeSpan.FromMilliseconds(5);

    /// <summary>
    /// The size of the result cache that all engines share in PostgreSQL, in bytes. 0 disables it. The role
    /// results-postgres trims it at least every 5 minutes. Default 256 MiB.
    /// </summary>
    [Range(0L, 1L << 40)]
    public long SharedCacheBytesMax { get; set; } = 256L << 20;

    /// <summary>The minimum estimated running time for a result to enter the shared cache. Default 100 ms.</summary>
    [Range(typeof(TimeSpan), "00:00:00", "01:00:00")]
    public TimeSpan SharedCacheFrom { get; set; } = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// The maximum number of job batches in progress, each with up to 64 jobs and their results. A batch mostly waits
    /// for PostgreSQL and Kafka. Default 12.
    /// </summary>
    [Range(1, 64)]
    public int ConcurrentBatchesMax { get; set; } = 12;

    /// <summary>
    /// A job that is estimated to take longer than this goes to a RabbitMQ priority queue, so that it doesn't block its
    /// Kafka partition. Without RabbitMQ, the partition waits for it. Default 200 ms.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:00", "00:10:00")]
    public TimeSpan LongFrom { get; set; } = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// The maximum number of long jobs that one process runs at a time. High, normal and low priority share these slots
    /// in the ratio 8:3:1. Default: the number of cores.
    /// </summary>
    [Range(1, 1000)]
    public int JobsMax { get; set; } = Environment.ProcessorCount;

    /// <summary>
    /// The longest that a job may run, regardless of its own timeout. A job may also wait twice for up to 5 minutes,
    /// and the total must stay below RabbitMQ's consumer timeout of 30 minutes. Default 15 min.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:01", "00:18:00")]
    public TimeSpan JobTimeoutMax { get; set; } = TimeSpan.FromMinutes(15);

    /// <summary>
    /// How long a processor's lease on a job or job replay lasts without renewal. After that, another processor takes
    /// over. Default 30 s.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:03", "00:10:00")]
    public TimeSpan Lease { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>
    /// A job that no processor has read from Kafka within this time is abandoned. Set it longer than any expected
    /// backlog. Default 1 day.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:01", "365.00:00:00")]
    public TimeSpan UnreadAfter { get; set; } = TimeSpan.FromDays(1);

    /// <summary>How long finished jobs and their results are kept. Default 30 days.</summary>
    [Range(typeof(TimeSpan), "00:00:01", "3650.00:00:00")]
    public TimeSpan TasksFor { get; set; } = TimeSpan.FromDays(30);

    /// <summary>
    /// The path of the YAML file of scheduled analyses. Processors with the role <c>schedules</c> submit them, and
    /// reload the file when it changes. Engines read it for previews. Default: <c>schedules.yaml</c> next to the program.
    /// </summary>
    public string SchedulesFile { get; set; } = "";

    /// <summary>
    /// How long a scheduled run waits for its events to be stored. After that, it runs anyway, is marked incomplete and
    /// is tried again. Default 1 hour.
    /// </summary>
    [Range(typeof(TimeSpan), "00:00:01", "06:00:00")]
    public TimeSpan ScheduleWaitMax { get; set; } = TimeSpan.FromHours(1);

    /// <summary>
    /// The largest incoming gRPC message, in bytes, before and after decompression. Default 64 MiB (about 8 million
    /// numbers).
    /// </summary>
    [Range(1024, 1024 * 1024 * 1024)]
    public int GrpcMessageBytesMax { get; set; } = 64 * 1024 * 1024;

    /// <summary>
    /// The IP address and port of the gRPC server, which speaks only HTTP/2. Port 0 picks a free port, and an empty
    /// value disables it. Default 127.0.0.1:50051.
    /// </summary>
    public string GrpcAddress { get; set; } = "127.0.0.1:50051";

    /// <summary>The path of an extra Unix socket for gRPC, restricted to its owner (mode 0600). Default none.</summary>
    public string GrpcSocket { get; set; } = "";

    /// <summary>
    /// The largest float64 body, in bytes. A larger one gets status 413. Default 64 MiB (about 8 million numbers).
    /// </summary>
    [Range(1024, 1024 * 1024 * 1024)]
    public int Float64BytesMax { get; set; } = 64 * 1024 * 1024;

    /// <summary>
    /// The limit on the total size of the float64 bodies and large gRPC messages (over 64 KiB) in progress. Further
    /// requests are rejected as overloaded. Default 256 MiB.
    /// </summary>
    [Range(1024 * 1024, 1L << 40)]
    public long InFlightBytesMax { get; set; } = 256L << 20;

    /// <summary>How long a float64 body or a gRPC message may take to arrive. Default 1 min.</summary>
    [Range(typeof(TimeSpan), "00:00:00.1", "01:00:00")]
    public TimeSpan BodyTimeout { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>How often old jobs and cached results are cleaned up.</summary>
    public TimeSpan KeepingInterval => new[] { UnreadAfter, TasksFor, TimeSpan.FromMinutes(5) }.Min();

    /// <summary>The effective path of the schedule file.</summary>
    public string SchedulesPath =>
        SchedulesFile.Length > 0 ? SchedulesFile : Path.Combine(AppContext.BaseDirectory, "schedules.yaml");

    public new IEnumerable<ValidationResult> Validate(ValidationContext validationContext)
    {
        foreach (var error in base.Validate(validationContext))
            yield return error;
        if (GrpcAddress.Length > 0 && !IPEndPoint.TryParse(GrpcAddress, out _))
            yield return new ValidationResult(
                "It must be an IP address and a port, such as 127.0.0.1:50051.",
                [nameof(GrpcAddress)]
            );
        // The limit is the path length that sockaddr_un allows, minus room for the suffix ".lock".
        if (
            GrpcSocket.Length > 0
            && (!Path.IsPathRooted(GrpcSocket) || System.Text.Encoding.UTF8.GetByteCount(GrpcSocket) > 100)
        )
            yield return new ValidationResult(
                "It must be an absolute path of at most 100 bytes.",
                [nameof(GrpcSocket)]
            );
        if (GrpcMessageBytesMax > InFlightBytesMax)
            yield return new ValidationResult(
                "GrpcMessageBytesMax must not exceed InFlightBytesMax.",
                [nameof(GrpcMessageBytesMax)]
            );
        if (System.Numerics.BitOperations.RoundUpToPowerOf2((ulong)Float64BytesMax) > (ulong)InFlightBytesMax)
            yield return new ValidationResult(
                "Float64BytesMax, rounded up to a power of two, must not exceed InFlightBytesMax.",
                [nameof(Float64BytesMax)]
            );
    }
}
