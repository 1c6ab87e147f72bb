using System.Reflection.PortableExecutable;
using System.Text.Json.Nodes;

namespace Pipeline.Deploy.Tests.Packages;

[Slow]
[Collection(Builds.Collection)]
public sealed class ReleaseContentTests : IDisposable
{
    readonly ReleaseFolder _folder = new();

    [Fact(Explicit = true)]
    public async Task Every_file_has_a_checksum_that_matches()
    {
        var version = Builds.CurrentVersion;
        string[] files =
        [
            $"Pipeline.Cli.{version}.nupkg",
            $"Pipeline.Contracts.{version}.nupkg",
            Path.GetFileName(Builds.CurrentArchive),
            $"pipeline-{version}.cdx.json",
            $"pipeline-{version}.tgz",
            $"pipeline-tracker-{version}.tgz",
            $"pipeline_client-{version}-py3-none-any.whl",
        ];
        var output = await _folder.FollowManualAsync("Verify the files");
        Assert.Equal(files.Select(f => $"{f}: OK").Order(), output.TrimEnd().Split('\n').Order());
        Assert.Equal(
            files.Append("SHA256SUMS").Order(),
            Directory.GetFiles(Builds.Current).Select(Path.GetFileName).Order()
        );
    }

    [Fact(Explicit = true)]
    public async Task The_SBOM_lists_exactly_the_NuGet_packages_in_the_archive()
    {
        var app = await UnpackAsync() + "/app";
        string[] programs = ["pipeline", "Pipeline.PythonWorker"];
        var shipped = programs
            .SelectMany(program => Read($"{app}/{program}.deps.json")["libraries"]!.AsObject())
            .Where(library => (string?)library.Value!["type"] == "package")
            .Select(library => $"pkg:nuget/{library.Key.Replace('/', '@')}")
            .ToHashSet();
        var sbom = Read($"{Builds.Current}/pipeline-{Builds.CurrentVersion}.cdx.json");
        var listed = sbom["components"]!.AsArray().Select(c => (string)c!["purl"]!).ToHashSet();

        Assert.Equal("CycloneDX", (string?)sbom["bomFormat"]);
        Assert.Equal(Builds.CurrentVersion, (string?)sbom["metadata"]!["component"]!["version"]);
        Assert.All(["Npgsql", "librdkafka.redist", "pythonnet"], name =>
            Assert.Single(listed, purl => purl.StartsWith($"pkg:nuget/{name}@", StringComparison.Ordinal))
        );
        Assert.Equal(shipped.Order(), listed.Order());
    }

    [Fact(Explicit = true)]
    public async Task The_archive_has_the_runtime_the_license_the_units_and_precompiled_assemblies()
    {
        var folder = await UnpackAsync();
        Assert.Equal(
            ["app", "LICENSE", "systemd"],
            Directory.GetFileSystemEntries(folder).Select(Path.GetFileName).Order(StringComparer.OrdinalIgnoreCase)
        );
        Assert.True(File.Exists($"{folder}/systemd/pipeline.service"));
        Assert.True(File.Exists($"{folder}/app/libcoreclr.so"));
        Assert.Empty(Directory.GetDirectories(folder, "__pycache__", SearchOption.AllDirectories));
        AssertReadyToRun($"{folder}/app");
    }

    [Theory(Explicit = true)]
    [InlineData("")]
    [InlineData("-slim")]
    public async Task The_image_has_precompiled_assemblies(string suffix)
    {
        await _folder.RunAsync(
            $"docker run --rm --entrypoint tar {Builds.Image}:$VERSION{suffix} -cC /app Ingest | tar -x"
        );
        AssertReadyToRun($"{_folder.Path}/Ingest");
    }

    [Fact(Explicit = true)]
    public async Task The_packaged_chart_renders_with_the_image_of_its_version()
    {
        var manifests = await _folder.RunAsync(
            $"'{DeployTools.Helm}' template pipeline artifacts/pipeline-$VERSION.tgz "
                + "--set kafka.bootstrapServers=127.0.0.1:9092,postgres.existingSecret=pipeline,image.repository=packaged"
        );
        Assert.Contains("kind: Deployment", manifests, StringComparison.Ordinal);
        Assert.Contains($"packaged:{Builds.CurrentVersion}", manifests, StringComparison.Ordinal);
    }

    async Task<string> UnpackAsync()
    {
        await _folder.RunAsync($"tar -xzf '{Builds.CurrentArchive}'");
        return $"{_folder.Path}/pipeline-{Builds.CurrentVersion}";
    }

    static JsonNode Read(string file) => JsonNode.Parse(File.ReadAllText(file))!;

    static void AssertReadyToRun(string folder) =>
        Assert.All(
            ["pipeline", "Pipeline.Ingest", "Pipeline.Processors", "Pipeline.Sinks", "Npgsql", "Confluent.Kafka"],
            name =>
            {
                using var file = new PEReader(File.OpenRead($"{folder}/{name}.dll"));
                var header = file.PEHeaders.CorHeader!.ManagedNativeHeaderDirectory;
                Assert.NotEqual(0, header.Size);
                Assert.Equal("RTR", file.GetSectionData(header.RelativeVirtualAddress).GetReader().ReadUTF8(3));
            }
        );

    public void Dispose() => _folder.Dispose();
}
