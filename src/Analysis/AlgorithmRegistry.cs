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
    /// <summary>All algorithms, sorted by name. A native algorithm hides a Python one with the same name.</summary>
    public IReadOnlyList<AlgorithmDescription> All =>
        [
            .. NativeAlgorithms
                .ByName.Values.Select(a => a.Description)
                .Concat(
                    python
                        .Catalogue.Entries.Values.Where(e => !NativeAlgorithms.ByName.ContainsKey(e.Algorithm.Name))
                        .Select(e => e.Algorithm)
                )
                .OrderBy(a => a.Name, StringComparer.Ordinal),
        ];

    /// <exception cref="AnalysisException">The algorithm is unknown, unavailable or not allowed.</exception>
    public ChosenAlgorithm Choose(AnalysisRequest request)
    {
        var native = NativeAlgorithms.ByName.GetValueOrDefault(request.Algorithm);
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
                CodeFingerprint = $"python {entry!.Digest} {python.Pool.Generation}",
            }
            : new ChosenAlgorithm(native, null);
    }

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
        var similarNames = NearNames.Like(
            name,
            NativeAlgorithms.ByName.Keys.Concat(python.Catalogue.Entries.Keys).Distinct()
        );
        var (code, hint) =
            python.State.Status == PythonStatus.Ready && python.Catalogue.HasPendingRetries
                ? (AnalysisFaultCode.Unavailable, " Some Python algorithms are still being loaded.")
            : python.State.Status is PythonStatus.Ready or PythonStatus.Off
                ? (
                    AnalysisFaultCode.UnknownAlgorithm,
                    python.State.Status == PythonStatus.Ready
                        ? DescribeFilesWithErrors()
                        : $" Python algorithms are not available on this server: {python.State.Reason}."
                )
            : (AnalysisFaultCode.Unavailable, $" Python algorithms are not available now: {python.State.Reason}.");
        return new AnalysisException(
            new AnalysisFault(
                code,
                python.Catalogue.GetLoadError(name)
                    ?? $"There is no algorithm {NearNames.Shown(name)}.{(similarNames.Count > 0 ? $" Did you mean {string.Join(", ", similarNames)}?" : "")}{hint}",
                "/algorithm"
            )
        );
    }

    /// <summary>Lists all files with errors, because a file needn't be named after its algorithm.</summary>
    string DescribeFilesWithErrors() =>
        python.Catalogue.Faults is { Count: > 0 } faults
            ? $" It may be in a Python file that has errors: {string.Join(", ", faults.Select(f => f.File).Distinct())}. The processors' log has the details."
            : "";
}
