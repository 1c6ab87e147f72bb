namespace Pipeline.Benchmarks;

/// <summary>The help text. It is a file, so that <c>./dev bench --help</c> can print it without a build.</summary>
static class Usage
{
    /// <summary>Returns the text, and throws unless it lists exactly these benchmarks.</summary>
    public static string Read(IEnumerable<string> benchmarks)
    {
        using var reader = new StreamReader(typeof(Usage).Assembly.GetManifestResourceStream("usage.txt")!);
        var text = reader.ReadToEnd();
        var differences = text.Split('\n', StringSplitOptions.TrimEntries)
            .SkipWhile(line => line != "benchmarks:")
            .Skip(1)
            .TakeWhile(line => line.Length > 0)
            .Select(line => line.Split(' ')[0])
            .ToHashSet();
        differences.SymmetricExceptWith(benchmarks);
        return differences.Count == 0
            ? text
            : throw new InvalidOperationException(
                $"List these benchmarks in both bench/usage.txt and bench/Program.cs: {string.Join(", ", differences)}"
            );
    }
}
