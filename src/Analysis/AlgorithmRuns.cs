using System.Buffers;
using System.Text.Json;
using Pipeline.Analysis.Native;
using Pipeline.Analysis.Python;
using Pipeline.Contracts.Analysis;

namespace Pipeline.Analysis;

/// <summary>
/// Runs algorithms with a concurrency limit and a timeout. Native algorithms run in this process, and Python algorithms
/// in worker processes.
/// </summary>
sealed class AlgorithmRuns(
    AnalysisSettings settings,
    PythonEngine python,
    TimeProvider clock,
    ILogger<AlgorithmRuns> log
)
{
    /// <summary>
    /// A kernel with a higher estimate gets a dedicated thread. Below it, starting the thread would cost as much as the
    /// work. An algorithm that takes only parameters can't be estimated, so it always gets a thread.
    /// </summary>
    static readonly TimeSpan Long = TimeSpan.FromMilliseconds(5);

    /// <summary>
    /// Limits long-running kernels to one per core. They stay off the thread pool, which is needed for database and
    /// broker I/O.
    /// </summary>
    readonly SemaphoreSlim _cores = new(Environment.ProcessorCount);

    int _running;

    public int Running => _running;

    public bool HasRoom => _running < settings.MaxConcurrent;

    /// <summary>Tracks the elapsed and remaining time of one request.</summary>
    public readonly record struct RequestTime(TimeProvider Clock, long Began, TimeSpan Timeout)
    {
        public TimeSpan Elapsed => Clock.GetElapsedTime(Began);

        public TimeSpan Left => Timeout - Elapsed;
    }

    public RequestTime Begin(AnalysisRequest request) =>
        new(clock, clock.GetTimestamp(), TimeSpan.FromMilliseconds(request.Options.TimeoutMs));

    /// <returns>
    /// True if a slot was reserved. The caller must then call <see cref="RunAsync"/>, which frees it.
    /// </returns>
    public bool TryEnter()
    {
        if (Interlocked.Increment(ref _running) <= settings.MaxConcurrent)
            return true;
        Interlocked.Decrement(ref _running);
        return false;
    }

    public AnalysisOutcome Full =>
        AnalysisOutcome.Failed(
            AnalysisFaultCode.Overloaded,
            $"The engine is already running its limit of {settings.MaxConcurrent} analyses. Retry later."
        );

    public Task<AnalysisOutcome> RunAsync(
        ChosenAlgorithm chosen,
        AnalysisRequest request,
        AnalysisMetadata metadata,
        TimeSpan left,
        CancellationToken stop
    ) =>
        chosen.Native is { } native
            ? RunAsync(native, request, metadata, left, stop)
            : RunPythonAsync(request, metadata, left, stop);

    /// <summary>
    /// Runs a kernel on another thread, so that the timeout applies even if the kernel keeps running. Long-running
    /// kernels check for cancellation between chunks of work.
    /// </summary>
    async Task<AnalysisOutcome> RunAsync(
        NativeAlgorithm algorithm,
        AnalysisRequest request,
        AnalysisMetadata metadata,
        TimeSpan left,
        CancellationToken stop
    )
    {
        var deadline = new CancellationTokenSource(left > TimeSpan.Zero ? left : TimeSpan.Zero, clock);
        var both = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, stop);
        var work = WorkAsync(
            algorithm,
            request,
            // The time for labels also depends on their classes and regions, which the estimate doesn't know.
            algorithm.Reads
                is []
                    or ["labels"]
                || algorithm.Cost.Of(metadata.N) > Long,
            both.Token
        );
        try
        {
            return new AnalysisOutcome(await work.WaitAsync(both.Token), null, metadata);
        }
        catch (OperationCanceledException)
        {
            return Late(request, stop) with { Metadata = metadata };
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
                    both.Dispose();
                    deadline.Dispose();
                },
                CancellationToken.None,
                TaskContinuationOptions.ExecuteSynchronously,
                TaskScheduler.Default
            );
        }
    }

    async Task<ReadOnlyMemory<byte>> WorkAsync(
        NativeAlgorithm algorithm,
        AnalysisRequest request,
        bool isLong,
        CancellationToken cancel
    )
    {
        try
        {
            if (!isLong)
                return await Task.Run(() => Compute(algorithm, request, cancel), CancellationToken.None);
            await _cores.WaitAsync(cancel);
            try
            {
                return await Task.Factory.StartNew(
                    () => Compute(algorithm, request, cancel),
                    CancellationToken.None,
                    TaskCreationOptions.LongRunning,
                    TaskScheduler.Default
                );
            }
            finally
            {
                _cores.Release();
            }
        }
        finally
        {
            Interlocked.Decrement(ref _running);
        }
    }

    public static AnalysisOutcome Late(AnalysisRequest request, CancellationToken stop) =>
        stop.IsCancellationRequested
            ? AnalysisOutcome.Failed(AnalysisFaultCode.Cancelled, "The request was cancelled.")
            : AnalysisOutcome.Failed(
                AnalysisFaultCode.Timeout,
                $"The analysis timed out after {request.Options.TimeoutMs} ms."
            );

    static ReadOnlyMemory<byte> Compute(NativeAlgorithm algorithm, AnalysisRequest request, CancellationToken cancel)
    {
        var arguments = algorithm.Parameters.Read(request.Parameters);
        cancel.ThrowIfCancellationRequested();
        var buffer = new ArrayBufferWriter<byte>(256);
        using var json = new Utf8JsonWriter(buffer);
        json.WriteStartObject();
        algorithm.Run(new NativeCall(arguments, request.Input, json, cancel));
        json.WriteEndObject();
        json.Flush();
        return buffer.WrittenSpan.ToArray();
    }

    async Task<AnalysisOutcome> RunPythonAsync(
        AnalysisRequest request,
        AnalysisMetadata metadata,
        TimeSpan left,
        CancellationToken stop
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
                        ValuesInput one => [new PythonColumn(null, one.Values)],
                        ColumnsInput many =>
                        [
                            .. many.Names.Zip(many.Columns, (name, column) => new PythonColumn(name, column)),
                        ],
                        _ => [],
                    },
                    Texts = (request.Input as TextsInput)?.Texts,
                    Deadline = left,
                },
                stop
            );
            metadata = metadata with
            {
                Worker = outcome.Worker,
                AlgorithmVersion = outcome.Version ?? metadata.AlgorithmVersion,
            };
            return outcome.Error is { } error
                ? new AnalysisOutcome(default, PythonAnswers.Fault(error), metadata)
                : new AnalysisOutcome(PythonAnswers.Json(outcome.Result!), null, metadata);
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
