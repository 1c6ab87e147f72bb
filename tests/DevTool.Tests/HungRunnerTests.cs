using Pipeline.Support;

namespace Pipeline.DevTool.Tests;

/// <summary>A test that hangs must not hold up <c>./dev test</c> forever.</summary>
public sealed class HungRunnerTests
{
    [Fact]
    public async Task A_runner_without_progress_is_killed_and_its_unfinished_tests_are_named()
    {
        var (exitCode, output) = await Bash.RunAsync(
            """
            . tools/dev.d/lib.sh; . tools/dev.d/test-run.sh
            log=$(mktemp); trap 'rm "$log"' EXIT
            printf '%s\n' 'Ends [STARTING]' 'Hangs [STARTING]' 'Ends [FINISHED] Time: 1s' >"$log"
            sleep 600 & runner=$!
            PIPELINE_TEST_HUNG_SECONDS=1 test_stop_if_hung $runner "$log"
            wait $runner
            """,
            TimeSpan.FromMinutes(1)
        );

        Assert.Equal(128 + 9, exitCode);
        Assert.Contains("Hangs", output, StringComparison.Ordinal);
        Assert.DoesNotContain("Ends", output, StringComparison.Ordinal);
    }
}
