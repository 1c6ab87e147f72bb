using Pipeline.Analysis.Python;

namespace Pipeline.Processors.AnalysisJobs.Fallback;

/// <summary>
/// Handles the jobs of a batch that failed, are long, or may have crashed a process. <see cref="RabbitMqFallback"/>
/// queues them. <see cref="NoQueueFallback"/> finishes them while the partition waits.
/// </summary>
interface IJobFallback
{
    /// <summary>Completes when the consumer may start reading.</summary>
    Task WaitUntilReadyAsync(PythonEngine python, CancellationToken cancellationToken);

    /// <summary>Completes when the jobs no longer need their Kafka records, so the offset may advance.</summary>
    /// <param name="stopping">Canceled when the partition is revoked or the host stops.</param>
    /// <returns>The first job whose record must be consumed again, or null.</returns>
    Task<JobRecord?> TakeOverAsync(JobTriage requests, CancellationToken stopping, CancellationToken cancellationToken);

    /// <summary>Translates an outcome of <see cref="JobTriage"/> to its label in the metrics.</summary>
    string ToMetricLabel(string outcome);
}
