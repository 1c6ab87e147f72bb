using System.Text.Json;
using Pipeline.Cli.Hosts;

namespace Pipeline.Cli.Commands;

/// <summary><c>pipeline doctor --python</c>: checks the Python setup without a running host or server.</summary>
static class PythonDoctor
{
    static readonly JsonSerializerOptions SnakeCase = new() { PropertyNamingPolicy = JsonNamingPolicy.SnakeCaseLower };

    public static async Task<int> RunAsync(HostSettings settings, bool asJson, CancellationToken cancellationToken)
    {
        if (settings.ReadPython() is not { } options)
            return CommandLine.WrongUsage;
        var report = await PythonCheck.RunAsync(options, cancellationToken);
        if (asJson)
            Listing.Write(JsonSerializer.SerializeToNode(report, SnakeCase)!);
        else
            Print(report);
        return report.Problems.Count > 0 ? CommandLine.Refused : CommandLine.Done;
    }

    static void Print(PythonReport report)
    {
        Line("user", report.User);
        Line("mode", report.Mode == "off" ? "off (only native algorithms run)" : report.Mode);
        if (report.Interpreter is not null)
        {
            Line("interpreter", $"{report.Interpreter} (Python {report.Version})");
            Line("libraries", Pairs(report.Libraries!));
            Line("isolation", Pairs(report.Isolation!));
            Line("algorithms", $"{report.Algorithms.Count} in {report.AlgorithmsFolder}");
        }
        if (report.TestCall is not null)
            Line("test call", $"{report.TestCall} succeeded");
        foreach (var (label, findings) in new[] { ("warning", report.Warnings), ("problem", report.Problems) })
        foreach (var finding in findings)
        {
            Line(label, finding.Finding);
            Line("  fix", finding.Fix);
        }
    }

    static void Line(string label, string text) =>
        Console.WriteLine($"{label + ":", -13}{Shown.Line(text.ReplaceLineEndings(" "))}");

    static string Pairs(IReadOnlyDictionary<string, string> pairs) =>
        string.Join(", ", pairs.Select(p => $"{p.Key} {p.Value}"));
}
