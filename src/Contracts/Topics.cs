namespace Pipeline.Contracts;

/// <summary>The Kafka topic and header names that producers and consumers share.</summary>
static class Topics
{
    public const string EfficiencyEvents = "efficiency.events";

    /// <summary>The topic of analysis requests, keyed by request id.</summary>
    public const string AnalysisRequests = "analysis.requests";

    /// <summary>The request id prefix that is reserved for scheduled analysis jobs.</summary>
    public const string ScheduledRequests = "schedule/";

    /// <summary>
    /// The topic of analysis results, keyed by request id. It may contain duplicates, so the job's row in PostgreSQL is
    /// the source of truth.
    /// </summary>
    public const string AnalysisResults = "analysis.results";

    /// <summary>The header with an analysis result's tenant. It is omitted for the default tenant.</summary>
    public const string TenantHeaderName = "tenant";

    /// <summary>The header on the error of an unparsable request: the request's SHA-256 hash, in hex.</summary>
    public const string InvalidRequestHeaderName = "invalid-request";

    /// <summary>The tenant that is used if none is specified.</summary>
    public const string DefaultTenant = "default";

    /// <summary>The header of an event that was received over HTTP. See <see cref="IngestHeader"/>.</summary>
    public const string IngestHeaderName = "ingest";

    /// <summary>The header with the send time of the event's HTTP request. See <see cref="AttemptHeader"/>.</summary>
    public const string AttemptHeaderName = "attempt-sent-at";

    /// <summary>The header that links a redriven event to its dead letter. See <see cref="RedriveHeader"/>.</summary>
    public const string RedriveHeaderName = "redrive";

    /// <summary>The W3C Trace Context header. Only sampled records have it.</summary>
    public const string TraceHeaderName = "traceparent";
}
