using Pipeline.Sinks.AnalysisJobs;

namespace Pipeline.Analysis.Jobs;

/// <summary>Writes analysis requests to their Kafka topic. The host implements it.</summary>
interface IJobProducer
{
    /// <returns>The record's position when the broker has acknowledged it, otherwise the error.</returns>
    Task<(JobPosition? Position, string? Error, bool IsTooLarge)> ProduceAsync(
        string tenant,
        string requestId,
        ReadOnlyMemory<byte> request
    );
}
