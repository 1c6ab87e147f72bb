using System.Collections.Immutable;

namespace Pipeline.Analysis.Python;

/// <summary>A Python algorithm, the file that defines it, and the digest of that file's contents.</summary>
sealed record AlgorithmEntry(AlgorithmDescription Algorithm, string File, string Digest);

/// <summary>An error in loading an algorithm file.</summary>
sealed record AlgorithmFault(string File, string Reason);

/// <summary>
/// The algorithms in the Python folder as of the last scan. Changed files are loaded again. Files whose names start
/// with an underscore, and files that aren't Python, are shared by all algorithms.
/// </summary>
sealed class AlgorithmCatalogue(string folder)
{
    const int MaxImportAttempts = 3;

    readonly System.Collections.Concurrent.ConcurrentDictionary<
        string,
        (long Length, DateTime LastWriteTime)
    > _lastScan = new(StringComparer.Ordinal);
    readonly System.Collections.Concurrent.ConcurrentDictionary<string, int> _timeoutCounts = new(
        StringComparer.Ordinal
    );
    readonly Lock _sync = new();
    ImmutableSortedDictionary<string, FileAlgorithms> _files = ImmutableSortedDictionary.Create<string, FileAlgorithms>(
        StringComparer.Ordinal
    );
    volatile ImmutableDictionary<string, AlgorithmEntry> _entries = ImmutableDictionary<string, AlgorithmEntry>.Empty;
    volatile ImmutableList<AlgorithmFault> _faults = [];

    sealed record FileAlgorithms(IReadOnlyList<AlgorithmEntry> Entries, string? Fault);

    public IReadOnlyDictionary<string, AlgorithmEntry> Entries => _entries;

    public IReadOnlyList<AlgorithmFault> Faults => _faults;

    /// <summary>Returns the load error of the file that is named after the algorithm, if any.</summary>
    public string? GetLoadError(string algorithm) =>
        _faults.Find(fault => fault.File == $"{algorithm}.py") is { } fault
            ? $"The algorithm {algorithm} could not be loaded from {fault.File}: {fault.Reason}"
            : null;

    /// <summary>
    /// Returns the algorithm files that were added, changed or deleted since the last scan. If a shared file changed,
    /// returns all algorithm files.
    /// </summary>
    public (IReadOnlyList<string> Files, bool SharedFilesChanged) ScanForChanges()
    {
        var current = new DirectoryInfo(folder) is { Exists: true } directory
            ? directory
                .EnumerateFiles("*", SearchOption.TopDirectoryOnly)
                .Where(f => f.Name[0] != '.')
                .ToDictionary(f => f.Name, f => (f.Length, f.LastWriteTimeUtc))
            : [];
        var changed = current
            .Where(f => !_lastScan.TryGetValue(f.Key, out var previous) || previous != f.Value)
            .Select(f => f.Key)
            .Concat(_lastScan.Keys.Except(current.Keys))
            .ToList();
        _lastScan.Clear();
        foreach (var (name, state) in current)
            _lastScan[name] = state;
        var sharedFilesChanged = changed.Exists(f => !IsAlgorithmFile(f));
        return (
            [
                .. (sharedFilesChanged ? current.Keys.Concat(changed) : changed)
                    .Where(IsAlgorithmFile)
                    .Distinct()
                    .Order(StringComparer.Ordinal),
            ],
            sharedFilesChanged
        );
    }

    static bool IsAlgorithmFile(string file) => file.EndsWith(".py", StringComparison.Ordinal) && file[0] != '_';

    /// <summary>Makes the next scan report the file as changed.</summary>
    public void MarkForReload(string file) => _lastScan.TryRemove(file, out _);

    public bool FileExists(string file) => File.Exists(Path.Combine(folder, file));

    public void RecordLoaded(string file, string digest, IReadOnlyList<AlgorithmDescription> algorithms)
    {
        _timeoutCounts.TryRemove(file, out _);
        Update(files =>
            files.SetItem(
                file,
                new(
                    [.. algorithms.Select(a => new AlgorithmEntry(a, file, digest))],
                    algorithms.Count == 0 ? "the file defines no algorithm" : null
                )
            )
        );
    }

    /// <param name="timedOut">
    /// If true, the next scan retries the import, up to <see cref="MaxImportAttempts"/> attempts in total. Meanwhile,
    /// the file keeps its previous algorithms.
    /// </param>
    public void RecordFailure(string file, string reason, bool timedOut)
    {
        var willRetry = timedOut && _timeoutCounts.AddOrUpdate(file, 1, (_, count) => count + 1) < MaxImportAttempts;
        Update(files =>
            files.SetItem(
                file,
                new(willRetry && files.TryGetValue(file, out var previous) ? previous.Entries : [], reason)
            )
        );
        if (willRetry)
            MarkForReload(file);
        else
            _timeoutCounts.TryRemove(file, out _);
    }

    /// <summary>Whether a timed-out import will be retried. If so, the catalog may be incomplete.</summary>
    public bool HasPendingRetries => !_timeoutCounts.IsEmpty;

    public void Remove(string file)
    {
        _timeoutCounts.TryRemove(file, out _);
        Update(files => files.Remove(file));
    }

    void Update(
        Func<
            ImmutableSortedDictionary<string, FileAlgorithms>,
            ImmutableSortedDictionary<string, FileAlgorithms>
        > change
    )
    {
        // Both the polling loop and a call that detects a changed file can reload files.
        lock (_sync)
            RebuildIndex(_files = change(_files));
    }

    void RebuildIndex(ImmutableSortedDictionary<string, FileAlgorithms> files)
    {
        var (entries, faults) = (
            ImmutableDictionary.CreateBuilder<string, AlgorithmEntry>(StringComparer.Ordinal),
            ImmutableList.CreateBuilder<AlgorithmFault>()
        );
        foreach (var (file, contents) in files)
        {
            if (contents.Fault is { } fault)
                faults.Add(new(file, fault));
            foreach (var entry in contents.Entries)
                if (!entries.TryAdd(entry.Algorithm.Name, entry))
                    faults.Add(
                        new(file, $"{entry.Algorithm.Name} is already defined in {entries[entry.Algorithm.Name].File}")
                    );
        }
        (_entries, _faults) = (entries.ToImmutable(), faults.ToImmutable());
    }
}
