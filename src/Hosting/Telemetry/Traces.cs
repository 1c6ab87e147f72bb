using System.Diagnostics;
using OpenTelemetry.Trace;

namespace Pipeline.Hosting.Telemetry;

/// <summary>
/// Traces a sampled request through HTTP, Kafka, the consumer, its SQL statements and the RabbitMQ queues. Only sampled
/// records carry the <c>traceparent</c> header, because a header costs the Kafka client 0.5–1 µs per event.
/// </summary>
static class Traces
{
    public const string SourceName = "Pipeline";

    /// <summary>The sampling ratio for requests that arrive without a sampling decision.</summary>
    const double DefaultSampleRatio = 0.01;

    internal static readonly ActivitySource Source = new(SourceName);

    /// <summary>Whether the current activity is part of a sampled trace.</summary>
    public static bool AreRecorded => Activity.Current is { Recorded: true };

    /// <summary>Returns a new record's <c>traceparent</c> header, or null if the span isn't sampled.</summary>
    public static byte[]? Parent() =>
        Activity.Current is { Recorded: true, IdFormat: ActivityIdFormat.W3C, Id: { } id }
            ? Encoding.ASCII.GetBytes(id)
            : null;

    /// <summary>
    /// Returns the <c>traceparent</c> header for a forwarded record. The header refers to the current span if that span
    /// is in the record's trace, and is otherwise unchanged.
    /// </summary>
    public static byte[]? Next(byte[]? parent) =>
        Activity.Current is { } span && ParseSampled(parent) is { } context && context.TraceId == span.TraceId
            ? Parent()
            : parent;

    /// <summary>Returns whether a <c>traceparent</c> header belongs to a sampled trace.</summary>
    public static bool IsSampled(byte[]? parent) => ParseSampled(parent) is not null;

    /// <summary>Parses a <c>traceparent</c> header. Returns null if it is invalid or the trace isn't sampled.</summary>
    internal static ActivityContext? ParseSampled(byte[]? parent) =>
        parent is not null
        && ActivityContext.TryParse(Encoding.ASCII.GetString(parent), null, isRemote: true, out var context)
        && context.TraceFlags.HasFlag(ActivityTraceFlags.Recorded)
            ? context
            : null;

    /// <summary>Starts a child of the current span.</summary>
    /// <returns>Null if the current span isn't sampled.</returns>
    public static Activity? Within(string work) => AreRecorded ? Source.StartActivity(work) : null;

    /// <param name="type">A low-cardinality value, such as an error code.</param>
    public static void Fail(this Activity span, string type, string message) =>
        span.SetTag("error.type", type).SetStatus(ActivityStatusCode.Error, message);

    /// <summary>
    /// Creates a sampler with the ratio in <c>OTEL_TRACES_SAMPLER_ARG</c>, or 1% by default. Only incoming requests
    /// start a trace, because the hosts constantly query PostgreSQL in the background.
    /// </summary>
    internal static Sampler CreateSampler()
    {
        var ratio = double.TryParse(
            Environment.GetEnvironmentVariable("OTEL_TRACES_SAMPLER_ARG"),
            NumberStyles.Float,
            CultureInfo.InvariantCulture,
            out var configured
        )
            ? Math.Clamp(configured, 0, 1)
            : DefaultSampleRatio;
        return new ParentBasedSampler(new ServerSpanSampler(new TraceIdRatioBasedSampler(ratio)));
    }

    sealed class ServerSpanSampler(Sampler inner) : Sampler
    {
        public override SamplingResult ShouldSample(in SamplingParameters parameters) =>
            parameters.Kind == ActivityKind.Server
                ? inner.ShouldSample(parameters)
                : new SamplingResult(SamplingDecision.Drop);
    }
}
