using Pipeline.Support;

namespace Pipeline.DevTool.Tests;

/// <summary>How <c>./dev test</c> chooses Node.js. PATH holds only fake programs and a few basic tools.</summary>
public sealed class NodeSetupTests : IDisposable
{
    readonly string _folder = Directory.CreateTempSubdirectory("pipeline-node-").FullName;

    [Theory]
    [InlineData("fake bin/node v26.0.0; fake bin/npm", "v26.0.0")]
    [InlineData("fake bin/node v28.1.0; fake bin/npm; with_conda", "v28.1.0")]
    [InlineData("fake bin/node v24.1.0; fake bin/npm; with_conda", "v26.2.0")]
    [InlineData("with_conda", "v26.2.0")]
    public async Task A_recent_system_Node_is_preferred_and_conda_is_the_fallback(string machine, string version)
    {
        var lines = await EnsureAsync(machine, "node --version");
        Assert.Contains("packages src/Tracker", lines);
        Assert.Contains("packages gRPC", lines);
        Assert.Contains("browser", lines);
        Assert.Equal(version, lines[^1]);
    }

    [Theory]
    [InlineData(":")]
    [InlineData("fake bin/node v24.1.0; fake bin/npm")]
    [InlineData("fake bin/node v26.0.0")]
    public async Task Without_a_usable_Node_nothing_is_installed_and_one_line_names_the_required_version(
        string machine
    ) => Assert.Contains("Node.js 26", Assert.Single(await EnsureAsync(machine, ":")), StringComparison.Ordinal);

    async Task<string[]> EnsureAsync(string machine, string then)
    {
        var (exitCode, output) = await Bash.RunAsync(
            $$"""
            set -euo pipefail; exec 2>&1; unset PIPELINE_CHROMIUM PIPELINE_NO_SKIPS
            for piece in lib conda node; do . "tools/dev.d/$piece.sh"; done
            STATE={{_folder}}; cd "$STATE"; mkdir bin log
            for tool in chmod dirname ln mkdir rm; do ln -s "$(command -v $tool)" bin/; done
            PATH=$STATE/bin
            fake() { printf '#!/bin/sh\necho %s\n' "${2:-}" >"$1"; chmod +x "$1"; }
            with_conda() {
              micromamba() { mkdir -p "$5/bin"; fake "$5/bin/node" v26.2.0; fake "$5/bin/npm"; }
            }
            cache_folder() { echo "$STATE/cache"; }
            is_root() { true; }
            need_package() { echo browser; }
            node_modules_ensure() { echo "packages $1"; }
            grpc_client_ensure() { echo "packages gRPC"; }
            {{machine}}
            node_ensure
            browser_ensure
            {{then}}
            """,
            TimeSpan.FromMinutes(1)
        );
        Assert.True(exitCode == 0, output);
        return output.TrimEnd().Split('\n');
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);
}
