namespace Pipeline.Support;

/// <summary>Skips tests that need Node.js. They share one reason, so the test summary prints one line for them.</summary>
public static class NodeJs
{
    /// <summary>The same as <c>NODE_MAJOR_MIN</c> in <c>tools/dev.d/node.sh</c>.</summary>
    const int MajorVersionMin = 26;

    static readonly Lazy<Task<bool>> IsUsable = new(async () =>
    {
        var (exitCode, output) = await Bash.RunAsync(
            "command -v npm >/dev/null && node --version",
            TimeSpan.FromMinutes(1)
        );
        return exitCode == 0
            && int.TryParse(output.TrimStart('v').Split('.')[0], out var major)
            && major >= MajorVersionMin;
    });

    /// <summary>Skips the test unless Node.js and the npm packages of a repository folder are installed.</summary>
    public static async Task RequirePackagesAsync(string folder)
    {
        await RequireAsync();
        Assert.SkipUnless(
            Directory.Exists(Path.Combine(Repository.Root, folder, "node_modules")),
            $"The npm packages of {folder} are not installed. Run npm ci in that folder."
        );
    }

    /// <summary>Skips the test unless Node.js and the gRPC client are installed.</summary>
    /// <returns>The value for <c>NODE_PATH</c>.</returns>
    public static async Task<string> RequireGrpcClientAsync()
    {
        await RequireAsync();
        var modules = Environment.GetEnvironmentVariable("PIPELINE_TEST_NODE_MODULES") ?? "";
        Assert.SkipUnless(
            Directory.Exists(Path.Combine(modules, "@grpc", "grpc-js")),
            "@grpc/grpc-js is not in PIPELINE_TEST_NODE_MODULES. Run ./dev test, which installs it with npm."
        );
        return modules;
    }

    static async Task RequireAsync() =>
        Assert.SkipUnless(
            await IsUsable.Value,
            $"Node.js {MajorVersionMin} or later with npm is required. Install it, or install micromamba and ./dev test will fetch it."
        );
}
