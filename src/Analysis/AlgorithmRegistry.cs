using Pipeline.Analysis.Native;
using Pipeline.Analysis.Python;

namespace Pipeline.Analysis;

/// <summary>The implementation that runs a request. Exactly one of the two parameters is set.</summary>
sealed record ChosenAlgorithm(NativeAlgorithm? Native, AlgorithmDescription? Python)
{
    public AlgorithmDescription Description => Native?.Description ?? Python!;

    public string Engine => Native is null ? "python" : "native";

    /// <summary>
    /// Identifies the source code in the cache key. Editing a Python file or a shared file therefore invalidates cached
    /// results, even if the declared version stays the same.
    /// </summary>
    public string CodeFingerprint { get; init; } = "native";
}

/// <summary>The available algorithms: the native ones and those in the loaded Python files.</summary>
sealed class AlgorithmRegistry(PythonEngine python)
{
    /// <summary>
    /// Native algorithms that were added after users could have taken their names. A Python algorithm with such a name
    /// replaces the native one, so that an upgrade doesn't change which code runs. Add every new native algorithm.
    /// </summary>
    static readonly string[] OverridableNativeNames = ["threshold"];

    /// <summary>All algorithms, sorted by name. Of two with the same name, the one that runs by default.</summary>
    public IReadOnlyList<AlgorithmDescription> All =>
        [
            .. NativeAlgorithms
                .ByName.Values.Where(a => !IsOverridden(a.Name))
                .Select(a => a.Description)
                .UnionBy(python.Catalogue.Entries.Values.Select(e => e.Algorithm), a => a.Name)
                .OrderBy(a => a.Name, StringComparer.Ordinal),
        ];

    public AlgorithmDescription? Find(string name) =>
        FindNative(name)?.Description ?? python.Catalogue.Entries.GetValueOrDefault(name)?.Algorithm;

    /// <exception cref="AnalysisException">The algorithm is unknown, unavailable or not allowed.</exception>
    public ChosenAlgorithm Choose(AnalysisRequest request)
    {
        var native = FindNative(request.Algorithm);
        var entry = python.Catalogue.Entries.GetValueOrDefault(request.Algorithm);
        var pythonAlgorithm = entry?.Algorithm;
        if (native is null && pythonAlgorithm is null)
            throw UnknownAlgorithmError(request.Algorithm);
        if (native is null && !request.Options.AllowPython)
            throw new AnalysisException(
                new AnalysisFault(
                    AnalysisFaultCode.NotAllowed,
                    $"{request.Algorithm} is a Python algorithm, but options.allow_python is false.",
                    "/options/allow_python"
                )
            );
        return
            native is null
            || (
                pythonAlgorithm is not null
                && request.Options.AllowPython
                && (
                    !request.Options.PreferNative
                    || UsesPythonOnlyParameter(request.Parameters, native, pythonAlgorithm)
                )
            )
            ? new ChosenAlgorithm(null, pythonAlgorithm)
            {
                CodeFingerprint = $"python {entry!.File} {entry.Digest} {python.Pool.Generation}",
            }
            : new ChosenAlgorithm(native, null);
    }

    NativeAlgorithm? FindNative(string name) =>
        IsOverridden(name) ? null : NativeAlgorithms.ByName.GetValueOrDefault(name);

    bool IsOverridden(string name) =>
        OverridableNativeNames.Contains(name)
        && python.State.Status != PythonStatus.Off
        && python.Catalogue.Claims(name);

    static bool UsesPythonOnlyParameter(
        JsonElement? parameters,
        NativeAlgorithm native,
        AlgorithmDescription pythonAlgorithm
    ) =>
        parameters is { } given
        && given
            .EnumerateObject()
            .Any(p => !HasParameter(native.Description, p.Name) && HasParameter(pythonAlgorithm, p.Name));

    static bool HasParameter(AlgorithmDescription algorithm, string parameter) =>
        algorithm.Parameters.TryGetProperty("properties", out var properties)
        && properties.TryGetProperty(parameter, out _);

    /// <summary>
    /// Creates the error for an unknown name. While Python is down or still loading, the name may be a Python
    /// algorithm, so the error is transient: a retry or another engine may succeed.
    /// </summary>
    AnalysisException UnknownAlgorithmError(string name)
    {
        var (state, shown) = (python.State, NearNames.Shown(name));
        var (code, message) = state.Status switch
        {
            PythonStatus.Off => (
                AnalysisFaultCode.UnknownAlgorithm,
                $"{DescribeUnknown(name)} Python algorithms are not available on this server: {state.Reason}."
            ),
            PythonStatus.Ready when !python.Catalogue.HasPendingRetries => (
                AnalysisFaultCode.UnknownAlgorithm,
                DescribeUnknown(name) + DescribeFilesWithErrors()
            ),
            PythonStatus.Starting or PythonStatus.Ready => (
                AnalysisFaultCode.Unavailable,
                $"Python algorithms are still being loaded, and {shown} may be one of them. Retry in a few seconds."
            ),
            // Without Python, this is also the only response that a misspelled native name ever gets.
            PythonStatus.Unavailable when !python.Catalogue.Claims(name) => (
                AnalysisFaultCode.Unavailable,
                $"{DescribeUnknown(name)} Python algorithms are not available now: {state.Reason}."
            ),
            _ => (
                AnalysisFaultCode.Unavailable,
                $"{shown} may be a Python algorithm. Python algorithms are not available now: {state.Reason}."
            ),
        };
        return new AnalysisException(
            new AnalysisFault(code, python.Catalogue.GetLoadError(name) ?? message, "/algorithm")
        );
    }

    string DescribeUnknown(string name)
    {
        var similarNames = NearNames.Like(name, All.Select(a => a.Name));
        return $"There is no algorithm {NearNames.Shown(name)}.{(similarNames.Count > 0 ? $" Did you mean {string.Join(", ", similarNames)}?" : "")}";
    }

    /// <summary>Lists all files with errors, because a file needn't be named after its algorithm.</summary>
    string DescribeFilesWithErrors() =>
        python.Catalogue.Faults is { Count: > 0 } faults
            ? $" It may be in a Python file that has errors: {string.Join(", ", faults.Select(f => f.File).Distinct())}. The processors' log has the details."
            : "";
}
