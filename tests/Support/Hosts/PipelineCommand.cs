namespace Pipeline.Support;

/// <summary>Runs the <c>pipeline</c> command to completion, inside the test process.</summary>
public static class PipelineCommand
{
    public static async Task<(int ExitCode, string Output, string Error)> RunAsync(
        string[] arguments,
        params (string Name, string Value)[] variables
    )
    {
        using StringWriter output = new(),
            error = new();
        using var run = new InProcessRun("Cli", variables.ToDictionary(), arguments, output, error);
        return (await run.Exited.WaitAsync(WaitLimits.Default.Total), output.ToString(), error.ToString());
    }
}
