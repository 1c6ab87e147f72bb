using System.Buffers;
using Pipeline.Analysis.Native;
using Pipeline.Analysis.Python;

namespace Pipeline.Analysis;

/// <summary>
/// Runs algorithms with a concurrency limit and a timeout. Native algorithms run in this process, and Python algorithms
/// in worker processes.
/// </summary>
sealed class AlgorithmRunner(
    AnalysisSettings settings,
    PythonEngine python,
    TimeProvider clock,
    ILogger<AlgorithmRunner> log
)
{
    /// <summary>
    /// The estimated time above which a kernel gets a dedicated thread. For shorter work, starting the thread costs as
    /// much as the work. An algorithm without input has no useful estimate, so it always gets a thread.
    /// </summary>
    static readonly TimeSpan LongRunningThreshold = TimeSpan.FromMilliseconds(5);

    /// <summary>Shorter kernels run on the caller's thread, because waking another thread takes longer.</summary>
    static readonly TimeSpan InlineThreshold = TimeSpan.FromMicroseconds(20);

    /// <summary>
    /// Limits long-running kernels to one per core. They stay off the thread pool, which is needed for database and
    /// broker I/O.
    /// </summary>
    readonly SemaphoreSlim _dedicatedThreads = new(Environment.ProcessorCount);

    int _running;

    public int Running => _running;

    public bool HasCapacity => _running < settings.MaxConcurrent;

    public readonly record struct RequestTimer(TimeProvider Clock, long StartTimestamp, TimeSpan Timeout)
    {
        public TimeSpan Elapsed => Clock.GetElapsedTime(StartTimestamp);

        public TimeSpan Remaining => Timeout - Elapsed;
    }

    public RequestTimer StartTimer(AnalysisRequest request) =>
        new(clock, clock.GetTimestamp(), TimeSpan.FromMilliseconds(request.Options.TimeoutMs));

    /// <returns>True on success. The caller must then call <see cref="RunAsync"/>, which frees the slot.</returns>
    public bool TryReserveSlot()
    {
        if (Interlocked.Increment(ref _running) <= settings.MaxConcurrent)
            return true;
        Interlocked.Decrement(ref _running);
        return false;
    }

    public AnalysisOutcome OverloadedOutcome =>
        AnalysisOutcome.Failed(
            AnalysisFaultCode.Overloaded,
            $"The engine is already running its limit of {settings.MaxConcurrent} analyses. Retry later."
        );

    public Task<AnalysisOutcome> RunAsync(
        ChosenAlgorithm chosen,
        AnalysisRequest request,
        AnalysisMetadata metadata,
        TimeSpan timeout,
        CancellationToken cancellationToken
    ) =>
        chosen.Native is { } native
            ? RunNativeAsync(native, request, metadata, timeout, cancellationToken)
            : RunPythonAsync(request, metadata, timeout, cancellationToken);

    /// <summary>
    /// Runs all but the shortest kernels on another thread, so that the timeout applies even if a kernel keeps running.
    /// Long-running kernels check for cancellation between chunks of work.
    /// </summary>
    async Task<AnalysisOutcome> RunNativeAsync(
        NativeAlgorithm algorithm,
        AnalysisRequest request,
        AnalysisMetadata metadata,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        var deadline = new CancellationTokenSource(timeout > TimeSpan.Zero ? timeout : TimeSpan.Zero, clock);
        var linked = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        var work = ScheduleKernelAsync(algorithm, request, algorithm.Cost.Estimate(metadata.N), linked.Token);
        try
        {
            return new AnalysisOutcome(await work.WaitAsync(linked.Token), null, metadata);
        }
        catch (OperationCanceledException)
        {
            return CancelledOrTimedOut(request, cancellationToken) with { Metadata = metadata };
        }
        catch (AnalysisException e)
        {
            return new AnalysisOutcome(default, e.Fault, metadata);
        }
        catch (Exception e)
        {
            // Kernels don't throw for bad input, so this is a bug. Only this request fails.
            log.KernelFailed(algorithm.Name, e);
            return AnalysisOutcome.Failed(
                AnalysisFaultCode.AlgorithmFailed,
                $"{algorithm.Name} failed: {e.GetType().Name}."
            ) with
            {
                Metadata = metadata,
            };
        }
        finally
        {
            // Dispose of the token sources only after the kernel has finished, because it may still use the token.
            _ = work.ContinueWith(
                _ =>
                {
                    linked.Dispose();
                    deadline.Dispose();
                },
                CancellationToken.None,
                TaskContinuationOptions.ExecuteSynchronously,
                TaskScheduler.Default
            );
        }
    }

    async Task<ReadOnlyMemory<byte>> ScheduleKernelAsync(
        NativeAlgorithm algorithm,
        AnalysisRequest request,
        TimeSpan estimate,
        CancellationToken cancellationToken
    )
    {
        try
        {
            // Label algorithms also get a thread, because the estimate ignores the number of classes and regions.
            var isLongRunning = algorithm.Reads is [] or ["labels"] || estimate > LongRunningThreshold;
            if (!isLongRunning && estimate < InlineThreshold)
                return Compute(algorithm, request, cancellationToken);
            if (!isLongRunning)
                return await Task.Run(() => Compute(algorithm, request, cancellationToken), CancellationToken.None);
            await _dedicatedThreads.WaitAsync(cancellationToken);
            try
            {
                return await Task.Factory.StartNew(
                    () => Compute(algorithm, request, cancellationToken),
                    CancellationToken.None,
                    TaskCreationOptions.LongRunning,
                    TaskScheduler.Default
                );
            }
            finally
            {
                _dedicatedThreads.Release();
            }
        }
        finally
        {
            Interlocked.Decrement(ref _running);
        }
    }

    public static AnalysisOutcome CancelledOrTimedOut(AnalysisRequest request, CancellationToken cancellationToken) =>
        cancellationToken.IsCancellationRequested
            ? AnalysisOutcome.Failed(AnalysisFaultCode.Cancelled, "The request was cancelled.")
            : AnalysisOutcome.Failed(
                AnalysisFaultCode.Timeout,
                $"The analysis timed out after {request.Options.TimeoutMs} ms."
            );

    static ReadOnlyMemory<byte> Compute(
        NativeAlgorithm algorithm,
        AnalysisRequest request,
        CancellationToken cancellationToken
    )
    {
        var arguments = algorithm.Parameters.Read(request.Parameters);
        cancellationToken.ThrowIfCancellationRequested();
        var buffer = new ArrayBufferWriter<byte>(256);
        using var json = new Utf8JsonWriter(buffer);
        json.WriteStartObject();
        algorithm.Run(new NativeCall(arguments, request.Input, json, cancellationToken));
        json.WriteEndObject();
        json.Flush();
        return buffer.WrittenSpan.ToArray();
    }

    async Task<AnalysisOutcome> RunPythonAsync(
        AnalysisRequest request,
        AnalysisMetadata metadata,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        try
        {
            var outcome = await python.CallAsync(
                new PythonCall
                {
                    Algorithm = request.Algorithm,
                    Parameters = request.Parameters ?? default,
                    Columns = request.Input switch
                    {
                        ValuesInput series => [new PythonColumn(null, series.Values)],
                        ColumnsInput table =>
                        [
                            .. table.Names.Zip(table.Columns, (name, column) => new PythonColumn(name, column)),
                        ],
                        _ => [],
                    },
                    Texts = (request.Input as TextsInput)?.Texts,
                    Timeout = timeout,
                },
                cancellationToken
            );
            metadata = metadata with
            {
                Worker = outcome.Worker,
                Output = outcome.Output,
                AlgorithmVersion = outcome.Version ?? metadata.AlgorithmVersion,
            };
            return outcome.Error is { } error
                ? new AnalysisOutcome(default, PythonConversions.ToFault(error), metadata)
                : new AnalysisOutcome(PythonConversions.ToJson(outcome.Result!), null, metadata);
        }
        catch (Exception e) when (e is InvalidOperationException or FormatException or ArgumentException)
        {
            return AnalysisOutcome.Failed(
                AnalysisFaultCode.AlgorithmFailed,
                $"{request.Algorithm} returned a value that is not a valid result: {e.Message}"
            ) with
            {
                Metadata = metadata,
            };
        }
        finally
        {
            Interlocked.Decrement(ref _running);
        }
    }
}
