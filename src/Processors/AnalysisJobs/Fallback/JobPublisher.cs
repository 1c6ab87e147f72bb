using Pipeline.Contracts.Analysis;
using Pipeline.Processors.Retries;
using Pipeline.Processors.Retries.RabbitMq;

namespace Pipeline.Processors.AnalysisJobs.Fallback;

/// <summary>Publishes long jobs to the queue of their priority, so that they don't block a partition.</summary>
sealed class JobPublisher(RabbitMqPublisher publisher, RabbitMqTopology topology, RetryMetrics metrics)
{
    /// <summary>Completes when the queues have been declared.</summary>
    public Task WaitUntilReadyAsync(CancellationToken cancellationToken) =>
        topology.Declared.WaitAsync(cancellationToken);

    /// <summary>Publishes the jobs and waits for RabbitMQ's publisher confirms.</summary>
    public async Task PublishAsync(
        IReadOnlyCollection<(FailedRecord Record, AnalysisPriority Priority)> jobs,
        CancellationToken cancellationToken
    )
    {
        if (jobs.Count == 0)
            return;
        await publisher.PublishAsync(
            [
                .. jobs.Select(j =>
                    FailureMessage.Write(
                        j.Record,
                        topology.Names.JobsExchange,
                        isDeadLetter: false,
                        publisher.FrameBytes
                    ) with
                    {
                        RoutingKey = j.Priority.Name(),
                    }
                ),
            ],
            cancellationToken
        );
        foreach (var (record, _) in jobs)
            metrics.RecordForwarded(record.Source.Consumer, "job");
    }
}
