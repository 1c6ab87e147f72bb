using Pipeline.Support;

namespace Pipeline.DevTool.Tests;

/// <summary>What <c>./dev</c> reports about missing Python packages.</summary>
public sealed class PythonNotesTests
{
    [Theory]
    [InlineData("algorithms", "black", false, "^$")]
    [InlineData("algorithms", "scipy", true, "^$")]
    [InlineData("algorithms", "scipy black", false, "Python algorithms are not available.* -y python3-scipy$")]
    [InlineData("", "black", true, "^note: some Python tests and linters are skipped.* -y black$")]
    public async Task A_missing_package_is_reported_only_if_it_disables_something_that_is_needed(
        string purpose,
        string missing,
        bool hasUsableInterpreter,
        string expected
    )
    {
        var (exitCode, output) = await Bash.RunAsync(
            $$"""
            set -eu; REPO=$PWD; . tools/dev.d/lib.sh; . tools/dev.d/python.sh
            python_runs_algorithms() { {{(hasUsableInterpreter ? "true" : "false")}}; }
            python_missing() { for m; do [[ " {{missing}} " != *" $m "* ]] || echo "${PYTHON_MODULES[$m]}"; done; }
            python_ensure {{purpose}}
            """,
            TimeSpan.FromMinutes(1)
        );

        Assert.True(exitCode == 0, output);
        Assert.Matches(expected, output.Trim());
    }
}
