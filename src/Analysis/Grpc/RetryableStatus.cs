using Google.Protobuf.WellKnownTypes;
using Google.Rpc;
using Grpc.Core;

namespace Pipeline.Analysis.Grpc;

static class RetryableStatus
{
    static readonly TimeSpan RetryAfter = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Creates an error with a retry delay in two forms: the pushback trailer for automatic retries (gRFC A6), and
    /// <see cref="RetryInfo"/> for application code.
    /// </summary>
    public static RpcException CreateException(StatusCode code, string message)
    {
        var details = new Google.Rpc.Status
        {
            Code = (int)code,
            Message = message,
            Details = { Any.Pack(new RetryInfo { RetryDelay = Duration.FromTimeSpan(RetryAfter) }) },
        };
        var trailers = new Metadata { { "grpc-retry-pushback-ms", $"{RetryAfter.TotalMilliseconds}" } };
        trailers.SetRpcStatus(details);
        return new RpcException(new global::Grpc.Core.Status(code, message), trailers);
    }
}
