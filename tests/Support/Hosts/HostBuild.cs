using System.Reflection;

namespace Pipeline.Support;

/// <summary>
/// Copies the built hosts once per test run, because a build in the same working tree would overwrite the files of
/// running processes.
/// </summary>
public sealed class HostBuild : IDisposable
{
    /// <summary>Debug or Release. Support.csproj builds the hosts in the configuration of the tests.</summary>
    static readonly string Configuration = typeof(HostBuild)
        .Assembly.GetCustomAttribute<AssemblyConfigurationAttribute>()!
        .Configuration;

    static readonly Lazy<string> Copy = new(() => Directory.CreateTempSubdirectory("pipeline-tests-").FullName);

    static readonly Dictionary<string, Lazy<string>> Folders = (
        (string[])["src/Ingest", "src/Processors", "src/Cli", "tests/FailingProcessor", "tools/DevTool"]
    ).ToDictionary(project => Path.GetFileName(project), project => new Lazy<string>(() => CopyBuild(project)));

    /// <summary>
    /// Returns the folder of <c>Ingest</c>, <c>Processors</c>, <c>Cli</c>, <c>FailingProcessor</c> or <c>DevTool</c>.
    /// </summary>
    public static string Folder(string host) => Folders[host].Value;

    /// <summary>Returns the path of the host's entry assembly.</summary>
    public static string Program(string host) =>
        Path.Combine(Folder(host), host == "Cli" ? "pipeline.dll" : $"Pipeline.{host}.dll");

    static string CopyBuild(string project)
    {
        var copy = Path.Combine(Copy.Value, Path.GetFileName(project));
        CopyFolder(Path.Combine(Repository.Root, project, "bin", Configuration, "net11.0"), copy);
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
