using Pipeline.Sinks.AnalysisJobs;

namespace Pipeline.Analysis.Replays;

/// <summary>Reads the Kafka topics of analysis requests. The host implements it.</summary>
interface IJobTopics
{
    IEnumerable<string> Names { get; }

    Task<IJobRangeReader> OpenAsync(IReadOnlyList<JobReplayRange> ranges, CancellationToken cancellationToken);

    /// <summary>Called before a record runs. Tests use it to crash the process.</summary>
    void HitFailpoint(byte[] value);
}

interface IJobRangeReader : IDisposable
{
    /// <summary>The current read position in each range.</summary>
    IReadOnlyCollection<JobReplayRange> Positions { get; }

    /// <returns>Null after the last record.</returns>
    Task<JobReplayRecord?> ReadAsync(CancellationToken cancellationToken);
}

/// <param name="Position">The record's range, with <c>Next</c> set to the record's offset.</param>
/// <param name="Job">Null if the record is not a valid request. <paramref name="Request"/> is then null too.</param>
sealed record JobReplayRecord(
    JobReplayRange Position,
    DateTime Timestamp,
    byte[] Value,
    NewJob? Job,
    AnalysisRequest? Request
);
