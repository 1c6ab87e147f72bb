using System.Text.RegularExpressions;

namespace Pipeline.Analysis.Python;

/// <summary>
/// The files of the algorithm folders. If the user has a folder, the names of the built-in files start with
/// <c>built-in/</c>, so that equal file names don't collide. The worker's modules.py resolves names in the same way.
/// </summary>
sealed partial class AlgorithmFiles
{
    const string BuiltInPrefix = "built-in/";

    readonly List<(string Prefix, string Path)> _folders = [];

    public AlgorithmFiles(PythonOptions options)
    {
        if (options.FindFolder() is not { } python)
            return;
        var (configured, builtIn) = (options.AlgorithmsIn(python), Path.Combine(python, "algorithms"));
        _folders.Add(("", configured));
        if (Path.GetRelativePath(configured, builtIn) != ".")
            _folders.Add((BuiltInPrefix, builtIn));
    }

    /// <summary>Whether this is a built-in file whose algorithms the user's folder can override.</summary>
    public static bool IsFallback(string file) => file.StartsWith(BuiltInPrefix, StringComparison.Ordinal);

    /// <summary>Whether the file should define algorithms. All other files are shared modules or data.</summary>
    public static bool IsAlgorithmFile(string file) =>
        file.EndsWith(".py", StringComparison.Ordinal) && Path.GetFileName(file)[0] != '_';

    public IEnumerable<(string Name, FileInfo Info)> List() =>
        from folder in _folders
        where Directory.Exists(folder.Path)
        from file in new DirectoryInfo(folder.Path).EnumerateFiles()
        where file.Name[0] != '.'
        select (folder.Prefix + file.Name, FollowLinks(file));

    /// <summary>Kubernetes updates a ConfigMap's files without changing the links to them.</summary>
    static FileInfo FollowLinks(FileInfo file)
    {
        try
        {
            return file.ResolveLinkTarget(returnFinalTarget: true) is FileInfo { Exists: true } target ? target : file;
        }
        catch (IOException)
        {
            // The file was just deleted, or its links form a cycle.
            return file;
        }
    }

    public bool Exists(string file) => File.Exists(GetPath(file));

    /// <summary>
    /// Scans source text for algorithm names, without Python. The result also includes functions that aren't
    /// algorithms, and is empty if a file can't be read.
    /// </summary>
    /// <param name="file">The file to scan, or null for all algorithm files.</param>
    public IReadOnlyList<string> GuessNames(string? file = null)
    {
        try
        {
            var files = file is null ? List().Select(f => f.Name).Where(IsAlgorithmFile) : [file];
            return
            [
                .. files
                    .SelectMany(f => FunctionNamePattern().Matches(File.ReadAllText(GetPath(f))))
                    .Select(m => m.Groups[1].Value)
                    .Distinct(),
            ];
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    string GetPath(string file) => Path.Combine(_folders[IsFallback(file) ? 1 : 0].Path, Path.GetFileName(file));

    [GeneratedRegex("""(?:^def |\bname\s*=\s*["'])([a-z][a-z0-9_]*)""", RegexOptions.Multiline)]
    private static partial Regex FunctionNamePattern();
}
