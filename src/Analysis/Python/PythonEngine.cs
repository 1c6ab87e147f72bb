using System.Text.Json.Serialization;

namespace Pipeline.Analysis.Python;

[JsonConverter(typeof(PythonStatusConverter))]
enum PythonStatus
{
    Off,
    Starting,
    Ready,

    /// <summary>Python exited or failed to start, and is being restarted.</summary>
    Restarting,

    /// <summary>No usable interpreter was found.</summary>
    Unavailable,
}

sealed class PythonStatusConverter() : JsonStringEnumConverter<PythonStatus>(JsonNamingPolicy.SnakeCaseLower);

/// <summary>The Python section of the <c>/health</c> response.</summary>
sealed record PythonState(PythonStatus Status, string Reason)
{
    public string? Interpreter { get; init; }

    /// <summary>The zygote's process id. Null for embedded workers.</summary>
    public int? Process { get; init; }

    public string? Version { get; init; }

    public IReadOnlyDictionary<string, string>? Libraries { get; init; }

    /// <summary>The isolation in effect, under the keys processes, network, files and system_calls.</summary>
    public IReadOnlyDictionary<string, string>? Isolation { get; init; }

    public int Restarts { get; init; }
}

/// <summary>
/// Runs Python algorithms in worker processes. In the background, it finds an interpreter, starts and restarts the
/// worker source, polls the algorithms folder and keeps the pool filled. A failed call returns an error instead of
/// throwing.
/// </summary>
sealed class PythonEngine(PythonOptions options, TimeProvider clock, ILogger<PythonEngine> log) : BackgroundService
{
    static readonly TimeSpan MinRestartDelay = TimeSpan.FromMilliseconds(100),
        MaxRestartDelay = TimeSpan.FromSeconds(30),
        InterpreterSearchInterval = TimeSpan.FromMinutes(1);

    /// <summary>Timeouts are capped because .NET timers support only about 49 days.</summary>
    static readonly TimeSpan MaxTimeout = TimeSpan.FromDays(1);

    const int MaxAttempts = 3;

    readonly WorkerPool _pool = new(options, clock, log);
    readonly AlgorithmCatalogue _catalogue = new(new AlgorithmFiles(options));
    readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    volatile PythonState _state =
        options.Python == PythonUse.Off
            ? new(PythonStatus.Off, "Pipeline:Analysis:Python is off")
            : new(PythonStatus.Starting, "looking for an interpreter");
    int _restarts;

    public PythonState State =>
        _state.Status == PythonStatus.Ready && _pool.StartError is { } reason
            ? _state with
            {
                Status = PythonStatus.Restarting,
                Reason = reason,
            }
            : _state;

    public WorkerPool Pool => _pool;

    public AlgorithmCatalogue Catalogue => _catalogue;

    /// <summary>Completes after the first scan for algorithms, or if Python is disabled or fails to start.</summary>
    public Task Ready => _ready.Task;

    public async Task<PythonOutcome> CallAsync(PythonCall call, CancellationToken cancellationToken)
    {
        if (_state.Status is PythonStatus.Off or PythonStatus.Unavailable)
            return PythonOutcome.Failed(PythonErrorCode.Unavailable, _state.Reason);
        if (call.ArrayBytes > options.PythonArrayBytesMax)
            return PythonOutcome.Failed(
                PythonErrorCode.InputTooLarge,
                $"the input has {call.ArrayBytes} bytes of numbers, but the limit is {options.PythonArrayBytesMax}"
            );
        var (startTimestamp, timeout) = (clock.GetTimestamp(), call.Timeout < MaxTimeout ? call.Timeout : MaxTimeout);
        for (var attempt = 1; ; attempt++)
        {
            // 1. Look up the algorithm. A new file is found only by the periodic scan.
            if (!_catalogue.Entries.TryGetValue(call.Algorithm, out var entry))
                return UnknownAlgorithmOutcome(call.Algorithm);
            // 2. Rent a worker. The wait counts toward the timeout.
            var remaining = timeout - clock.GetElapsedTime(startTimestamp);
            if (remaining <= TimeSpan.Zero)
                return PythonOutcome.Failed(PythonErrorCode.Timeout, "the timeout expired before the call started");
            var (worker, error) = await _pool.RentAsync(remaining, cancellationToken);
            if (worker is null)
                return new PythonOutcome(null, error);
            // 3. Run the call, and return the worker to the pool before reporting the outcome.
            PythonOutcome outcome;
            bool hasStarted;
            try
            {
                using var busy = _pool.Busy.Start();
                remaining = timeout - clock.GetElapsedTime(startTimestamp);
                outcome =
                    remaining > TimeSpan.Zero
                        ? await worker.CallAsync(entry, call, remaining, cancellationToken)
                        : PythonOutcome.Failed(
                            PythonErrorCode.Timeout,
                            "the timeout expired while the call waited for a worker"
                        );
                hasStarted = worker.HasStartedLastCall;
            }
            finally
            {
                _pool.Return(worker);
            }
            // 4. Retry if the worker failed before it started the call, or if the file changed and must be reloaded.
            if (
                attempt >= MaxAttempts
                || (outcome.Error?.Code, hasStarted)
                    is not (

                        (PythonErrorCode.Changed, _)
                        or
                        (PythonErrorCode.Crashed or PythonErrorCode.ProtocolError, false)
                    )
            )
                return outcome with { Version = entry.Algorithm.Version };
            if (outcome.Error!.Code == PythonErrorCode.Changed)
                await DiscoverAsync(entry.File, cancellationToken);
        }
    }

