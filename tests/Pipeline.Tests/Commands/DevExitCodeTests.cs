using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Commands;

public sealed class DevExitCodeTests
{
    [Theory]
    [InlineData("help", 0)]
    [InlineData("no-such-command", 1)]
    [InlineData("test --no-such-option", 1)]
    [Smoke]
    public async Task Dev_exits_with_1_for_an_unknown_command_or_option(string arguments, int expected)
    {
        var (exitCode, output) = await Bash.RunAsync($"./dev {arguments}", TimeSpan.FromSeconds(60));
        Assert.True(exitCode == expected, $"exit code {exitCode}: {output}");
    }
}
