using Pipeline.Sinks.AnalysisJobs;

namespace Pipeline.Analysis.Jobs.Requests;

/// <summary>Reads single records of the request topics. The host implements it.</summary>
interface IJobRecordReader
{
    /// <returns>The record's value, or null if Kafka no longer has it.</returns>
    /// <exception cref="Sinks.Offsets.TopicUnavailableException"/>
    Task<byte[]?> ReadAsync(JobPosition position, CancellationToken cancellationToken);
}
