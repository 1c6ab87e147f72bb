using Pipeline.Faults.Harness;

namespace Pipeline.Faults;

/// <summary>
/// The results table of a test run. It is printed at the end, and saved if <c>PIPELINE_FAULTS_RESULTS</c> is set to a
/// folder.
/// </summary>
public sealed class Report : IAsyncDisposable
{
    static readonly Lock Sync = new();
    static readonly List<string> Rows = [];

    static string? File =>
        Environment.GetEnvironmentVariable("PIPELINE_FAULTS_RESULTS") is { Length: > 0 } folder
            ? Path.Combine(folder, "faults.md")
            : null;

    internal static void Add(string row)
    {
        lock (Sync)
        {
            Rows.Add(row);
            if (File is { } file)
                System.IO.File.WriteAllText(file, $"{FaultReport.Header}\n{string.Join('\n', Rows)}\n");
        }
    }

    public ValueTask DisposeAsync()
    {
        lock (Sync)
            if (Rows.Count > 0)
                Console.WriteLine($"\nseed {Selection.Seed}\n{FaultReport.Header}\n{string.Join('\n', Rows)}\n");
        return ValueTask.CompletedTask;
    }
}
