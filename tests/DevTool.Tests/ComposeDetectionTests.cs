using Pipeline.Support;

namespace Pipeline.DevTool.Tests;

/// <summary>How <c>./dev</c> decides to use Docker Compose. The command docker is a fake that always succeeds.</summary>
public sealed class ComposeDetectionTests
{
    [Theory]
    [InlineData("--status stringArray   Filter services by status", 0)]
    [InlineData("usage: podman-compose ps [-h] [-q] [-f FORMAT]", 1)]
    public async Task Compose_is_used_only_if_it_has_the_options_of_Docker_Compose(string help, int expected)
    {
        var (exitCode, output) = await Bash.RunAsync(
            $$"""
            unset PIPELINE_SERVERS; . tools/dev.d/compose.sh
            docker() { echo '{{help}}'; }
            timeout() { "${@:2}"; }
            compose_works
            """,
            TimeSpan.FromMinutes(1)
        );
        Assert.Equal((expected, ""), (exitCode, output));
    }
}
