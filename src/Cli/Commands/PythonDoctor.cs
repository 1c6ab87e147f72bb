using Pipeline.Cli.Hosts;
using Pipeline.Hosting.Http;

namespace Pipeline.Cli.Commands;

/// <summary><c>pipeline doctor --python</c>: checks the Python setup without a running host or server.</summary>
static class PythonDoctor
{
    public static async Task<int> RunAsync(HostSettings settings, bool asJson, CancellationToken cancellationToken)
    {
        if (settings.ReadPython() is not { } options)
            return CommandLine.UsageError;
        var report = await PythonCheck.RunAsync(options, cancellationToken);
        if (asJson)
            Listing.Write(JsonSerializer.SerializeToNode(report, ApiJson.Options)!);
        else
            Print(report);
        return report.Problems.Count > 0 ? CommandLine.Failure : CommandLine.Success;
    }

    static void Print(PythonReport report)
    {
        PrintLine("user", report.User);
        PrintLine("mode", report.Mode == "off" ? "off (only native algorithms run)" : report.Mode);
        if (report.Interpreter is not null)
        {
            PrintLine("interpreter", $"{report.Interpreter} (Python {report.Version})");
            PrintLine("libraries", FormatPairs(report.Libraries!));
            PrintLine("isolation", FormatPairs(report.Isolation!));
            PrintLine("algorithms", $"{report.Algorithms.Count}, built in or in {report.AlgorithmsFolder}");
        }
        if (report.TestCall is not null)
            PrintLine("test call", $"{report.TestCall} succeeded");
        foreach (var (label, findings) in new[] { ("warning", report.Warnings), ("problem", report.Problems) })
        foreach (var finding in findings)
        {
            PrintLine(label, finding.Finding);
            PrintLine("  fix", finding.Fix);
        }
    }

    static void PrintLine(string label, string text) =>
        Console.WriteLine($"{label + ":", -13}{TerminalText.Escape(text.ReplaceLineEndings(" "))}");

    static string FormatPairs(IReadOnlyDictionary<string, string> pairs) =>
        string.Join(", ", pairs.Select(p => $"{p.Key} {p.Value}"));
}
