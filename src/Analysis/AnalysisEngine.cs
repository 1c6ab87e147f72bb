using Pipeline.Analysis.Labels;
using Pipeline.Contracts;
using Pipeline.Contracts.Analysis;

namespace Pipeline.Analysis;

/// <summary>
/// Executes analysis requests from Kafka, gRPC and HTTP. For each request, it chooses the algorithm, checks the cache,
/// runs the algorithm if there is capacity, and caches the result.
/// </summary>
/// <param name="stored">Null if the engine has no database. It then rejects <c>input.events</c>.</param>
/// <param name="metrics">Null to record no metrics.</param>
/// <param name="labels">Null if the engine has no access to stored labels.</param>
sealed class AnalysisEngine(
    AlgorithmRegistry registry,
    AlgorithmRuns runs,
    RememberedResults results,
    StoredInputs? stored = null,
    AnalysisMetrics? metrics = null,
    StoredLabelInputs? labels = null
) : IAnalysisEngine
{
    readonly CostCorrections _costs = new();

    public IReadOnlyList<AlgorithmDescription> Algorithms => registry.All;

    /// <summary>The number of running analyses, including those that have timed out but not yet stopped.</summary>
    public int Running => runs.Running;

    public bool HasRoom => runs.HasRoom;

    /// <summary>
    /// Returns the algorithm's own time estimate, corrected by its measured running times. Returns zero for a request
    /// that would be rejected immediately.
    /// </summary>
    public TimeSpan CostOf(AnalysisRequest request)
    {
        try
        {
            var algorithm = registry.Choose(request).Description;
            if (LabelAlgorithms.MayTakeLong(request.Input))
                return LabelAlgorithms.LongCost;
            return algorithm.Cost.Of(
                    request.Input is EventsInput events ? StoredInputs.Estimate(events) : Count(request.Input)
                ) * _costs.Correction(algorithm.Name);
        }
        catch (AnalysisException)
        {
            return TimeSpan.Zero;
        }
    }

    public async Task<AnalysisOutcome> ExecuteAsync(AnalysisRequest request, CancellationToken stop)
    {
        var outcome = await TryAsync(request, stop);
        // Unknown names share one metric label, so that clients can't create arbitrary label values.
        metrics?.Executed(outcome.Metadata is null ? "unknown" : request.Algorithm, outcome);
        return outcome;
    }

    async Task<AnalysisOutcome> TryAsync(AnalysisRequest request, CancellationToken stop)
    {
        var time = runs.Begin(request);
        try
        {
            // 1. Choose the algorithm and load the input. Invalid requests are rejected before they take a slot.
            var chosen = registry.Choose(request);
            (request, var events) = request.Input is ProjectLabelsInput project
                ? await WithLabelsAsync(request, chosen.Description, project, stop)
                : await WithStoredAsync(request, stop);
            CheckInput(chosen.Description, request);
            var n = Count(request.Input);
            var metadata = new AnalysisMetadata(chosen.Engine, chosen.Description.Version, TimeSpan.Zero, n)
            {
                Events = events,
            };
            // 2. Look for a cached result.
            var known = results.Of(chosen, request, n);
            if (await known.FindAsync(stop) is { } remembered)
                return StoredOutcomes.Complete(
                    new AnalysisOutcome(remembered, null, metadata with { Duration = time.Elapsed, IsCached = true }),
                    chosen.Description
                );
            // 3. If there is capacity, run the algorithm within the request's timeout.
            if (!runs.TryEnter())
                return StoredOutcomes.Complete(runs.Full with { Metadata = metadata }, chosen.Description);
            var outcome = await runs.RunTracedAsync(chosen, request, metadata, time.Left, stop);
            // 4. Cache the result. Faults aren't cached, because a retry may succeed.
            var took = time.Elapsed;
            if (outcome.Fault is null)
                await known.AddAsync(outcome.Result, stop);
            // A timeout counts as a lower bound for the running time. Stored labels are left out, because reading them
            // takes far longer than analyzing them.
            if (request.Input is not LabelSet && outcome.Fault is null or { Reason: AnalysisFaultCode.Timeout })
                _costs.Note(request.Algorithm, chosen.Description.Cost.Of(n), took);
            return StoredOutcomes.Complete(
                outcome with
                {
                    Metadata = outcome.Metadata! with { Duration = took },
                },
                chosen.Description
            );
        }
        catch (AnalysisException e)
        {
            return new AnalysisOutcome(default, e.Fault, null);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            // The request was cancelled during a database query. Report that as an outcome, too.
            return AlgorithmRuns.Late(request, stop);
        }
    }

    async Task<(AnalysisRequest, AnalysedEvents?)> WithStoredAsync(AnalysisRequest request, CancellationToken stop)
    {
        if (request.Input is not EventsInput wanted)
            return (request, null);
        if (stored is null)
            throw new AnalysisException(
                new AnalysisFault(
                    AnalysisFaultCode.NotAllowed,
                    "This engine has no access to stored events.",
                    "/input/events"
                )
            );
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(stop);
        deadline.CancelAfter(request.Options.TimeoutMs);
        try
        {
            var found = await stored.ReadAsync(request.Tenant, wanted, deadline.Token);
            // A schedule may name a project that has not started yet. Each failed run would be a dead letter.
            if (request.RequestId?.StartsWith(Topics.ScheduledRequests, StringComparison.Ordinal) != true)
                await stored.RequireKnownAsync(request.Tenant, wanted, deadline.Token);
            return (request with { Input = found.Input }, found.Events);
        }
        catch (OperationCanceledException)
        {
            throw new AnalysisException(AlgorithmRuns.Late(request, stop).Fault!);
        }
    }

    async Task<(AnalysisRequest, AnalysedEvents?)> WithLabelsAsync(
        AnalysisRequest request,
        AlgorithmDescription algorithm,
        ProjectLabelsInput project,
        CancellationToken cancellationToken
    )
    {
        CheckInput(algorithm, request);
        if (!runs.HasRoom)
            throw new AnalysisException(runs.Full.Fault!);
        if (labels is null)
            throw new AnalysisException(
                new(AnalysisFaultCode.NotAllowed, "This engine has no access to stored labels.", LabelsInput.Path)
            );
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(request.Options.TimeoutMs);
        try
        {
            var found = await labels.ReadAsync(request.Tenant, algorithm.Name, project, deadline.Token);
            return (request with { Input = found.Input }, found.Events);
        }
        catch (OperationCanceledException)
        {
            throw new AnalysisException(AlgorithmRuns.Late(request, cancellationToken).Fault!);
        }
    }

    static long Count(AnalysisInput? input) =>
        input switch
        {
            ValuesInput one => one.Values.Length,
            ColumnsInput many => many.Columns.Sum(c => (long)c.Length),
            TextsInput texts => texts.Texts.Count,
            LabelsInput given => given.Rows.Length,
            LabelSet project => project.Votes.Answers.Length,
            _ => 0,
        };

    static void CheckInput(AlgorithmDescription algorithm, AnalysisRequest request)
    {
        var kind = request.Input switch
        {
            ValuesInput => "values",
            ColumnsInput => "columns",
            TextsInput => "texts",
            LabelsInput or ProjectLabelsInput or LabelSet => "labels",
            _ => null,
        };
        if (kind is null && algorithm.Reads.Length > 0)
            throw new AnalysisException(
                new AnalysisFault(
                    AnalysisFaultCode.InvalidInput,
                    $"{algorithm.Name} needs an input: {string.Join(", ", algorithm.Reads)}.",
                    "/input"
                )
            );
        if (kind is not null && !algorithm.Reads.Contains(kind))
            throw new AnalysisException(
                new AnalysisFault(
                    AnalysisFaultCode.InvalidInput,
                    algorithm.Reads.Length == 0
                        ? $"{algorithm.Name} takes only parameters. Remove the input."
                        : $"{algorithm.Name} accepts {string.Join(" or ", algorithm.Reads)} as input, not {kind}.",
                    $"/input/{kind}"
                )
            );
    }
}
