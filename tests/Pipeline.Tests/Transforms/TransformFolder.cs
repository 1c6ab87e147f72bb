namespace Pipeline.Pipeline.Tests.Transforms;

/// <summary>A temporary folder of the user's own Python files.</summary>
sealed class TransformFolder : IDisposable
{
    public string Path { get; } = Directory.CreateTempSubdirectory("pipeline-transforms-").FullName;

    public (string, string) Setting => ("Pipeline__Analysis__PythonAlgorithms", Path);

    /// <summary>Renames the file into place, so that no partial file is read.</summary>
    public void Write(string name, string code)
    {
        File.WriteAllText($"{Path}/.{name}", code);
        File.Move($"{Path}/.{name}", $"{Path}/{name}.py", overwrite: true);
    }

    public void Dispose() => Directory.Delete(Path, recursive: true);
}
