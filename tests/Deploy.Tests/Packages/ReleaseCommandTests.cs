using Pipeline.Support;

namespace Pipeline.Deploy.Tests.Packages;

/// <summary><c>./dev release</c> in a small copy of the checkout. It builds only the chart, which takes a second.</summary>
[Release]
public sealed class ReleaseCommandTests : IAsyncLifetime
{
    readonly string _checkout = Directory.CreateTempSubdirectory("pipeline release ").FullName;

    public async ValueTask InitializeAsync()
    {
        var (exitCode, output) = await Bash.RunAsync(
            $"(cp -r --parents dev tools/dev.d deploy/helm ops/prometheus ops/grafana/dashboards .gitignore Directory.*.props Pipeline.sln '{_checkout}' "
                + $"&& cd '{_checkout}' && git init -q && git add -A)",
            TimeSpan.FromMinutes(1)
        );
        Assert.True(exitCode == 0, output);
        SetVersion("1.0.0");
    }

    [Fact]
    public async Task A_release_has_uncommitted_changes_but_no_untracked_or_deleted_files()
    {
        await RunAsync("echo old >deploy/helm/pipeline/old.txt && git add -A");
        await ReleaseChartAsync();
        await RunAsync(
            "cd deploy/helm/pipeline && rm old.txt && echo secret >mine.yaml && echo '# edited' >>values.yaml"
        );

        Assert.Contains("deploy/helm/pipeline/mine.yaml", await ReleaseChartAsync(), StringComparison.Ordinal);
        var files = (await RunAsync("tar -tzf artifacts/pipeline-1.0.0.tgz")).Split('\n');
        Assert.Contains("pipeline/files/rules/alerts.yml", files);
        Assert.DoesNotContain("pipeline/old.txt", files);
        Assert.DoesNotContain("pipeline/mine.yaml", files);
        Assert.EndsWith(
            "# edited\n",
            await RunAsync("tar -xzOf artifacts/pipeline-1.0.0.tgz pipeline/values.yaml"),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Files_of_another_version_are_deleted_only_from_the_default_folder()
    {
        await ReleaseChartAsync();
        await RunAsync("echo mine >artifacts/notes.txt && cp -r artifacts kept");
        SetVersion("1.1.0");

        await ReleaseChartAsync();
        Assert.Equal("SHA256SUMS\nnotes.txt\npipeline-1.1.0.tgz\n", await RunAsync("LC_ALL=C ls artifacts"));
        Assert.Equal("pipeline-1.1.0.tgz: OK\n", await RunAsync("cd artifacts && LC_ALL=C sha256sum -c SHA256SUMS"));
        Assert.Contains(
            "pipeline-1.0.0.tgz",
            await RunAsync("./dev release --only chart --out kept", 1),
            StringComparison.Ordinal
        );
        Assert.Equal("SHA256SUMS\nnotes.txt\npipeline-1.0.0.tgz\n", await RunAsync("LC_ALL=C ls kept"));
    }

    [Fact]
    public async Task A_failed_build_leaves_the_previous_files()
    {
        await ReleaseChartAsync();
        SetVersion("1.1.0");
        await RunAsync("echo '[' >deploy/helm/pipeline/Chart.yaml");
        Assert.Contains(
            "could not build chart",
            await RunAsync("./dev release --only chart", 1),
            StringComparison.Ordinal
        );
        Assert.Equal("pipeline-1.0.0.tgz: OK\n", await RunAsync("cd artifacts && LC_ALL=C sha256sum -c SHA256SUMS"));
    }

    [Theory]
    [InlineData("./dev release --only chart,image", "'image'. Choose from: archive,")]
    [InlineData("./dev release --out", "--out needs a folder")]
    [InlineData("./dev release --out dev", "is not a writable folder")]
    [InlineData("PIPELINE_IMAGE=pipeline:1 ./dev release --only images", "without a tag")]
    [InlineData("DOCKER_HOST=unix://$PWD/none.sock ./dev release --only images", "install Docker")]
    public async Task Mistakes_are_reported_before_anything_is_built(string command, string message)
    {
        var output = await RunAsync(command, 1);
        Assert.Contains(message, output, StringComparison.Ordinal);
        Assert.DoesNotContain("building", output, StringComparison.Ordinal);
    }

    void SetVersion(string version) =>
        File.WriteAllText($"{_checkout}/Directory.Build.props", $"<VersionPrefix>{version}</VersionPrefix>\n");

    Task<string> ReleaseChartAsync() =>
        RunAsync($"PATH='{Path.GetDirectoryName(DeployTools.Helm)}':$PATH ./dev release --only chart");

    async Task<string> RunAsync(string command, int expectedExitCode = 0)
    {
        var (exitCode, output) = await Bash.RunAsync($"(cd '{_checkout}' && {command})", TimeSpan.FromMinutes(5));
        Assert.True(exitCode == expectedExitCode, $"{command} exited with {exitCode}:\n{output}");
        return output;
    }

    public ValueTask DisposeAsync()
    {
        Directory.Delete(_checkout, recursive: true);
        return ValueTask.CompletedTask;
    }
}
