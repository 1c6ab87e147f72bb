using System.Diagnostics;
using System.Text.Json.Nodes;
using Pipeline.Support;

namespace Pipeline.Deploy.Tests.Descriptions;

/// <summary>A temporary folder with a <c>pipeline.yaml</c>, in which a test runs programs.</summary>
sealed class Workspace : IDisposable
{
    /// <summary>Has every character that one of the targets treats specially.</summary>
    public const string AwkwardText = "a \"b\" 'c' $HOME ${X} $$ $(Y) %i 100% \\d\\ {{ .Z }} #: é😀\t\u200b\nend";

    /// <summary>A top-level field that sets <c>NOTE</c> to <see cref="AwkwardText"/>.</summary>
    public const string AwkwardSettings = """

        settings:
          NOTE: "a \"b\" 'c' $HOME ${X} $$ $(Y) %i 100% \\d\\ {{ .Z }} #: é😀\t\u200b\nend"
        """;

    public string Folder { get; } = Directory.CreateTempSubdirectory("pipeline-yaml-").FullName;

    public string this[string name] => Path.Combine(Folder, name);

    public static string Example(string name) =>
        File.ReadAllText(Path.Combine(Repository.Root, "deploy", "examples", $"{name}.yaml"));

    /// <summary>Runs <c>pipeline deploy</c> on this text.</summary>
    public Task<Result> DeployAsync(string yaml, params string[] arguments)
    {
        File.WriteAllText(this["pipeline.yaml"], yaml);
        return PipelineAsync(["deploy", .. arguments]);
    }

    public Task<Result> PipelineAsync(string[] arguments, Dictionary<string, string>? environment = null) =>
        RunAsync("dotnet", [HostBuild.Program("Cli"), .. arguments], environment);

    /// <returns>The problems as <c>LINE code</c>, and all their messages.</returns>
    public async Task<(string[] Problems, string Messages)> CheckAsync(string yaml)
    {
        var result = await DeployAsync(yaml, "check", "--json");
        Assert.Equal("", result.Error);
        var problems = JsonNode.Parse(result.Output)!["problems"]!.AsArray();
        Assert.Equal(problems.Count == 0 ? 0 : 1, result.ExitCode);
        return (
            [.. problems.Select(p => $"{p!["line"]} {p["code"]}")],
            string.Join('\n', problems.Select(p => p!["message"]))
        );
    }

    /// <summary>Runs a host's <c>--validate</c> with a rendered environment, and stand-ins for its secret files.</summary>
    public async Task ValidateAsync(string host, Dictionary<string, string> rendered)
    {
        var environment = new Dictionary<string, string>(rendered);
        foreach (var name in rendered.Keys.Where(name => name.EndsWith("_FILE", StringComparison.Ordinal)))
            File.WriteAllText(
                environment[name] = this[name],
                name.Contains("Postgres") ? "postgres://127.0.0.1/pipeline"
                    : name.Contains("RabbitMq") ? "amqp://127.0.0.1"
                    : "secret"
            );
        var result = await PipelineAsync([host, "--validate"], environment);
        Assert.Equal(new Result(0, "configuration: valid\n", ""), result);
    }

    public async Task<Result> RunAsync(
        string program,
        string[] arguments,
        Dictionary<string, string>? environment = null
    )
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = Folder,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var (name, value) in environment ?? [])
            start.Environment[name] = value;
        using var process = Process.Start(start)!;
        var (output, error) = (process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        try
        {
            await process.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(5));
        }
        finally
        {
            process.Kill(entireProcessTree: true);
        }
        return new Result(process.ExitCode, await output, await error);
    }

    public void Dispose() => Directory.Delete(Folder, recursive: true);
}

sealed record Result(int ExitCode, string Output, string Error)
{
    /// <summary>The line numbers of the problems that <c>render</c> printed.</summary>
    public int[] RejectedLines()
    {
        Assert.Equal((1, ""), (ExitCode, Output));
        return [.. Error.TrimEnd().Split('\n').Select(line => int.Parse(line.Split(':')[1]))];
    }

    /// <returns>The output of a program that must have succeeded.</returns>
    public string Succeeded()
    {
        Assert.True(ExitCode == 0, Output + Error);
        return Output;
    }
}
