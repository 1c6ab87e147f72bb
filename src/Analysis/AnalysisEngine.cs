using Pipeline.Analysis.Labels;

namespace Pipeline.Analysis;

/// <summary>
/// Executes analysis requests from Kafka, gRPC and HTTP. For each request, it chooses the algorithm, checks the cache,
/// runs the algorithm if there is capacity, and caches the result.
/// </summary>
/// <param name="storedEvents">Null if the engine has no database. It then rejects <c>input.events</c>.</param>
/// <param name="labels">Null if the engine has no access to stored labels.</param>
sealed class AnalysisEngine(
    AlgorithmRegistry registry,
    AlgorithmRunner runner,
    TieredResultCache cache,
    StoredInputs? storedEvents = null,
    AnalysisMetrics? metrics = null,
    IStoredLabels? labels = null
) : IAnalysisEngine
{
    readonly CostCorrections _costCorrections = new();

    public IReadOnlyList<AlgorithmDescription> Algorithms => registry.All;

    /// <summary>The number of running analyses, including those that have timed out but not yet stopped.</summary>
    public int Running => runner.Running;

    public bool HasCapacity => runner.HasCapacity;

    public AlgorithmDescription? FindAlgorithm(string name) => registry.Find(name);

    /// <summary>
    /// Returns the algorithm's own time estimate, corrected by its measured running times. Returns zero for a request
    /// that would be rejected immediately.
    /// </summary>
    public TimeSpan EstimateCost(AnalysisRequest request)
    {
        try
        {
            var algorithm = registry.Choose(request).Description;
            if (LabelAlgorithms.MayTakeLong(request.Input))
                return LabelAlgorithms.LongRunningEstimate;
            return algorithm.Cost.Estimate(
                    request.Input is EventsInput events
                        ? StoredInputs.EstimateValueCount(events)
                        : CountValues(request.Input)
                ) * _costCorrections.GetFactor(algorithm.Name);
        }
        catch (AnalysisException)
        {
            return TimeSpan.Zero;
        }
    }

    public async Task<AnalysisOutcome> ExecuteAsync(AnalysisRequest request, CancellationToken cancellationToken)
    {
        var outcome = await ExecuteCoreAsync(request, cancellationToken);
        // Unknown names share one metric label, so that clients can't create arbitrary label values.
        metrics?.RecordExecution(outcome.Metadata is null ? "unknown" : request.Algorithm, outcome);
        return outcome;
    }

    async Task<AnalysisOutcome> ExecuteCoreAsync(AnalysisRequest request, CancellationToken cancellationToken)
    {
        var timer = runner.StartTimer(request);
        try
        {
            // 1. Choose the algorithm and load the input. A request that fails here never takes a slot.
            var chosen = registry.Choose(request);
            (request, var events) = request.Input is ProjectLabelsInput project
                ? await LoadStoredLabelsAsync(request, chosen.Description, project, cancellationToken)
                : await LoadStoredEventsAsync(request, cancellationToken);
            CheckInput(chosen.Description, request);
            var valueCount = CountValues(request.Input);
            var metadata = new AnalysisMetadata(chosen.Engine, chosen.Description.Version, TimeSpan.Zero, valueCount)
            {
                Events = events,
                EmptyBuckets =
                    chosen.Native is null && events?.Rows is { } rows
                        ? CountEmptyBuckets(request.Input, rows.Count)
                        : 0,
            };
            // 2. Look for a cached result.
            var cacheSlot = cache.GetSlot(chosen, request, valueCount);
            if (await cacheSlot.FindAsync(cancellationToken) is { } cached)
                return StoredOutcomes.Enrich(
                    new AnalysisOutcome(cached, null, metadata with { Duration = timer.Elapsed, IsCached = true }),
                    chosen.Description
                );
            // 3. If there is capacity, run the algorithm within the request's timeout.
            if (!runner.TryReserveSlot())
                return StoredOutcomes.Enrich(runner.OverloadedOutcome with { Metadata = metadata }, chosen.Description);
            var outcome = await runner.RunTracedAsync(chosen, request, metadata, timer.Remaining, cancellationToken);
            // 4. Cache the result. Faults aren't cached, because a retry may succeed.
            var elapsed = timer.Elapsed;
            if (outcome.Fault is null)
                await cacheSlot.AddAsync(outcome.Result, cancellationToken);
            // A timeout counts as a lower bound for the running time. Stored labels are left out, because reading them
            // takes far longer than analyzing them.
            if (request.Input is not LabelSet && outcome.Fault is null or { Reason: AnalysisFaultCode.Timeout })
                _costCorrections.Record(request.Algorithm, chosen.Description.Cost.Estimate(valueCount), elapsed);
            return StoredOutcomes.Enrich(
                outcome with
                {
                    Metadata = outcome.Metadata! with { Duration = elapsed },
                },
                chosen.Description
            );
        }
        catch (AnalysisException e)
        {
            return new AnalysisOutcome(default, e.Fault, null);
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // A cancellation during a database query is also returned as an outcome, not thrown.
            return AlgorithmRunner.CancelledOrTimedOut(request, cancellationToken);
        }
    }

    async Task<(AnalysisRequest, AnalysedEvents?)> LoadStoredEventsAsync(
        AnalysisRequest request,
        CancellationToken cancellationToken
    )
    {
        if (request.Input is not EventsInput eventsInput)
            return (request, null);
        if (storedEvents is null)
            throw new AnalysisException(
                new AnalysisFault(
                    AnalysisFaultCode.NotAllowed,
                    "This engine has no access to stored events.",
                    "/input/events"
                )
            );
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(request.Options.TimeoutMs);
        try
        {
            // Schedules skip this check, so that a project without events doesn't make them fail.
            var requireKnown =
                request.RequestId?.StartsWith(Topics.ScheduledRequests, StringComparison.Ordinal) != true;
            var loaded = await storedEvents.ReadAsync(request.Tenant, eventsInput, requireKnown, deadline.Token);
            return (request with { Input = loaded.Input }, loaded.Events);
        }
        catch (OperationCanceledException)
        {
            throw new AnalysisException(AlgorithmRunner.CancelledOrTimedOut(request, cancellationToken).Fault!);
        }
    }

    async Task<(AnalysisRequest, AnalysedEvents?)> LoadStoredLabelsAsync(
        AnalysisRequest request,
        AlgorithmDescription algorithm,
        ProjectLabelsInput project,
        CancellationToken cancellationToken
    )
    {
        CheckInput(algorithm, request);
        if (!runner.HasCapacity)
            throw new AnalysisException(runner.OverloadedOutcome.Fault!);
        if (labels is null)
            throw new AnalysisException(
                new(AnalysisFaultCode.NotAllowed, "This engine has no access to stored labels.", LabelsInput.Path)
            );
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(request.Options.TimeoutMs);
        try
        {
            var loaded = await labels.ReadAsync(request.Tenant, algorithm.Name, project, deadline.Token);
            return (request with { Input = loaded.Input }, loaded.Events);
        }
        catch (OperationCanceledException)
        {
            throw new AnalysisException(AlgorithmRunner.CancelledOrTimedOut(request, cancellationToken).Fault!);
        }
    }

    static long CountValues(AnalysisInput? input) =>
        input switch
        {
            ValuesInput series => series.Values.Length,
            ColumnsInput table => table.Columns.Sum(c => (long)c.Length),
            TextsInput texts => texts.Texts.Count,
            LabelsInput inlineLabels => inlineLabels.Rows.Length,
            LabelSet project => project.Votes.Answers.Length,
            _ => 0,
        };

    static int CountEmptyBuckets(AnalysisInput? input, int buckets) =>
        Enumerable
            .Range(0, buckets)
            .Count(i =>
                input is ValuesInput series
                    ? double.IsNaN(series.Values.Span[i])
                    : input is ColumnsInput table && table.Columns.Any(column => double.IsNaN(column.Span[i]))
            );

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
