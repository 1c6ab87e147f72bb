using System.Reflection;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Pipeline.Hosting.Access;
using Pipeline.Processors.Analysis.Grpc.Messages;

namespace Pipeline.Analysis.Grpc;

/// <summary>Implements the gRPC service <c>analytics.AnalyticsEngine</c>.</summary>
/// <remarks>
/// An invalid request or a failed algorithm or worker gets a response with <c>success = false</c> and the error
/// <c>code: message</c>, because clients check those fields. Overload, unavailability, a timeout or a cancellation gets
/// a gRPC status, because retry policies check the status. In a batch, every fault is returned as a response.
/// </remarks>
sealed class AnalyticsGrpcService(IAnalysisEngine engine, HealthCheckService health)
    : AnalyticsEngine.AnalyticsEngineBase
{
    public const string Name = "analytics.AnalyticsEngine";

    const int BatchRequestsMax = 1000;

    /// <summary>Smaller messages aren't worth compressing.</summary>
    const int CompressionThresholdBytes = 1024;

    static readonly string Version = typeof(AnalyticsGrpcService)
        .Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()
        ?.InformationalVersion
        ?? "unknown";

    public override async Task<AnalyzeResponse> Analyze(AnalyzeRequest request, ServerCallContext context)
    {
        var http = context.GetHttpContext();
        var data = http.Features.GetRequiredFeature<DataFieldReader>();
        var outcome = await ExecuteAsync(request, data.Values, http.AskedTenant(), context.CancellationToken);
        // After a timeout or a cancellation, a kernel may still be reading the values.
        if (outcome.Fault is not { Reason: AnalysisFaultCode.Timeout or AnalysisFaultCode.Cancelled })
            data.ReturnToPool();
        if (outcome.Fault is { } fault && ToTransientError(fault) is { } transientError)
            throw transientError;
        var response = CreateResponse(request.RequestId, request, outcome);
        context.WriteOptions = GetWriteOptions(context, response);
        return response;
    }

    public override async Task BatchAnalyze(
        BatchRequest request,
        IServerStreamWriter<AnalyzeResponse> responseStream,
        ServerCallContext context
    )
    {
        var requests = request.Requests;
        if (requests.Count > BatchRequestsMax)
            throw new RpcException(
                new Status(
                    StatusCode.InvalidArgument,
                    $"A batch is limited to {BatchRequestsMax} requests, but this one has {requests.Count}."
                )
            );
        var tenant = context.GetHttpContext().AskedTenant();
        using var writeLock = new SemaphoreSlim(1);
        var options = new ParallelOptions
        {
            MaxDegreeOfParallelism = Environment.ProcessorCount,
            CancellationToken = context.CancellationToken,
        };
        await Parallel.ForAsync(0, requests.Count, options, async (i, cancellationToken) =>
        {
            // A request without an id is identified by its index in the batch.
            var requestId =
                requests[i].RequestId.Length > 0 ? requests[i].RequestId : i.ToString(CultureInfo.InvariantCulture);
            var response = CreateResponse(
                requestId,
                requests[i],
                await ExecuteAsync(requests[i], data: default, tenant, cancellationToken)
            );
            await writeLock.WaitAsync(cancellationToken);
            try
            {
                responseStream.WriteOptions = GetWriteOptions(context, response);
                await responseStream.WriteAsync(response, cancellationToken);
            }
            finally
            {
                writeLock.Release();
            }
        });
    }

    public override async Task<HealthCheckResponse> HealthCheck(HealthCheckRequest request, ServerCallContext context)
    {
        var isReady = (await health.CheckHealthAsync(context.CancellationToken)).Status == HealthStatus.Healthy;
        return new HealthCheckResponse
        {
            Healthy = isReady,
            Status = isReady ? "SERVING" : "NOT_SERVING",
            Version = Version,
        };
    }

    /// <summary>Enables compression if the request was compressed. gRPC checks that the client accepts gzip.</summary>
    static WriteOptions GetWriteOptions(ServerCallContext context, AnalyzeResponse response) =>
        new(
            context.GetHttpContext().Request.Headers["grpc-encoding"] == BudgetedGzipProvider.Name
            && response.CalculateSize() >= CompressionThresholdBytes
                ? default
                : WriteFlags.NoCompress
        );

    async Task<AnalysisOutcome> ExecuteAsync(
        AnalyzeRequest request,
        ReadOnlyMemory<double> data,
        string tenant,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await engine.ExecuteAsync(
                ToAnalysisRequest(request, data) with
                {
                    Tenant = tenant,
                },
                cancellationToken
            );
        }
        catch (AnalysisException e)
        {
            return new AnalysisOutcome(default, e.Fault, null);
        }
    }

    /// <summary>Converts a request, with the same validation as <see cref="AnalysisRequestReader"/>.</summary>
    AnalysisRequest ToAnalysisRequest(AnalyzeRequest request, ReadOnlyMemory<double> data)
    {
        ValidateString("request_id", request.RequestId, AnalysisLimits.RequestIdCharactersMax);
        ValidateString("algorithm", request.Algorithm, AnalysisLimits.AlgorithmCharactersMax);
        if (request.Algorithm.Length == 0)
            throw Invalid("algorithm", "algorithm is required.");
        var algorithm = engine.FindAlgorithm(request.Algorithm);
        return new AnalysisRequest(
            request.RequestId.Length > 0 ? request.RequestId : null,
            request.Algorithm,
            AnalyticsParameters.Read(request.Params, algorithm?.Parameters),
            AnalysisPriority.Normal,
            AnalyticsInputs.Read(request, algorithm, data),
            ToAnalysisOptions(request.Options)
        );
    }

    static AnalysisOptions ToAnalysisOptions(AnalyzeOptions? requested)
    {
        var defaults = AnalysisOptions.Default;
        if (requested is null)
            return defaults;
        if (requested.TimeoutMs is < 0 or > AnalysisLimits.TimeoutMsMax)
            throw Invalid(
                "options/timeout_ms",
                $"timeout_ms must be between 1 ms and {AnalysisLimits.TimeoutMsMax / 3_600_000} h."
            );
        return new AnalysisOptions(
            requested.HasPreferNative ? requested.PreferNative : defaults.PreferNative,
            requested.HasAllowPython ? requested.AllowPython : defaults.AllowPython,
            requested.TimeoutMs > 0 ? requested.TimeoutMs : defaults.TimeoutMs,
            requested.HasIncludeMetadata ? requested.IncludeMetadata : defaults.IncludeMetadata
        );
    }

    static AnalyzeResponse CreateResponse(string requestId, AnalyzeRequest request, AnalysisOutcome outcome)
    {
        var response = new AnalyzeResponse
        {
            RequestId = requestId,
            Success = outcome.Fault is null,
            ResultJson = Encoding.UTF8.GetString(outcome.Result.Span),
        };
        if (outcome.Fault is { } fault)
            response.Error = FormatError(fault);
        if (request.Options is { IncludeMetadata: true } && outcome.Metadata is { } metadata)
        {
            response.Metadata = new AnalyzeMetadata
            {
                Implementation = metadata.Engine,
                ExecutionTimeMs = metadata.Duration.TotalMilliseconds,
                AlgorithmVersion = metadata.AlgorithmVersion,
                N = metadata.N,
                Cached = metadata.IsCached,
            };
            if (metadata.Worker is { } worker)
                response.Metadata.Worker = worker;
        }
        return response;
    }

    static RpcException? ToTransientError(AnalysisFault fault) =>
        fault.Reason switch
        {
            AnalysisFaultCode.Overloaded => RetryableStatus.CreateException(
                StatusCode.ResourceExhausted,
                FormatError(fault)
            ),
            AnalysisFaultCode.Unavailable => RetryableStatus.CreateException(
                StatusCode.Unavailable,
                FormatError(fault)
            ),
            AnalysisFaultCode.Timeout => new RpcException(new Status(StatusCode.DeadlineExceeded, FormatError(fault))),
            AnalysisFaultCode.Cancelled => new RpcException(new Status(StatusCode.Cancelled, FormatError(fault))),
            _ => null,
        };

    static string FormatError(AnalysisFault fault) => $"{fault.Code}: {fault.Message}";

    static void ValidateString(string name, string text, int charactersMax)
    {
        if (text.EnumerateRunes().Count() > charactersMax || text.Any(char.IsControl))
            throw Invalid(
                name,
                $"{name} must be a string of 1 to {charactersMax} characters without control characters."
            );
    }

    static AnalysisException Invalid(string path, string message) =>
        new(new AnalysisFault(AnalysisFaultCode.InvalidRequest, message, "/" + path));
}
