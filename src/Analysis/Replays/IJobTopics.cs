using Pipeline.Contracts.Analysis;
using Pipeline.Sinks.AnalysisJobs;

namespace Pipeline.Analysis.Replays;

/// <summary>Reads the Kafka topics of analysis requests. The host implements it.</summary>
interface IJobTopics
{
    IEnumerable<string> Names { get; }

    Task<IJobRangeReader> OpenAsync(IReadOnlyList<JobReplayRange> ranges, CancellationToken cancellationToken);

    /// <summary>Called before a record runs. Tests use it to crash the process.</summary>
    void PassFailpoint(byte[] value);
}

interface IJobRangeReader : IDisposable
{
    /// <summary>How far each range has been read.</summary>
    IReadOnlyCollection<JobReplayRange> Positions { get; }

    /// <returns>Null after the last record.</returns>
    Task<LoggedJob?> ReadAsync(CancellationToken cancellationToken);
}

/// <param name="Position">Its <c>Next</c> is the record's offset.</param>
/// <param name="Job">Null, like the request, if the record is not a valid request.</param>
sealed record LoggedJob(
    JobReplayRange Position,
    DateTime Timestamp,
    byte[] Value,
    NewJob? Job,
    AnalysisRequest? Request
);
