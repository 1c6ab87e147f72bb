using System.Text.Unicode;
using Pipeline.Analysis.Python;

namespace Pipeline.Analysis.Transforms;

/// <summary>
/// Runs batches of records through a transform in the Python workers. A call ends by itself after a second, so only one
/// slow record can make it time out. After a timeout or a crash, that record runs alone, and is blamed if it fails again.
/// </summary>
sealed class TransformRunner(PythonEngine python, PythonOptions options, TimeProvider clock)
{
    const int CallBytesMax = 4 << 20;

    static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(5),
        WorkerTimeout = TimeSpan.FromSeconds(30);

    /// <summary>After this time, a batch returns the results that it has.</summary>
    static readonly TimeSpan BatchTime = TimeSpan.FromSeconds(10);

    static readonly TransformError NotAnObject = new(TransformError.InvalidRecord, "The record is not a JSON object.");

    /// <summary>Changes when a module or data file that transforms share does.</summary>
    public int SharedFilesVersion => python.Pool.Generation;

    /// <summary>Completes when <see cref="Find"/> knows the files, or why Python can't run.</summary>
    public Task Ready => python.Ready;

    /// <exception cref="TransformUnavailableException">Python is down.</exception>
    public void EnsureReady()
    {
        if (python.State is { Status: not PythonStatus.Ready } state)
            throw new TransformUnavailableException(
                $"Transforms can't run, because Python is not ready: {state.Reason}"
            );
    }

    /// <returns>The version of the file that is loaded now.</returns>
    /// <exception cref="TransformUnavailableException">The file is missing or broken, or Python is down.</exception>
    public TransformFile Find(string name)
    {
        var file = $"{name}.py";
        EnsureReady();
        return python.Catalogue.FindTransform(file)
            ?? throw new TransformUnavailableException(
                python.Catalogue.Faults.FirstOrDefault(f => f.File == file) is { } fault
                    ? $"{file} could not be loaded: {fault.Reason}"
                : options.PythonAlgorithms.Length == 0
                    ? $"{file} was not found. Set Pipeline:Analysis:PythonAlgorithms to its folder."
                : $"The folder Pipeline:Analysis:PythonAlgorithms has no file {file} with a function transform(record)."
            );
    }

    /// <summary>Like <see cref="Find"/>, without waiting for the next scan of the folder to see a saved change.</summary>
    public async Task<TransformFile> ReloadAsync(string name, CancellationToken cancellationToken)
    {
        await Ready.WaitAsync(cancellationToken);
        if (TransformName.IsValid(name) && python.State.Status == PythonStatus.Ready)
            await python.DiscoverAsync($"{name}.py", cancellationToken);
        return Find(name);
    }

    /// <exception cref="TransformUnavailableException">The file has changed, or no worker can run it.</exception>
    public async Task<TransformResults> RunAsync(
        TransformFile transform,
        IReadOnlyList<TransformInput> inputs,
        CancellationToken cancellationToken
    )
    {
        var (results, started) = (new List<TransformResult>(inputs.Count), clock.GetTimestamp());
        var (output, suspects) = ((string?)null, new SortedSet<int>());
        while (results.Count < inputs.Count && (results.Count == 0 || clock.GetElapsedTime(started) < BatchTime))
        {
            var (from, isAlone) = (results.Count, suspects.Remove(results.Count));
            var to = isAlone ? from + 1 : suspects.FirstOrDefault(inputs.Count);
            var (indexes, parts) = Select(transform, inputs, from, to);
            if (indexes.Count == 0)
            {
                results.Add(new(default, Check(inputs[from], out _)));
                continue;
            }
            var (outcome, lines, startedCount) = await CallAsync(transform, parts, cancellationToken);
            cancellationToken.ThrowIfCancellationRequested();
            output = outcome.Output ?? output;
            if (lines is not null)
                AddResults(results, inputs, indexes, lines);
            else if (startedCount < 1 || startedCount > indexes.Count || Blame(outcome.Error!) is not { } error)
                throw new TransformUnavailableException($"{transform.File} could not run: {outcome.Error!.Message}");
            else if (isAlone)
                results.Add(new(default, error));
            else
                suspects.Add(indexes[(int)startedCount - 1]);
        }
        return new(results, output);
    }

