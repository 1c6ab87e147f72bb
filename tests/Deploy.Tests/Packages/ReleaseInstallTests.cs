using System.Net;

namespace Pipeline.Deploy.Tests.Packages;

/// <summary>The tool, the archive and the images, installed as docs/install/packages.md describes.</summary>
[Slow]
[Collection(Builds.Collection)]
public sealed class ReleaseInstallTests : IDisposable
{
    const string Clustering = """
        {"algorithm": "kmeans", "parameters": {"k": 2}, "input": {"values": [1, 2, 101, 102]}}
        """;

    readonly ReleaseFolder _folder = new();

    [Fact(Explicit = true)]
    public async Task The_tool_stores_an_event()
    {
        await _folder.FollowManualAsync("Install the .NET tool");
        await using var hosts = await InstalledHosts.CreateAsync(_folder);
        await hosts.StartAllAsync(".dotnet/tools/pipeline");
        await hosts.AssertStoresAnEventAsync();
    }

    [Fact(Explicit = true)]
    public async Task The_archive_stores_an_event_and_runs_Python_without_dotnet()
    {
        var printed = await _folder.FollowManualAsync("Install the archive");
        Assert.Contains(Builds.CurrentVersion, printed, StringComparison.Ordinal);
        await using var hosts = await InstalledHosts.CreateAsync(_folder);
        await hosts.StartAllAsync(
            $"env PATH=/nowhere DOTNET_ROOT=/nowhere pipeline-{Builds.CurrentVersion}/app/pipeline"
        );
        await hosts.AssertStoresAnEventAsync();
        await AssertRunsPythonAsync(hosts);
    }

    [Fact(Explicit = true)]
    public async Task The_full_image_stores_an_event_runs_Python_and_takes_a_backup()
    {
        await using var hosts = await InstalledHosts.CreateAsync(_folder);
        await hosts.StartContainersAsync($"{Builds.Image}:{Builds.CurrentVersion}");
        await hosts.AssertStoresAnEventAsync();
        await AssertRunsPythonAsync(hosts);
        await AssertIsCompleteAndReadOnlyAsync(hosts);
    }

    [Fact(Explicit = true)]
    public async Task The_slim_image_stores_an_event_runs_native_algorithms_and_says_that_Python_is_off()
    {
        await using var hosts = await InstalledHosts.CreateAsync(_folder);
        await hosts.StartContainersAsync($"{Builds.Image}:{Builds.CurrentVersion}-slim");
        await hosts.AssertStoresAnEventAsync();
        await hosts.RunInContainerAsync("sh -c '! command -v python3'");
        foreach (var host in new[] { hosts.Processors, hosts.Ingest })
            await Until.DoneAsync(
                $"{host} is healthy",
                () => InstalledHosts.GetAsync($"{host}/health"),
                health => (string?)health["status"] == "healthy"
            );

        var (_, native) = await hosts.PostAsync(
            "analyze",
            """{"algorithm": "summary", "input": {"values": [1, 2, 6]}}"""
        );
        Assert.Equal(3, (double?)native["result"]?["mean"]);
        var (status, error) = await hosts.PostAsync("analyze", Clustering);
        Assert.Equal(HttpStatusCode.NotFound, status);
        Assert.Contains("Python is off", error.ToString(), StringComparison.Ordinal);
        await AssertIsCompleteAndReadOnlyAsync(hosts);
    }

    static async Task AssertRunsPythonAsync(InstalledHosts hosts)
    {
        var (status, body) = await Until.DoneAsync(
            "Python has started",
            () => hosts.PostAsync("analyze", Clustering),
            response => response.Status is not (HttpStatusCode.ServiceUnavailable or HttpStatusCode.GatewayTimeout)
        );
        Assert.True(status == HttpStatusCode.OK, body.ToString());
        var labels = body["result"]!["labels"]!.AsArray().Select(l => (int)l!).ToList();
        Assert.Equal([labels[0], labels[0], 1 - labels[0], 1 - labels[0]], labels);
    }

    static async Task AssertIsCompleteAndReadOnlyAsync(InstalledHosts hosts)
    {
        Assert.Equal("1654\n", await hosts.RunInContainerAsync("id -u"));
        await hosts.RunInContainerAsync("sh -ec '! touch ~/file; command -v curl; command -v getent'");
        await hosts.RunInContainerAsync("pipeline backup /tmp/pipeline.dump");
        Assert.Contains(
            "control",
            await hosts.RunInContainerAsync("pg_restore -l /tmp/pipeline.dump"),
            StringComparison.Ordinal
        );
        Assert.DoesNotContain("Read-only file system", hosts.Log, StringComparison.Ordinal);
    }

    public void Dispose() => _folder.Dispose();
}
