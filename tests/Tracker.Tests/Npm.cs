using Pipeline.Support;

namespace Pipeline.Tracker.Tests;

/// <summary>Runs the npm scripts of the tracker's package.</summary>
static class Npm
{
    const string Folder = "src/Tracker";

    static readonly TimeSpan Deadline = TimeSpan.FromMinutes(5);

    /// <summary>Skips the test if the packages are not installed.</summary>
    public static Task RequireAsync() => NodeJs.RequirePackagesAsync(Folder);

    public static async Task AssertPassesAsync(string command)
    {
        await RequireAsync();
        var (exitCode, output) = await Bash.RunAsync($"cd {Folder} && npm {command}", Deadline);
        CurrentTest.Log(output);
        Assert.True(exitCode == 0, output);
    }
}
