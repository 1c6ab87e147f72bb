using System.Diagnostics.Metrics;
using Pipeline.Analysis.Jobs;

namespace Pipeline.Processors.AnalysisJobs;

sealed class JobMetrics
{
    readonly Counter<long> _requests,
        _results;
    readonly Meter _meter;

    public JobMetrics(IMeterFactory meters)
    {
        var meter = _meter = meters.Create(ProcessorMetrics.MeterName);
        _requests = meter.CreateCounter<long>(
            "pipeline_analysis_requests",
            description: "Records read from analysis.requests, by outcome: executed, job (sent to a priority queue), invalid, conflict, too_late, ended_before, failed_before (its dead letter was stored but its error not yet reported), set_aside and set_aside_before (sent to run in isolation). Without RabbitMQ, no_queue (a long job that runs on its partition) replaces job, and tried_alone replaces the last two."
        );
        _results = meter.CreateCounter<long>(
            "pipeline_analysis_answers",
            description: "Job results read by results-postgres, by outcome: stored, known (the job had already finished) or invalid."
        );
    }

    /// <summary>Adds the gauge of overdue jobs, which may have been lost.</summary>
    public void Observe(JobCleanupWorker cleanup) =>
        _meter.CreateObservableGauge(
            "pipeline_analysis_overdue_tasks",
            () => cleanup.OverdueCount,
            description: "Unfinished analysis jobs that were submitted more than six hours ago and have been read from Kafka. List them with GET ops/tasks, using state and older_than_s."
        );

    public void CountRequest(string outcome) => _requests.Add(1, Label("outcome", outcome));

    public void CountResults(string outcome, int count)
    {
        if (count > 0)
            _results.Add(count, Label("outcome", outcome));
    }

    static KeyValuePair<string, object?> Label(string name, string value) => new(name, value);
}