    /// <summary>Picks the records of the next call. Those that can't be JSON objects never reach the worker.</summary>
    (List<int> Indexes, List<ReadOnlyMemory<byte>> Parts) Select(
        TransformFile transform,
        IReadOnlyList<TransformInput> inputs,
        int from,
        int to
    )
    {
        var (indexes, parts) = (new List<int>(to - from), new List<ReadOnlyMemory<byte>>(to - from));
        for (int i = from, room = Math.Min(CallBytesMax, options.PythonArrayBytesMax); i < to; i++)
        {
            if (Check(inputs[i], out var record) is not null)
            {
                if (i == from)
                    break;
                continue;
            }
            if ((room -= record.Length + inputs[i].Meta.Length + 2) < 0 && i > from)
                break;
            indexes.Add(i);
            parts.Add(record);
            if (transform.TakesMeta)
                parts.Add(inputs[i].Meta);
        }
        return (indexes, parts);
    }

    /// <summary>Checks what the worker's format needs. The worker finds the other errors in the JSON.</summary>
    TransformError? Check(TransformInput input, out ReadOnlyMemory<byte> record)
    {
        record = input.Record[(input.Record.Span.StartsWith("\uFEFF"u8) ? 3 : 0)..].Trim(" \t\r\n"u8);
        return record.Span is not [(byte)'{', ..] || record.Span.Contains((byte)0) || !Utf8.IsValid(record.Span)
                ? NotAnObject
            : record.Length + input.Meta.Length + 2 > options.PythonArrayBytesMax
                ? NotAnObject with
                {
                    Message = "The record is larger than Pipeline:Analysis:PythonArrayBytesMax.",
                }
            : null;
    }

    async Task<(PythonOutcome Outcome, byte[]? Lines, long Started)> CallAsync(
        TransformFile transform,
        List<ReadOnlyMemory<byte>> parts,
        CancellationToken cancellationToken
    )
    {
        var (worker, error) = await python.Pool.RentAsync(WorkerTimeout, cancellationToken);
        if (worker is null)
            return (new(null, error), null, 0);
        try
        {
            using var busy = python.Pool.Busy.Start();
            // The import may take as long as any other, and its time must not count against a record.
            if (!worker.ImportedTransforms.Contains(transform))
            {
                var import = await worker.TransformAsync(transform, [], options.PythonImportTimeout, cancellationToken);
                if (import.Lines is null)
                    return import;
                worker.ImportedTransforms.Add(transform);
            }
            return await worker.TransformAsync(transform, parts, CallTimeout, cancellationToken);
        }
        finally
        {
            python.Pool.Return(worker);
        }
    }

    void AddResults(
        List<TransformResult> results,
        IReadOnlyList<TransformInput> inputs,
        List<int> indexes,
        byte[] lines
    )
    {
        var next = 0;
        foreach (var range in lines.AsSpan().Split((byte)'\n'))
        {
            while (results.Count < indexes[next])
                results.Add(new(default, Check(inputs[results.Count], out _)));
            var line = lines.AsMemory(range);
            results.Add(line.Span is [(byte)'!', .. var error] ? new(default, ReadError(error)) : new(line));
            if (++next == indexes.Count)
                break;
        }
    }

    /// <summary>A function can disturb the runtime that writes the line.</summary>
    static TransformError ReadError(ReadOnlySpan<byte> json)
    {
        try
        {
            return
                JsonSerializer.Deserialize<TransformError>(json, JsonSerializerOptions.Web) is { Type: not null } error
                ? error
                : throw new JsonException();
        }
        catch (JsonException)
        {
            return new("Crash", "The worker's result is unreadable.");
        }
    }

    /// <returns>Null if the failure can't be the record's, as when all of Python has exited.</returns>
    static TransformError? Blame(PythonError error) =>
        error switch
        {
            { Code: PythonErrorCode.Timeout } => new(
                "Timeout",
                $"The function did not return within {CallTimeout.TotalSeconds} seconds.",
                error.Line
            ),
            { Code: PythonErrorCode.Crashed, Signal: null, ExitCode: null } => null,
            { Code: PythonErrorCode.Changed or PythonErrorCode.Cancelled } => null,
            { Code: PythonErrorCode.Crashed or PythonErrorCode.ProtocolError } => new("Crash", error.Message),
            { Code: PythonErrorCode.AlgorithmFailed } => new("Exit", error.Message, error.Line),
            _ => new($"{error.Code}", error.Message, error.Line),
        };
}
