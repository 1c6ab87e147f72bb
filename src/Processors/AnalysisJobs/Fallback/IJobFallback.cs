using Pipeline.Analysis.Python;

namespace Pipeline.Processors.AnalysisJobs.Fallback;

/// <summary>
/// Handles the jobs that a partition can't finish at once: those that failed, take long, or may have crashed a process.
/// <see cref="RabbitMqFallback"/> queues them. <see cref="NoQueueFallback"/> abandons them.
/// </summary>
interface IJobFallback
{
    /// <summary>Completes when the consumer may start reading.</summary>
    Task WaitUntilReadyAsync(PythonEngine python, CancellationToken cancellationToken);

    /// <summary>Returns when the jobs no longer need their Kafka records, so that the offset may advance.</summary>
    /// <returns>Null, or the first job that still needs its record. The next consumer reads again from there.</returns>
    Task<JobRecord?> TakeOverAsync(JobTriage requests, CancellationToken cancellationToken);

    /// <summary>Translates an outcome of <see cref="JobTriage"/> to its label in the metrics.</summary>
    string ToMetricLabel(string outcome);
}
