using System.Runtime.InteropServices;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Commands;

/// <summary>The <c>pipeline</c> command as it is published for users.</summary>
[Release]
public sealed class PackedToolTests
{
    [Fact]
    public async Task The_self_contained_build_runs_without_dotnet()
    {
        await using var database = await TestDatabase.CreateAsync($"folder_{Guid.NewGuid():N}");
        var folder = Directory.CreateTempSubdirectory("pipeline-folder-").FullName;
        // Every step of publishing runs except the compiler, whose output is copied from the build of the solution.
        var (exitCode, output) = await Bash.RunAsync(
            $"""
            for project in src/*/*.csproj; do
              name=$(basename $project .csproj)
              mkdir -p {folder}/build/obj/$name/release
              (cd src/$name/obj/Release/net11.0 && shopt -s nullglob &&
                cp -r *.dll *.pdb *.xml refint {folder}/build/obj/$name/release) 2>&1 || exit
            done
            dotnet publish src/Cli -r {RuntimeInformation.RuntimeIdentifier} --self-contained -p:PublishSingleFile=true -o {folder} \
              --artifacts-path {folder}/build -p:ArtifactsPivots=release -p:SkipCompilerExecution=true --disable-build-servers -m:1 &&
            env -i PATH=/nowhere Pipeline__Kafka__BootstrapServers=127.0.0.1:1 'Pipeline__Postgres__ConnectionString={database.Uri}' {folder}/pipeline migrate
            """,
            TimeSpan.FromMinutes(15)
        );
        Assert.True(exitCode == 0, output);
        Assert.Contains("schema: applied control/0001", output, StringComparison.Ordinal);
        Assert.True(await database.HasSchemaAsync());
        Directory.Delete(folder, recursive: true);
    }
}
