using System.Runtime.InteropServices;
using Pipeline.Analysis;
using Pipeline.Analysis.Jobs;
using Pipeline.Hosting;
using Pipeline.Processors.AnalysisJobs.Fallback;
using Pipeline.Sinks.AnalysisJobs;

namespace Pipeline.Processors.AnalysisJobs;

/// <summary>The failpoints of a job.</summary>
public enum RequestPoint
{
    RequestsAdmitted,
    ResultsProduced,
    FailuresStored,
    FailuresAnswered,
    SuspectClaimed,
}

/// <summary>
/// Runs batches of jobs from the topic. Any step may be repeated after a crash or a rebalance, which is safe because
/// algorithms have no side effects and the first result wins.
/// </summary>
sealed class JobBatchHandler(
    JobClaims claims,
    JobAdmitter admitter,
    JobExecutor executor,
    ResultProducer results,
    IJobFallback fallback,
    Failpoints failpoints
)
{
    readonly Action<RequestPoint>? _armed = failpoints.Of<RequestPoint>();

    /// <summary>Concurrent jobs per partition: enough to use all cores while some jobs wait for a worker.</summary>
    static readonly int Parallelism = 2 * Environment.ProcessorCount;

    readonly RecentlyCompletedJobs _completed = new();

    /// <summary>Handles the records of one partition, in order. Each step is durable before the next starts.</summary>
    /// <param name="count">Receives the outcome of each record.</param>
    /// <returns>The offset from which to read again, or null if every outcome is recorded.</returns>
    public async Task<long?> ExecuteAsync(
        IReadOnlyList<JobRecord> requests,
        Action<string> count,
        CancellationToken stop
    )
    {
        requests = [.. requests.Select(r => r with { IsLong = executor.IsLong(r.Request) })];
        var triage = new JobTriage();
        try
        {
            // 1. Give each request a row, and skip those that are finished or conflicting. After a crash between here
            // and step 3, the next reader finds the jobs interrupted and runs each in isolation.
            var admissions = await AdmitAsync(requests, stop);
            requests = [.. admissions.Where(a => a.Admission is not null).Select(a => a.Request)];
            foreach (var (request, admission) in admissions)
                count(admission is null ? "invalid" : fallback.Outcome(triage.Add(request, admission.Value)));
            _armed?.Invoke(RequestPoint.RequestsAdmitted);
            // 2. Run the short jobs, a few at a time.
            _completed.Remove(triage.Run.Select(r => r.Job.Key));
            await RunAsync(triage, stop);
            // 3. Produce the results. After a crash here, results-postgres finishes the rows, and the jobs are skipped.
            await results.ProduceAsync(triage.Results, stop);
            _completed.Add(triage.Results.Select(a => a.Key));
            _armed?.Invoke(RequestPoint.ResultsProduced);
            // 4. Produce the errors of jobs whose dead letters were stored before a crash.
            await ReportErrorsAsync(triage.Unreported, stop);
            // 5. Hand the rest over to RabbitMQ or the dead letters before the caller advances its offset.
            return (await fallback.TakeOverAsync(triage, stop))?.Record.Offset;
        }
        catch
        {
            // Release the jobs, so that the next reader doesn't suspect them of a crash. An admission that failed may
            // still have been committed.
            await claims.TryReleaseAsync(requests);
            throw;
        }
    }

    async Task RunAsync(JobTriage triage, CancellationToken stop)
    {
        if (triage.Run.Count == 0)
            return;
        var (outcomes, timeout) = (
            new (JobRecord Request, AnalysisOutcome Outcome)[triage.Run.Count],
            executor.InlineTimeout
        );
        using (await executor.AcquireAsync(alone: false, stop))
            await Parallel.ForEachAsync(
                Enumerable.Range(0, triage.Run.Count),
                new ParallelOptions { MaxDegreeOfParallelism = Parallelism, CancellationToken = stop },
                async (i, token) =>
                {
                    var request = triage.Run[i];
                    using var trace = request.Record.ProcessOne();
                    if (trace is not null)
                        request = request with { Record = request.Record.GoingOn() };
                    outcomes[i] = (request, await executor.RunAsync(request, timeout, wait: true, token));
                }
            );
        foreach (var (request, outcome) in outcomes)
            triage.Add(request, outcome, timeout);
    }

    async Task ReportErrorsAsync(IReadOnlyCollection<JobRecord> unreported, CancellationToken stop)
    {
        if (unreported.Count == 0)
            return;
        var errors = await claims.GetErrorsAsync(unreported, stop);
        await results.ProduceAsync(
            [
                .. errors.Select(e => new TracedResult(
                    e.Key,
                    JobOutcomes.Abandoned(e.Key, e.Error),
                    unreported.First(r => r.Job.Key == e.Key).Record.Trace
                )),
            ],
            stop
        );
    }

    /// <summary>
    /// Requests with the same id are admitted one after another. The row belongs to one of them, and the others are
    /// conflicts or duplicates.
    /// </summary>
    async Task<List<(JobRecord Request, Admission? Admission)>> AdmitAsync(
        IReadOnlyList<JobRecord> requests,
        CancellationToken stop
    )
    {
        var admissions = new Dictionary<(JobKey, UInt128), Admission?>();
        static (JobKey, UInt128) Of(JobRecord r) => (r.Job.Key, MemoryMarshal.Read<UInt128>(r.Job.Digest));
        var result = new List<(JobRecord, Admission?)>();
        for (var pending = requests.DistinctBy(Of).ToList(); pending.Count > 0; )
        {
            var distinct = pending.DistinctBy(r => r.Job.Key).ToList();
            var admitted = await admitter.AdmitAsync(
                distinct.ConvertAll(r => r with { Job = r.Job with { HasResult = _completed.Contains(r.Job.Key) } }),
                stop
            );
            foreach (var (request, admission) in distinct.Zip(admitted))
                admissions[Of(request)] = admission;
            pending.RemoveAll(distinct.Contains);
        }
        foreach (var request in requests)
        {
            result.Add((request, admissions[Of(request)]));
            // Later copies of the request in this batch are duplicates.
            if (
                admissions[Of(request)]
                is Admission.Execute
                    or Admission.Interrupted
                    or Admission.InterruptedInIsolation
            )
                admissions[Of(request)] = Admission.Finished;
        }
        return result;
    }
}
