namespace Pipeline.Support;

/// <summary>
/// The built hosts, copied once a run: a build in the same tree would write over the files of running processes.
/// </summary>
public sealed class HostBuild : IDisposable
{
    static readonly Lazy<string> Copy = new(MakeCopy);

    /// <summary>
    /// The folder of a host, <c>Ingest</c>, <c>Processors</c>, <c>Cli</c>, the tests' own <c>FailingProcessor</c>, or
    /// <c>DevTool</c>.
    /// </summary>
    public static string Folder(string host) => Path.Combine(Copy.Value, host);

    /// <summary>What <c>dotnet</c> runs of it.</summary>
    public static string Program(string host) =>
        Path.Combine(Folder(host), host == "Cli" ? "pipeline.dll" : $"Pipeline.{host}.dll");

    static string MakeCopy()
    {
        var copy = Directory.CreateTempSubdirectory("pipeline-tests-").FullName;
        foreach (
            var host in (ReadOnlySpan<string>)
                ["src/Ingest", "src/Processors", "src/Cli", "tests/FailingProcessor", "tools/DevTool"]
        )
            if (
                Path.Combine(TestServers.Repository, host, "bin", "Release", "net10.0") is var built
                && Directory.Exists(built)
            )
                CopyFolder(built, Path.Combine(copy, Path.GetFileName(host)));
        return copy;
    }

    static void CopyFolder(string from, string to)
    {
        Directory.CreateDirectory(to);
        foreach (var file in Directory.GetFiles(from))
            File.Copy(Precompiled(file) ?? file, Path.Combine(to, Path.GetFileName(file)));
        foreach (var folder in Directory.GetDirectories(from))
            CopyFolder(folder, Path.Combine(to, Path.GetFileName(folder)));
    }

    /// <summary>The ReadyToRun version of an assembly, if <c>./dev test</c> compiled one for this run.</summary>
    static string? Precompiled(string file) =>
        Environment.GetEnvironmentVariable("PIPELINE_TEST_PRECOMPILED") is { Length: > 0 } folder
        && Path.GetExtension(file) == ".dll"
        && Path.Combine(folder, Path.GetFileName(file)) is var precompiled
        && File.Exists(precompiled)
            ? precompiled
            : null;

    public void Dispose()
    {
        if (Copy.IsValueCreated)
            Directory.Delete(Copy.Value, recursive: true);
    }
}
