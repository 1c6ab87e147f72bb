using Pipeline.Support;

namespace Pipeline.DevTool.Tests;

/// <summary>
/// <c>./dev pipeline</c> in an empty checkout. A real build would overwrite the files that other tests run, so the build
/// and <c>dotnet</c> only report their calls.
/// </summary>
public sealed class PipelineCommandTests : IDisposable
{
    readonly string _folder = Directory.CreateTempSubdirectory("pipeline-command-").FullName;

    [Fact]
    public async Task The_command_builds_only_after_a_source_change_and_prefers_the_URL_in_the_environment()
    {
        var (exitCode, output) = await Bash.RunAsync(
            $$"""
            set -euo pipefail; exec 2>&1; unset INGEST_URL PROCESSORS_URL
            for piece in lib build simulate pipeline; do . "tools/dev.d/$piece.sh"; done
            REPO={{_folder}}; cd "$REPO"; mkdir -p bin .dev python src/Cli/obj "$(built src/Cli)"; touch Directory.Build.props
            echo 'export INGEST_URL=up' >.dev/env
            printf '#!/bin/sh\necho "$INGEST_URL $2 $3"\n' >bin/dotnet; chmod +x bin/dotnet; PATH=$REPO/bin:$PATH
            build() { echo build; touch "$(built src/Cli)/pipeline.dll"; }

            (pipeline_command dlq 'two words')
            touch -d tomorrow src/Cli/obj/Generated.cs
            (export INGEST_URL=mine; pipeline_command dlq list)
            touch -d tomorrow src/Cli/Program.cs
            (pipeline_command replay list)
            """,
            TimeSpan.FromMinutes(1)
        );

        Assert.True(exitCode == 0, output);
        Assert.Equal("build\nup dlq two words\nmine dlq list\nbuild\nup replay list\n", output);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
