using Pipeline.Support;

namespace Pipeline.Console.Tests;

/// <summary>Runs the scripts of src/Console/package.json.</summary>
static class Npm
{
    const string Folder = "src/Console";

    /// <summary>It only ends a script that hangs.</summary>
    static readonly TimeSpan Deadline = TimeSpan.FromMinutes(40);

    public static Task RequireAsync() => NodeJs.RequirePackagesAsync(Folder);

    /// <param name="variables">Environment variables in shell syntax.</param>
    public static async Task RunAsync(string script, string variables = "")
    {
        await RequireAsync();
        var (exitCode, output) = await Bash.RunAsync($"cd {Folder} && {variables} npm run {script}", Deadline);
        CurrentTest.Log(output);
        Assert.True(exitCode == 0, output);
    }
}
