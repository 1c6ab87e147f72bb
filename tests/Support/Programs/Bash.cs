using System.Diagnostics;

namespace Pipeline.Support;

/// <summary>Runs a shell command in the repository's root folder.</summary>
public static class Bash
{
    /// <returns>The exit code, and standard output combined with standard error.</returns>
    public static async Task<(int ExitCode, string Output)> RunAsync(string command, TimeSpan deadline)
    {
        var start = new ProcessStartInfo("bash", ["-c", command + " 2>&1"])
        {
            WorkingDirectory = Repository.Root,
            RedirectStandardOutput = true,
            RedirectStandardInput = true,
        };
        using var process = TestCosts.StartProcess(start);
        process.StandardInput.Close();
        using var timeout = new CancellationTokenSource(deadline);
        try
        {
            var output = await process.StandardOutput.ReadToEndAsync(timeout.Token);
            await process.WaitForExitAsync(timeout.Token);
            return (process.ExitCode, output);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            throw new TimeoutException($"{command} didn't exit within {deadline}");
        }
    }
}
