using Pipeline.Support;

namespace Pipeline.Tracker.Tests;

/// <summary>The tracker's own tools, as its folder names them.</summary>
static class Npm
{
    const string Folder = "src/Tracker";

    static readonly TimeSpan Deadline = TimeSpan.FromMinutes(5);

    /// <summary>Skips the test where the packages are not installed.</summary>
    public static Task RequireAsync() => NodeJs.RequirePackagesAsync(Folder);

    public static async Task PassesAsync(string command)
    {
        await RequireAsync();
        var (exitCode, output) = await Bash.RunAsync($"cd {Folder} && npm {command}", Deadline);
        Seeds.Say(output);
        Assert.True(exitCode == 0, output);
    }
}
