using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Dashboards;

/// <summary>Preview images of the dashboards, for readers who don't have Grafana.</summary>
[Collection(nameof(LoadedQuarter))]
[Release]
public sealed class PreviewTests(LoadedQuarter quarter)
{
    static readonly TimeSpan Deadline = TimeSpan.FromMinutes(4);

    [Fact]
    public async Task The_preview_renders_dashboards_with_data_from_PostgreSQL()
    {
        var preview = Path.Combine(DashboardFiles.Folder, "preview");
        await NodeJs.RequirePackagesAsync("ops/grafana");
        await NodeJs.RequirePackagesAsync("ops/grafana/preview");
        var folder = Directory.CreateTempSubdirectory("preview");
        try
        {
            var (exitCode, output) = await Bash.RunAsync(
                $"""
                (cd {preview} && export POSTGRES='{quarter.Pipeline.Database.Uri}'
                npm run -s ask -- --data {folder}/answers.json --from 2026-07-01 --to 2026-09-30 --choose project={LoadedQuarter.Project} project people &&
                npm run -s draw -- --data {folder}/answers.json --out {folder})
                """,
                Deadline
            );
            if (output.Contains("Chromium is not on PATH", StringComparison.Ordinal))
                Assert.Skip(output);
            Assert.True(exitCode == 0, output);
            // Without data, the images are about half this size.
            foreach (var (name, bytes) in new[] { ("project", 100_000), ("people", 60_000) })
                Assert.InRange(new FileInfo(Path.Combine(folder.FullName, $"pipeline-{name}.png")).Length, bytes, 1e6);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }
}
