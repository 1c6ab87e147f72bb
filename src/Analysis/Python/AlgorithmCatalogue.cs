using System.Collections.Immutable;

namespace Pipeline.Analysis.Python;

/// <summary>A Python algorithm, the file that defines it, and the digest of that file's contents.</summary>
sealed record AlgorithmEntry(AlgorithmDescription Algorithm, string File, string Digest);

/// <summary>One version of a file that defines the function <c>transform</c>.</summary>
sealed record TransformFile(string File, string Digest, bool TakesMeta);

/// <summary>An error in loading an algorithm file.</summary>
sealed record AlgorithmFault(string File, string Reason);

/// <summary>
/// The Python algorithms as of the last scan. Changed files are loaded again. An algorithm in the user's folder
/// overrides a built-in one with the same name.
/// </summary>
sealed class AlgorithmCatalogue(AlgorithmFiles folders)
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
    volatile ImmutableSortedDictionary<string, FileAlgorithms> _files = ImmutableSortedDictionary.Create<
        string,
        FileAlgorithms
    >(StringComparer.Ordinal);
    volatile ImmutableDictionary<string, AlgorithmEntry> _entries = ImmutableDictionary<string, AlgorithmEntry>.Empty;
    volatile ImmutableList<AlgorithmFault> _faults = [];
    volatile ImmutableHashSet<string> _claimedNames = [];
    readonly Lazy<IReadOnlyList<string>> _namesBeforeLoading = new(() => folders.GuessNames());
    volatile bool _isLoaded;
    bool _hasScanned;

    /// <param name="FailedNames">The algorithms that a file which failed to load appears to define.</param>
    sealed record FileAlgorithms(
        IReadOnlyList<AlgorithmEntry> Entries,
        string? Fault,
        IReadOnlyList<string> FailedNames,
        TransformFile? Transform = null
    );

    public TransformFile? FindTransform(string file) => _files.GetValueOrDefault(file)?.Transform;

    public IReadOnlyDictionary<string, AlgorithmEntry> Entries => _entries;

    public IReadOnlyList<AlgorithmFault> Faults => _faults;

    /// <summary>Whether a file defines the algorithm, or appears to but is broken or not loaded yet.</summary>
    public bool Claims(string algorithm) =>
        (!_isLoaded && _namesBeforeLoading.Value.Contains(algorithm)) || _claimedNames.Contains(algorithm);

    /// <summary>Records that the files of the first scan have been imported.</summary>
    public void MarkLoaded() => _isLoaded = true;

    /// <summary>Returns the load error of the file that is named after the algorithm, if any.</summary>
    public string? GetLoadError(string algorithm) =>
        _faults.Find(fault => Path.GetFileName(fault.File) == $"{algorithm}.py") is { } fault
            ? $"The algorithm {algorithm} could not be loaded from {fault.File}: {fault.Reason}"
            : null;

    /// <summary>
    /// Returns the algorithm files that were added, changed or deleted since the last scan. If a shared file changed,
    /// returns all algorithm files. The user's files come first, so that an overridden algorithm never runs at startup.
    /// </summary>
    public (IReadOnlyList<string> Files, bool SharedFilesChanged) ScanForChanges()
    {
        var current = folders.List().ToDictionary(f => f.Name, f => (f.Info.Length, f.Info.LastWriteTimeUtc));
        var changed = current
            .Where(f => !_lastScan.TryGetValue(f.Key, out var previous) || previous != f.Value)
            .Select(f => f.Key)
            .Concat(_lastScan.Keys.Except(current.Keys))
            .ToList();
        _lastScan.Clear();
        foreach (var (name, state) in current)
            _lastScan[name] = state;
        // No worker has read a shared file before the first scan, and replacing an embedded worker takes seconds.
        var sharedFilesChanged = _hasScanned && changed.Exists(f => !AlgorithmFiles.IsAlgorithmFile(f));
        _hasScanned = true;
        return (
            [
                .. (sharedFilesChanged ? current.Keys.Concat(changed) : changed)
                    .Where(AlgorithmFiles.IsAlgorithmFile)
                    .Distinct()
                    .OrderBy(AlgorithmFiles.IsFallback)
                    .ThenBy(f => f, StringComparer.Ordinal),
            ],
            sharedFilesChanged
        );
    }

    /// <summary>Makes the next scan report the file as changed.</summary>
    public void MarkForReload(string file) => _lastScan.TryRemove(file, out _);

    public bool FileExists(string file) => folders.Exists(file);

    public void RecordLoaded(
        string file,
        string digest,
        IReadOnlyList<AlgorithmDescription> algorithms,
        TransformFile? transform = null
    )
    {
        _timeoutCounts.TryRemove(file, out _);
        Update(files =>
            files.SetItem(
                file,
                new(
                    [.. algorithms.Select(a => new AlgorithmEntry(a, file, digest))],
                    algorithms.Count == 0 && transform is null
                        ? "the file defines no algorithm, and no function transform(record)"
                        : null,
                    [],
                    transform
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
        string[] failedNames = [Path.GetFileNameWithoutExtension(file), .. folders.GuessNames(file)];
        Update(files =>
            files.SetItem(
                file,
                new(willRetry && files.TryGetValue(file, out var previous) ? previous.Entries : [], reason, failedNames)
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
        // A broken override still hides the built-in algorithm, so that requests fail instead of running other code.
        var claimedNames = files
            .Where(f => !AlgorithmFiles.IsFallback(f.Key))
            .SelectMany(f => f.Value.Entries.Select(e => e.Algorithm.Name).Concat(f.Value.FailedNames))
            .ToImmutableHashSet(StringComparer.Ordinal);
        foreach (var (file, contents) in files)
        {
            if (contents.Fault is { } fault)
                faults.Add(new(file, fault));
            var isFallback = AlgorithmFiles.IsFallback(file);
            foreach (var entry in contents.Entries.Where(e => !isFallback || !claimedNames.Contains(e.Algorithm.Name)))
                if (!entries.TryAdd(entry.Algorithm.Name, entry))
                    faults.Add(
                        new(file, $"{entry.Algorithm.Name} is already defined in {entries[entry.Algorithm.Name].File}")
                    );
        }
        (_claimedNames, _entries, _faults) = (claimedNames, entries.ToImmutable(), faults.ToImmutable());
    }
}
