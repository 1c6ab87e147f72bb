using System.Security.Cryptography;

namespace Pipeline.Faults.Requests;

/// <summary>How a job must end under any fault, unless its client cancels it.</summary>
enum ExpectedEnd
{
    Completed,

    /// <summary>The job can never succeed. It is abandoned and becomes a dead letter.</summary>
    Abandoned,

    /// <summary>The record has the same id as an earlier one. It only becomes a dead letter.</summary>
    Conflict,

    /// <summary>Ingest returns 4xx, and nothing is stored.</summary>
    Rejected,
}

/// <param name="Value">The result's value, as computed by the test.</param>
/// <param name="Code">The error code with which the job is abandoned.</param>
sealed record Expected(ExpectedEnd End, double Value = 0, string Code = "");

/// <summary>
/// A job as a client sends it. The test identifies it by the digest of its bytes, so two different requests with the
/// same id are distinct.
/// </summary>
sealed record SentJob(Guid Mark, string Id, byte[] Bytes, Expected Expected)
{
    public string Digest { get; } = DigestOf(Bytes);

    public static string DigestOf(byte[] bytes) => Convert.ToHexStringLower(SHA256.HashData(bytes));
}
