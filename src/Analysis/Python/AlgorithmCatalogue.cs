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
    const int LateMax = 3;

    readonly System.Collections.Concurrent.ConcurrentDictionary<string, (long Length, DateTime Written)> _seen = new(
        StringComparer.Ordinal
    );
    readonly System.Collections.Concurrent.ConcurrentDictionary<string, int> _late = new(StringComparer.Ordinal);
    readonly Lock _sync = new();
    ImmutableSortedDictionary<string, FileAlgorithms> _files = ImmutableSortedDictionary.Create<string, FileAlgorithms>(
        StringComparer.Ordinal
    );
    volatile ImmutableDictionary<string, AlgorithmEntry> _entries = ImmutableDictionary<string, AlgorithmEntry>.Empty;
    volatile ImmutableList<AlgorithmFault> _faults = [];

    sealed record FileAlgorithms(IReadOnlyList<AlgorithmEntry> Entries, string? Fault);

    public IReadOnlyDictionary<string, AlgorithmEntry> Entries => _entries;

    public IReadOnlyList<AlgorithmFault> Faults => _faults;

    /// <summary>
    /// Returns the load error of the file that is named after an algorithm, or null if there is none.
    /// </summary>
    public string? LoadErrorOf(string algorithm) =>
        _faults.Find(fault => fault.File == $"{algorithm}.py") is { } fault
            ? $"The algorithm {algorithm} could not be loaded from {fault.File}: {fault.Reason}"
            : null;

    /// <summary>
    /// Returns the algorithm files that were added, changed or deleted since the last scan. If a shared file changed,
    /// returns all algorithm files.
    /// </summary>
    public (IReadOnlyList<string> Files, bool Others) Changes()
    {
        var now = new DirectoryInfo(folder) is { Exists: true } there
            ? there
                .EnumerateFiles("*", SearchOption.TopDirectoryOnly)
                .Where(f => f.Name[0] != '.')
                .ToDictionary(f => f.Name, f => (f.Length, f.LastWriteTimeUtc))
            : [];
        var changed = now.Where(f => !_seen.TryGetValue(f.Key, out var before) || before != f.Value)
            .Select(f => f.Key)
            .Concat(_seen.Keys.Except(now.Keys))
            .ToList();
        _seen.Clear();
        foreach (var (name, state) in now)
            _seen[name] = state;
        var others = changed.Exists(f => !IsAlgorithms(f));
        return (
            [
                .. (others ? now.Keys.Concat(changed) : changed)
                    .Where(IsAlgorithms)
                    .Distinct()
                    .Order(StringComparer.Ordinal),
            ],
            others
        );
    }

    static bool IsAlgorithms(string file) => file.EndsWith(".py", StringComparison.Ordinal) && file[0] != '_';

    /// <summary>Makes the next scan report the file as changed.</summary>
    public void Forget(string file) => _seen.TryRemove(file, out _);

    public bool Holds(string file) => File.Exists(Path.Combine(folder, file));

    public void Found(string file, string digest, IReadOnlyList<AlgorithmDescription> algorithms)
    {
        _late.TryRemove(file, out _);
        Set(files =>
            files.SetItem(
                file,
                new(
                    [.. algorithms.Select(a => new AlgorithmEntry(a, file, digest))],
                    algorithms.Count == 0 ? "the file defines no algorithm" : null
                )
            )
        );
    }

    /// <param name="isLate">
    /// Whether the import timed out. If so, the next scan retries it, up to <see cref="LateMax"/> attempts. Until then,
    /// the file keeps its previous algorithms.
    /// </param>
    public void Failed(string file, string reason, bool isLate)
    {
        var again = isLate && _late.AddOrUpdate(file, 1, (_, times) => times + 1) < LateMax;
        Set(files =>
            files.SetItem(file, new(again && files.TryGetValue(file, out var before) ? before.Entries : [], reason))
        );
        if (again)
            Forget(file);
        else
            _late.TryRemove(file, out _);
    }

    /// <summary>Whether an import timed out and will be retried, so that the catalog may be incomplete.</summary>
    public bool IsLate => !_late.IsEmpty;

    public void Gone(string file)
    {
        _late.TryRemove(file, out _);
        Set(files => files.Remove(file));
    }

    void Set(
        Func<
            ImmutableSortedDictionary<string, FileAlgorithms>,
            ImmutableSortedDictionary<string, FileAlgorithms>
        > change
    )
    {
        // A call that finds its file changed reloads the file concurrently with the polling loop.
        lock (_sync)
            Enter(_files = change(_files));
    }

    void Enter(ImmutableSortedDictionary<string, FileAlgorithms> files)
    {
        var (entries, faults) = (
            ImmutableDictionary.CreateBuilder<string, AlgorithmEntry>(StringComparer.Ordinal),
            ImmutableList.CreateBuilder<AlgorithmFault>()
        );
        foreach (var (file, held) in files)
        {
            if (held.Fault is { } fault)
                faults.Add(new(file, fault));
            foreach (var entry in held.Entries)
                if (!entries.TryAdd(entry.Algorithm.Name, entry))
                    faults.Add(
                        new(file, $"{entry.Algorithm.Name} is already defined in {entries[entry.Algorithm.Name].File}")
                    );
        }
        (_entries, _faults) = (entries.ToImmutable(), faults.ToImmutable());
    }
}
