using System.Diagnostics;
using System.Runtime.Versioning;
using System.Text.Json.Nodes;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Commands;

/// <summary><c>pipeline doctor --python</c> with real interpreters, and without any host or server.</summary>
[Release]
[SupportedOSPlatform("linux")]
public sealed class PythonDoctorTests : IDisposable
{
    const string Setting = "--Pipeline:Analysis:Python";

    readonly string _folder = Directory.CreateTempSubdirectory("pipeline-test-doctor-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [InlineData("on")]
    [InlineData("embedded")]
    public async Task A_working_environment_is_described_after_a_real_call(string mode)
    {
        var interpreter = await InterpreterAsync(mode);
        var (code, report) = await CheckAsync($"{Setting}={mode}");
        Assert.Empty(Texts(report, "problems"));
        Assert.Equal(0, code);
        Assert.Equal(
            (Environment.UserName, mode, interpreter, "linear_regression"),
            ($"{report["user"]}", $"{report["mode"]}", $"{report["interpreter"]}", $"{report["test_call"]}")
        );
        var (_, numpy) = await RunAsync(interpreter, "-c", "import numpy; print(numpy.__version__)");
        Assert.Equal(numpy.Trim(), $"{report["libraries"]!["numpy"]}");
        Assert.Contains("arima", report["algorithms"]!.AsArray().Select(a => $"{a}"));
        var warnings = Texts(report, "warnings");
        Assert.Equal(Environment.IsPrivilegedProcess, warnings.Exists(w => w.Contains("service user")));
        var isolated =
            report["isolation"]!.ToJsonString()
            == """{"processes":"pid_namespace","network":"none","files":"read_only","system_calls":"filtered"}""";
        Assert.Equal(!isolated, warnings.Exists(w => w.Contains("isolat")));
    }

    [Fact]
    public async Task Each_file_that_fails_to_load_is_a_problem()
    {
        await InterpreterAsync();
        File.Copy(Path.Combine(Repository.Root, "python/algorithms/pca.py"), Path.Combine(_folder, "pca.py"));
        File.WriteAllText(Path.Combine(_folder, "mine.py"), "def linear_regression(data, params): raise ValueError\n");
        File.WriteAllText(Path.Combine(_folder, "boost.py"), "import no_such_package\n");
        File.WriteAllText(Path.Combine(_folder, "typo.py"), "\ndef (:\n");
        var (code, report) = await CheckAsync($"{Setting}Algorithms", _folder);
        Assert.Equal(1, code);
        Assert.Equal(
            """["anomaly_detection","arima","dbscan","kmeans","linear_regression","pca","random_forest","sentiment_analysis"]""",
            report["algorithms"]!.ToJsonString()
        );
        Assert.Equal("linear_regression", $"{report["test_call"]}");
        Assert.Collection(
            Texts(report, "problems"),
            problem => Assert.Matches("boost.py.*no_such_package.*Install the missing package", problem),
            problem => Assert.Matches("typo.py.*SyntaxError.*line 2", problem)
        );
    }

    [Fact]
    public async Task Missing_packages_are_distinguished_from_packages_that_the_user_cannot_read()
    {
        Assert.Equal(0, (await RunAsync(await InterpreterAsync(), "-m", "venv", "--without-pip", _folder)).Code);
        var setting = $"{Setting}Interpreter={_folder}/bin/python";
        Assert.Matches("missing: numpy scipy sklearn statsmodels.*pip install", await ProblemAsync(setting));
        var packages = Directory.GetDirectories(
            Path.Combine(_folder, "lib"),
            "site-packages",
            SearchOption.AllDirectories
        )[0];
        Assert.Contains($"can't read {packages}.", await ProblemWithoutAccessAsync(packages, setting));
        Assert.Contains($"can't read {_folder}/bin/python.", await ProblemWithoutAccessAsync(_folder, setting));
    }

    [Fact]
    public async Task Missing_and_unreadable_paths_are_named()
    {
        var path = Path.Combine(_folder, "mine");
        Assert.Contains($"{path} does not exist", await ProblemAsync($"{Setting}Interpreter={path}"));
        Assert.Contains($"{path} does not exist", await ProblemAsync($"{Setting}Algorithms={path}"));
        Assert.Contains("does not contain worker.py", await ProblemAsync($"{Setting}Folder={_folder}"));
        Directory.CreateDirectory(path);
        foreach (var closed in new[] { path, _folder })
            Assert.Contains(
                $"can't read {path}.",
                await ProblemWithoutAccessAsync(closed, $"{Setting}Algorithms={path}")
            );
    }

    [Fact]
    public async Task Only_the_analysis_settings_must_be_valid()
    {
        var (code, output) = await RunAsync(
            "env",
            "Pipeline__Analysis__Python=off",
            $"Pipeline__Postgres__ConnectionString_FILE={_folder}/missing",
            "dotnet",
            HostBuild.Program("Cli"),
            "doctor",
            "--python"
        );
        Assert.Equal(0, code);
        Assert.Matches(@"\nmode: +off", output);
        Assert.Equal(2, (await DoctorAsync($"{Setting}=perhaps")).Code);
        Assert.Equal(2, (await DoctorAsync("--servers")).Code);
    }

    /// <summary>The first interpreter on PATH that has the packages.</summary>
    static async Task<string> InterpreterAsync(string mode = "on")
    {
        var worker = Path.Combine(Repository.Root, "python", "worker.py");
        string[] check = mode == "on" ? [worker, "--check"] : [worker, "--check", "--embedded"];
        var folders = $"{Environment.GetEnvironmentVariable("PATH")}:/usr/bin".Split(':');
        foreach (var candidate in folders.Select(f => Path.Combine(f, "python3")).Where(File.Exists))
            if ((await RunAsync([candidate, .. check])).Output.StartsWith("ok ", StringComparison.Ordinal))
                return candidate;
        Assert.Skip("No Python interpreter has the packages.");
        return "";
    }

    static async Task<string> ProblemWithoutAccessAsync(string folder, string setting)
    {
        var mode = File.GetUnixFileMode(folder);
        File.SetUnixFileMode(folder, UnixFileMode.None);
        try
        {
            return await ProblemAsync(setting);
        }
        finally
        {
            File.SetUnixFileMode(folder, mode);
        }
    }

    static async Task<string> ProblemAsync(string setting)
    {
        var (code, report) = await CheckAsync(setting);
        Assert.Equal(1, code);
        return Assert.Single(Texts(report, "problems"));
    }

    static List<string> Texts(JsonNode report, string list) =>
        [.. report[list]!.AsArray().Select(f => $"{f!["finding"]} {f["fix"]}")];

    static async Task<(int Code, JsonNode Report)> CheckAsync(params string[] settings)
    {
        var (code, output) = await DoctorAsync(["--json", .. settings]);
        return (code, JsonNode.Parse(output)!);
    }

    static Task<(int Code, string Output)> DoctorAsync(params string[] arguments)
    {
        // Without these capabilities, file permissions apply to root too.
        string[] prefix = Environment.IsPrivilegedProcess
            ? ["setpriv", "--bounding-set=-dac_override,-dac_read_search", "--inh-caps=-all"]
            : [];
        return RunAsync([.. prefix, "dotnet", HostBuild.Program("Cli"), "doctor", "--python", .. arguments]);
    }

    static async Task<(int Code, string Output)> RunAsync(params string[] command)
    {
        using var process = Process.Start(
            new ProcessStartInfo(command[0], command[1..]) { RedirectStandardOutput = true }
        )!;
        var output = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        return (process.ExitCode, output);
    }
}
