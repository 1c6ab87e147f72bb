using System.Text;

namespace Pipeline.Deploy.Tests.Descriptions;

public sealed class FileTests : IDisposable
{
    readonly Workspace _work = new();

    [Fact]
    public async Task A_file_from_Windows_renders_like_the_original()
    {
        var yaml = Workspace.Example("one-machine");
        File.WriteAllText(_work["windows.yaml"], yaml.TrimEnd().ReplaceLineEndings("\r\n"), Encoding.Unicode);
        Assert.Equal(
            (await _work.DeployAsync(yaml, "render", "compose")).Succeeded(),
            (await _work.PipelineAsync(["deploy", "render", "compose", "windows.yaml"])).Succeeded()
        );
    }

    [Theory]
    [InlineData("", "1 invalid_value")]
    [InlineData("services:\n\tingest:\n", "2 syntax")]
    [InlineData("services:\n  ingest: { port: 8080\n  processors:\n", "2 syntax")]
    [InlineData("services:\n  ingest:\n    port:\u00A08080\n    replicas: 2\n", "3 syntax")]
    [InlineData("services:\n  ingest: *nowhere\n", "2 syntax")]
    [InlineData("services: &self\n  ingest: *self\n", "2 syntax")]
    [InlineData("services:\n  ingest:\0\n", "2 syntax")]
    [InlineData("services: [[[[[[[[[[[[[[[[[[[[]]]]]]]]]]]]]]]]]]]]", "1 too_large")]
    public async Task A_malformed_file_gives_one_problem(string yaml, string problem) =>
        Assert.Equal([problem], (await _work.CheckAsync(yaml)).Problems);

    [Fact]
    public async Task Large_files_and_alias_bombs_are_rejected()
    {
        Assert.Equal(["1 too_large"], (await _work.CheckAsync(new string('#', 64 * 1024 + 1))).Problems);
        var levels = Enumerable
            .Range(1, 30)
            .Select(i => $"x-{i}: &a{i} [{string.Join(", ", Enumerable.Repeat($"*a{i - 1}", 10))}]");
        Assert.Equal(
            ["7 too_large"],
            (await _work.CheckAsync($"x-0: &a0 a\n{string.Join('\n', levels)}\nsettings: *a30")).Problems
        );
    }

    [Fact]
    public async Task Problems_are_printed_with_the_file_and_line_and_nothing_is_written()
    {
        var yaml = Workspace.Example("one-machine").Replace("processors:", "processors:\n    port: 8080");
        const string Line =
            "pipeline.yaml:10: processors needs port 8080, but 8080 is used by ingest (line 6). Set port: 8081.\n";
        Assert.Equal(new Result(1, Line, ""), await _work.DeployAsync(yaml, "check"));
        Assert.Equal(
            new Result(1, "", Line),
            await _work.DeployAsync(yaml, "render", "compose", "--output", "out.yaml")
        );
        Assert.False(File.Exists(_work["out.yaml"]));
    }

    [Fact]
    public async Task The_output_never_replaces_the_deployment_file()
    {
        var yaml = Workspace.Example("one-machine");
        Assert.Equal(1, (await _work.DeployAsync(yaml, "render", "compose", "-o", "./pipeline.yaml")).ExitCode);
        Assert.Equal(yaml, File.ReadAllText(_work["pipeline.yaml"]));
    }

    [Fact]
    public async Task Rendering_again_removes_stale_drop_ins_and_keeps_other_files()
    {
        (await _work.DeployAsync(Workspace.Example("team"), "render", "systemd", "-o", "out")).Succeeded();
        File.WriteAllText(_work["out/notes.txt"], "");
        File.WriteAllText(_work["out/pipeline-ingest@8080.service.d/60-own.conf"], "");
        (await _work.DeployAsync(Workspace.Example("one-machine"), "render", "systemd", "-o", "out")).Succeeded();
        Assert.Equal(
            [
                "notes.txt",
                "pipeline-ingest@8080.service.d",
                "pipeline-ingest@8080.service.d/50-pipeline-yaml.conf",
                "pipeline-ingest@8080.service.d/60-own.conf",
                "pipeline-processors@8081.service.d",
                "pipeline-processors@8081.service.d/50-pipeline-yaml.conf",
            ],
            Directory
                .GetFileSystemEntries(_work["out"], "*", SearchOption.AllDirectories)
                .Select(p => Path.GetRelativePath(_work["out"], p))
                .Order(StringComparer.Ordinal)
        );
    }

    [Theory]
    [InlineData("compose", new[] { 2, 4, 8, 9 })]
    [InlineData("helm", new[] { 2, 3, 9 })]
    [InlineData("systemd", new[] { 2, 3, 6 })]
    public async Task A_target_rejects_what_it_cannot_express(string target, int[] lines)
    {
        const string Yaml = """
            services:
              all: { replicas: 2 }
              processors: { port: 81 }
              grafana: { roles: [engine] }
            settings:
              Logging:LogLevel:Microsoft.AspNetCore: Error
            servers:
              postgres: { connections: 500, pool: 10 }
              kafka: { address: "127.0.0.1:9092" }
            """;
        Assert.Equal(lines, (await _work.DeployAsync(Yaml, "render", target)).RejectedLines());
    }

    [Fact]
    public async Task The_file_in_the_guide_is_valid()
    {
        var guide = File.ReadAllText(Path.Combine(Repository.Root, "docs/install/deployment-file.md"));
        var result = await _work.DeployAsync(guide.Split("```yaml\n")[1].Split("```")[0], "check");
        Assert.Contains(result.Succeeded(), guide);
    }

    public void Dispose() => _work.Dispose();
}