    PythonOutcome UnknownAlgorithmOutcome(string name)
    {
        var similarNames = string.Join(", ", NearNames.Like(name, _catalogue.Entries.Keys));
        return PythonOutcome.Failed(
            PythonErrorCode.UnknownAlgorithm,
            _catalogue.GetLoadError(name)
                ?? $"there is no Python algorithm {NearNames.Shown(name)}{(similarNames.Length > 0 ? $". Did you mean {similarNames}?" : "")}"
        );
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        if (options.Python == PythonUse.Off)
        {
            _ready.TrySetResult();
            return;
        }
        // Don't block the host's startup.
        await Task.Yield();
        var poolMaintenance = _pool.MaintainAsync(stoppingToken);
        for (
            var restartDelay = MinRestartDelay;
            !stoppingToken.IsCancellationRequested;
            restartDelay = restartDelay * 2 < MaxRestartDelay ? restartDelay * 2 : MaxRestartDelay
        )
        {
            try
            {
                if (await FindInterpreterAsync(stoppingToken) is not var (folder, interpreter))
                {
                    // Keep searching, because the packages may be installed later.
                    await Task.Delay(InterpreterSearchInterval, clock, stoppingToken);
                    continue;
                }
                var started = clock.GetTimestamp();
                await using var source = await StartWorkerSourceAsync(interpreter, folder, stoppingToken);
                await RunAsync(source, interpreter.Path!, stoppingToken);
                if (clock.GetElapsedTime(started) > MaxRestartDelay)
                    restartDelay = MinRestartDelay;
                RecordRestart(await source.Completion, restartDelay);
            }
            catch (Exception e)
                when (e
                        is InvalidOperationException
                            or System.ComponentModel.Win32Exception
                            or System.Net.Sockets.SocketException
                )
            {
                RecordRestart(e.Message, restartDelay);
            }
            catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
            {
                break;
            }
            await Task.Delay(restartDelay, clock, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        _pool.DetachSource();
        await poolMaintenance.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    async Task<IWorkerSource> StartWorkerSourceAsync(
        Interpreter interpreter,
        string folder,
        CancellationToken cancellationToken
    ) =>
        options.Python == PythonUse.Embedded
            ? await EmbeddedWorkers.StartAsync(interpreter, folder, options, clock, cancellationToken)
            : await Zygote.StartAsync(interpreter.Path!, folder, options, clock, cancellationToken);

    async Task<(string Folder, Interpreter Interpreter)?> FindInterpreterAsync(CancellationToken cancellationToken)
    {
        var folder = options.FindFolder();
        var interpreter =
            options.Python == PythonUse.On && !OperatingSystem.IsLinux()
                ? new Interpreter(
                    null,
                    "isolated workers need Linux; on other systems, set Pipeline:Analysis:Python=embedded"
                )
            : folder is null
                ? new Interpreter(null, "worker.py was not found; set Pipeline:Analysis:PythonFolder to its folder")
            : await InterpreterSearch.FindAsync(options, folder, clock, cancellationToken);
        if (interpreter.Path is not null)
            return (folder!, interpreter);
        if (_state.Status != PythonStatus.Unavailable)
            log.PythonUnavailable(interpreter.Reason);
        _state = new(PythonStatus.Unavailable, interpreter.Reason);
        _ready.TrySetResult();
        return null;
    }

    /// <summary>Polls the algorithms folder until the worker source exits.</summary>
    async Task RunAsync(IWorkerSource source, string interpreter, CancellationToken cancellationToken)
    {
        var hello = source.Hello;
        _pool.AttachSource(source);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(source.ExitToken, cancellationToken);
        try
        {
            using var timer = new PeriodicTimer(options.PythonWatchInterval, clock);
            // Report Ready only after the first scan. Until then, an unknown name may be a Python algorithm.
            while (!await TryScanFolderAsync(linked.Token))
                await timer.WaitForNextTickAsync(linked.Token);
            _catalogue.MarkLoaded();
            _state = new(PythonStatus.Ready, "")
            {
                Interpreter = interpreter,
                Process = source.ProcessId,
                Version = hello.Python,
                Libraries = hello.Libraries,
                Isolation = hello.Isolation,
                Restarts = _restarts,
            };
            log.PythonReady(hello.Python, interpreter, FormatPairs(hello.Libraries), FormatPairs(hello.Isolation));
            _ready.TrySetResult();
            while (await timer.WaitForNextTickAsync(linked.Token))
                await TryScanFolderAsync(linked.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // The zygote exited.
        }
        finally
        {
            _pool.DetachSource();
        }
    }

    /// <returns>False if the folder could not be read.</returns>
    async Task<bool> TryScanFolderAsync(CancellationToken cancellationToken)
    {
        IReadOnlyList<string> files;
        bool sharedFilesChanged;
        try
        {
            (files, sharedFilesChanged) = _catalogue.ScanForChanges();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The folder changed during the scan or is unreadable. The next scan tries again.
            return false;
        }
        if (sharedFilesChanged)
            _pool.RecycleAll();
        foreach (var file in files)
            await DiscoverAsync(file, cancellationToken);
        return true;
    }

    /// <summary>Imports a file in a worker and records its algorithms. A failure doesn't affect other files.</summary>
    public async Task DiscoverAsync(string file, CancellationToken cancellationToken)
    {
        if (!_catalogue.FileExists(file))
        {
            _catalogue.Remove(file);
            return;
        }
        var (worker, error) = await _pool.RentAsync(options.PythonImportTimeout, cancellationToken);
        Reply? reply = null;
        if (worker is not null)
        {
            try
            {
                error = (
                    await worker.DiscoverAsync(file, options.PythonImportTimeout, r => reply = r, cancellationToken)
                ).Error;
            }
            finally
            {
                _pool.Return(worker);
            }
        }
        if (error is null && reply is { Digest: { } digest, Algorithms: { } algorithms })
        {
            var transform = reply.TransformTakesMeta is { } takesMeta
                ? new TransformFile(file, digest, takesMeta)
                : null;
            _catalogue.RecordLoaded(file, digest, algorithms, transform);
            log.AlgorithmsLoaded(
                file,
                string.Join(", ", algorithms.Select(a => a.Name).Concat(transform is null ? [] : ["transform"]))
            );
        }
        else if (error?.Code is not (PythonErrorCode.Cancelled or PythonErrorCode.Busy or PythonErrorCode.Unavailable))
        {
            var reason = error is null
                ? "the worker did not list the file's algorithms"
                : $"{error.Message}{(error.Output is { Length: > 0 } output ? $" ({output.Trim().Split('\n')[^1]})" : "")}";
            log.AlgorithmLoadFailed(file, reason);
            // An import can time out on a busy machine, so a timeout is retried a few times.
            _catalogue.RecordFailure(file, reason, timedOut: error?.Code == PythonErrorCode.Timeout);
        }
        else
        {
            _catalogue.MarkForReload(file);
        }
    }

    void RecordRestart(string reason, TimeSpan restartDelay)
    {
        _restarts++;
        log.PythonExited(restartDelay.TotalSeconds, reason);
        _state = _state with
        {
            Status = PythonStatus.Restarting,
            Reason = reason,
            Process = null,
            Restarts = _restarts,
        };
        _ready.TrySetResult();
    }

    static string FormatPairs(IReadOnlyDictionary<string, string> pairs) =>
        string.Join(", ", pairs.Select(p => $"{p.Key} {p.Value}"));
}
