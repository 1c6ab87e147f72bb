using System.Runtime.InteropServices;
using Pipeline.Analysis;
using Pipeline.Analysis.Jobs;
using Pipeline.Processors.AnalysisJobs.Fallback;
using Pipeline.Sinks.AnalysisJobs;

namespace Pipeline.Processors.AnalysisJobs;

/// <summary>The fault injection points in the handling of a job.</summary>
enum JobFailpoint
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
    readonly Action<JobFailpoint>? _failpoint = failpoints.Of<JobFailpoint>();

    /// <summary>Concurrent jobs per partition: enough to use all cores while some jobs wait for a worker.</summary>
    static readonly int Parallelism = 2 * Environment.ProcessorCount;

    readonly RecentlyCompletedJobs _completed = new();

    /// <summary>Handles the records of one partition, in order. Each step is durable before the next starts.</summary>
    /// <param name="countOutcome">Receives the outcome of each record.</param>
    /// <param name="stopping">Canceled when the partition is revoked or the host stops.</param>
    /// <returns>The offset from which to read again, or null if every outcome is recorded.</returns>
    public async Task<long?> ExecuteAsync(
        IReadOnlyList<JobRecord> requests,
        Action<string> countOutcome,
        CancellationToken stopping,
        CancellationToken cancellationToken
    )
    {
        requests = [.. requests.Select(r => r with { IsLong = executor.IsLong(r.Request) })];
        var triage = new JobTriage();
        try
        {
            // 1. Insert a row for each job, and skip finished or conflicting jobs. After a crash between here and step
            // 3, the partition's next owner runs each interrupted job in isolation.
            var admissions = await AdmitAsync(requests, cancellationToken);
            requests = [.. admissions.Where(a => a.Admission is not null).Select(a => a.Request)];
            foreach (var (request, admission) in admissions)
                countOutcome(
                    admission is null ? "invalid" : fallback.ToMetricLabel(triage.Add(request, admission.Value))
                );
            _failpoint?.Invoke(JobFailpoint.RequestsAdmitted);
            // 2. Run the short jobs, a few at a time.
            _completed.Remove(triage.Runnable.Select(r => r.Job.Key));
            await RunAsync(triage, stopping, cancellationToken);
            // 3. Produce the results. After a crash here, results-postgres stores them, and the jobs are skipped.
            await results.ProduceAsync(triage.Results, cancellationToken);
            _completed.Add(triage.Results.Select(a => a.Key));
            _failpoint?.Invoke(JobFailpoint.ResultsProduced);
            // 4. Produce the errors of jobs whose dead letters were stored before a crash.
            await ReportErrorsAsync(triage.Unreported, cancellationToken);
            // 5. Hand the rest over to RabbitMQ, or finish it here, before the caller advances its offset.
            return (await fallback.TakeOverAsync(triage, stopping, cancellationToken))?.Record.Offset;
        }
        catch
        {
            // Release the jobs, so that they aren't suspected of causing a crash. This is needed even if step 1 failed,
            // because its transaction may have committed.
            await claims.TryReleaseAsync(requests);
            throw;
        }
    }

    async Task RunAsync(JobTriage triage, CancellationToken stopping, CancellationToken cancellationToken)
    {
        if (triage.Runnable.Count == 0)
            return;
        var (outcomes, timeout) = (
            new (JobRecord Request, AnalysisOutcome Outcome)[triage.Runnable.Count],
            executor.InlineTimeout
        );
        // A job that runs in isolation can hold the permit for minutes.
        using (await executor.AcquireAsync(exclusive: false, stopping))
            await Parallel.ForEachAsync(
                Enumerable.Range(0, triage.Runnable.Count),
                new ParallelOptions { MaxDegreeOfParallelism = Parallelism, CancellationToken = cancellationToken },
                async (i, token) =>
                {
                    var request = triage.Runnable[i];
                    using var trace = request.Record.StartProcessSpan();
                    if (trace is not null)
                        request = request with { Record = request.Record.WithCurrentSpan() };
                    outcomes[i] = (request, await executor.RunAsync(request, timeout, waitForCapacity: true, token));
                }
            );
        foreach (var (request, outcome) in outcomes)
            triage.Add(request, outcome, timeout);
    }

    async Task ReportErrorsAsync(IReadOnlyCollection<JobRecord> unreported, CancellationToken cancellationToken)
    {
        if (unreported.Count == 0)
            return;
        var errors = await claims.GetErrorsAsync(unreported, cancellationToken);
        await results.ProduceAsync(
            [
                .. errors.Select(e => new TracedResult(
                    e.Key,
                    JobOutcomes.SerializeAbandoned(e.Key, e.Error),
                    unreported.First(r => r.Job.Key == e.Key).Record.TraceParent
                )),
            ],
            cancellationToken
        );
    }

    /// <summary>
    /// Admits the requests. If several share an id, they are admitted sequentially, so that one owns the job's row and
    /// the others are conflicts or duplicates.
    /// </summary>
    async Task<List<(JobRecord Request, Admission? Admission)>> AdmitAsync(
        IReadOnlyList<JobRecord> requests,
        CancellationToken cancellationToken
    )
    {
        var admissions = new Dictionary<(JobKey, UInt128), Admission?>();
        static (JobKey, UInt128) GetIdentity(JobRecord r) => (r.Job.Key, MemoryMarshal.Read<UInt128>(r.Job.Digest));
        var result = new List<(JobRecord, Admission?)>();
        for (var pending = requests.DistinctBy(GetIdentity).ToList(); pending.Count > 0; )
        {
            var distinct = pending.DistinctBy(r => r.Job.Key).ToList();
            var admitted = await admitter.AdmitAsync(
                distinct.ConvertAll(r => r with { Job = r.Job with { HasResult = _completed.Contains(r.Job.Key) } }),
                cancellationToken
            );
            foreach (var (request, admission) in distinct.Zip(admitted))
                admissions[GetIdentity(request)] = admission;
            pending.RemoveAll(distinct.Contains);
        }
        foreach (var request in requests)
        {
            result.Add((request, admissions[GetIdentity(request)]));
            // Later copies of the request in this batch are duplicates.
            if (
                admissions[GetIdentity(request)]
                is Admission.Execute
                    or Admission.Interrupted
                    or Admission.InterruptedInIsolation
            )
                admissions[GetIdentity(request)] = Admission.Finished;
        }
        return result;
    }
}
