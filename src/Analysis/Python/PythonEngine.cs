using System.Text.Json;
using System.Text.Json.Serialization;
using Pipeline.Contracts;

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

    /// <summary>The active isolation for processes, network, files and system_calls.</summary>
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
    static readonly TimeSpan AgainAfterMin = TimeSpan.FromMilliseconds(100),
        AgainAfterMax = TimeSpan.FromSeconds(30),
        LookAgainAfter = TimeSpan.FromMinutes(1);

    /// <summary>Timeouts are capped because .NET timers support only about 49 days.</summary>
    static readonly TimeSpan DeadlineMax = TimeSpan.FromDays(1);

    const int TriesMax = 3;

    readonly WorkerPool _pool = new(options, clock, log);
    readonly AlgorithmCatalogue _catalogue = new(
        options.FindFolder() is { } found ? options.AlgorithmsIn(found) : "/nowhere"
    );
    readonly TaskCompletionSource _ready = new(TaskCreationOptions.RunContinuationsAsynchronously);
    volatile PythonState _state =
        options.Python == PythonUse.Off
            ? new(PythonStatus.Off, "Pipeline:Analysis:Python is off")
            : new(PythonStatus.Starting, "looking for an interpreter");
    int _restarts;

    public PythonState State =>
        _state.Status == PythonStatus.Ready && _pool.Failure is { } why
            ? _state with
            {
                Status = PythonStatus.Restarting,
                Reason = why,
            }
            : _state;

    public WorkerPool Pool => _pool;

    public AlgorithmCatalogue Catalogue => _catalogue;

    /// <summary>
    /// Completes after the first scan of the algorithms folder, or when Python is disabled or has failed to start.
    /// </summary>
    public Task Ready => _ready.Task;

    public async Task<PythonOutcome> CallAsync(PythonCall call, CancellationToken stop)
    {
        if (_state.Status is PythonStatus.Off or PythonStatus.Unavailable)
            return PythonOutcome.Failed(PythonErrorCode.Unavailable, _state.Reason);
        if (call.ArrayBytes > options.PythonArrayBytesMax)
            return PythonOutcome.Failed(
                PythonErrorCode.InputTooLarge,
                $"the input has {call.ArrayBytes} bytes of numbers, but the limit is {options.PythonArrayBytesMax}"
            );
        var (began, deadline) = (clock.GetTimestamp(), call.Deadline < DeadlineMax ? call.Deadline : DeadlineMax);
        for (var tries = 1; ; tries++)
        {
            // 1. Look up the algorithm. A new file is found only by the periodic scan.
            if (!_catalogue.Entries.TryGetValue(call.Algorithm, out var entry))
                return Unknown(call.Algorithm);
            // 2. Rent a worker. The wait counts toward the timeout.
            var left = deadline - clock.GetElapsedTime(began);
            if (left <= TimeSpan.Zero)
                return PythonOutcome.Failed(PythonErrorCode.Timeout, "the timeout expired before the call started");
            var (worker, error) = await _pool.RentAsync(left, stop);
            if (worker is null)
                return new PythonOutcome(null, error);
            // 3. Run the call, and return the worker to the pool before reporting the outcome.
            PythonOutcome outcome;
            bool begun;
            try
            {
                using var busy = _pool.Busy.Start();
                left = deadline - clock.GetElapsedTime(began);
                outcome =
                    left > TimeSpan.Zero
                        ? await worker.CallAsync(entry, call, left, stop)
                        : PythonOutcome.Failed(
                            PythonErrorCode.Timeout,
                            "the timeout expired while the call waited for a worker"
                        );
                begun = worker.BeganItsCall;
            }
            finally
            {
                _pool.Return(worker);
            }
            // 4. Retry if the worker failed before it started the call, or if the file changed and must be reloaded.
            if (
                tries >= TriesMax
                || (outcome.Error?.Code, begun)
                    is not (

                        (PythonErrorCode.Changed, _)
                        or
                        (PythonErrorCode.Crashed or PythonErrorCode.ProtocolError, false)
                    )
            )
                return outcome with { Version = entry.Algorithm.Version };
            if (outcome.Error!.Code == PythonErrorCode.Changed)
                await DiscoverAsync(entry.File, stop);
        }
    }

    PythonOutcome Unknown(string name)
    {
        var near = string.Join(", ", NearNames.Like(name, _catalogue.Entries.Keys));
        return PythonOutcome.Failed(
            PythonErrorCode.UnknownAlgorithm,
            _catalogue.LoadErrorOf(name)
                ?? $"there is no Python algorithm {NearNames.Shown(name)}{(near.Length > 0 ? $". Did you mean {near}?" : "")}"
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
        var keeping = _pool.KeepAsync(stoppingToken);
        for (
            var pause = AgainAfterMin;
            !stoppingToken.IsCancellationRequested;
            pause = pause * 2 < AgainAfterMax ? pause * 2 : AgainAfterMax
        )
        {
            try
            {
                if (await FindAsync(stoppingToken) is not var (folder, interpreter))
                {
                    // Keep searching, because the packages may be installed later.
                    await Task.Delay(LookAgainAfter, clock, stoppingToken);
                    continue;
                }
                var started = clock.GetTimestamp();
                await using var source = await StartAsync(interpreter, folder, stoppingToken);
                await RunAsync(source, interpreter.Path!, stoppingToken);
                if (clock.GetElapsedTime(started) > AgainAfterMax)
                    pause = AgainAfterMin;
                Restarting(await source.Ended, pause);
            }
            catch (Exception e)
                when (e
                        is InvalidOperationException
                            or System.ComponentModel.Win32Exception
                            or System.Net.Sockets.SocketException
                )
            {
                Restarting(e.Message, pause);
            }
            catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
            {
                break;
            }
            await Task.Delay(pause, clock, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        _pool.End();
        await keeping.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    async Task<IWorkerSource> StartAsync(Interpreter interpreter, string folder, CancellationToken stop) =>
        options.Python == PythonUse.Embedded
            ? await EmbeddedWorkers.StartAsync(interpreter, folder, options, clock, stop)
            : await Zygote.StartAsync(interpreter.Path!, folder, options, clock, stop);

    async Task<(string Folder, Interpreter Interpreter)?> FindAsync(CancellationToken stop)
    {
        var folder = options.FindFolder();
        var found =
            options.Python == PythonUse.On && !OperatingSystem.IsLinux()
                ? new Interpreter(
                    null,
                    "isolated workers need Linux; on other systems, set Pipeline:Analysis:Python=embedded"
                )
            : folder is null
                ? new Interpreter(null, "worker.py was not found; set Pipeline:Analysis:PythonFolder to its folder")
            : await InterpreterSearch.FindAsync(options, folder, clock, stop);
        if (found.Path is not null)
            return (folder!, found);
        if (_state.Status != PythonStatus.Unavailable)
            log.PythonUnavailable(found.Reason);
        _state = new(PythonStatus.Unavailable, found.Reason);
        _ready.TrySetResult();
        return null;
    }

    /// <summary>Polls the algorithms folder until the worker source exits.</summary>
    async Task RunAsync(IWorkerSource source, string interpreter, CancellationToken stop)
    {
        var hello = source.Hello;
        _pool.Begin(source);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(source.Gone, stop);
        try
        {
            using var timer = new PeriodicTimer(options.PythonWatchInterval, clock);
            // Report Ready only after the first scan. Until then, an unknown name may be a Python algorithm.
            while (!await LookAsync(either.Token))
                await timer.WaitForNextTickAsync(either.Token);
            _state = new(PythonStatus.Ready, "")
            {
                Interpreter = interpreter,
                Process = source.ProcessId,
                Version = hello.Python,
                Libraries = hello.Libraries,
                Isolation = hello.Isolation,
                Restarts = _restarts,
            };
            log.PythonReady(hello.Python, interpreter, Words(hello.Libraries), Words(hello.Isolation));
            _ready.TrySetResult();
            while (await timer.WaitForNextTickAsync(either.Token))
                await LookAsync(either.Token);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            // The zygote exited.
        }
        finally
        {
            _pool.End();
        }
    }

    /// <returns>False if the folder could not be read.</returns>
    async Task<bool> LookAsync(CancellationToken stop)
    {
        IReadOnlyList<string> files;
        bool others;
        try
        {
            (files, others) = _catalogue.Changes();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The folder changed during the scan or is unreadable. The next scan tries again.
            return false;
        }
        if (others)
            _pool.Renew();
        foreach (var file in files)
            await DiscoverAsync(file, stop);
        return true;
    }

    /// <summary>
    /// Imports a file in a worker, and records its algorithms. An import that fails or crashes doesn't affect other
    /// files.
    /// </summary>
    async Task DiscoverAsync(string file, CancellationToken stop)
    {
        if (!_catalogue.Holds(file))
        {
            _catalogue.Gone(file);
            return;
        }
        var (worker, error) = await _pool.RentAsync(options.PythonImportTimeout, stop);
        Reply? reply = null;
        if (worker is not null)
        {
            try
            {
                error = (await worker.DiscoverAsync(file, options.PythonImportTimeout, r => reply = r, stop)).Error;
            }
            finally
            {
                _pool.Return(worker);
            }
        }
        if (error is null && reply is { Digest: { } digest, Algorithms: { } algorithms })
        {
            _catalogue.Found(file, digest, algorithms);
            log.AlgorithmsFound(file, string.Join(", ", algorithms.Select(a => a.Name)));
        }
        else if (error?.Code is not (PythonErrorCode.Cancelled or PythonErrorCode.Busy or PythonErrorCode.Unavailable))
        {
            var reason = error is null
                ? "the worker did not list the file's algorithms"
                : $"{error.Message}{(error.Output is { Length: > 0 } said ? $" ({said.Trim().Split('\n')[^1]})" : "")}";
            log.AlgorithmsRefused(file, reason);
            // An import can time out on a busy machine, so a timeout is retried a few times.
            _catalogue.Failed(file, reason, isLate: error?.Code == PythonErrorCode.Timeout);
        }
        else
        {
            _catalogue.Forget(file);
        }
    }

    void Restarting(string reason, TimeSpan pause)
    {
        _restarts++;
        log.PythonEnded(pause.TotalSeconds, reason);
        _state = _state with
        {
            Status = PythonStatus.Restarting,
            Reason = reason,
            Process = null,
            Restarts = _restarts,
        };
        _ready.TrySetResult();
    }

    static string Words(IReadOnlyDictionary<string, string> pairs) =>
        string.Join(", ", pairs.Select(p => $"{p.Key} {p.Value}"));
}
