using Pipeline.Pipeline.Tests.Commands;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Offer;

/// <summary>
/// The released exit codes of <c>./dev</c>. Those of <c>pipeline</c> are in <c>commands.txt</c>, and those of the hosts
/// are in <see cref="HostCommandTests"/> and each host's <c>ConfigurationTests</c>.
/// </summary>
public sealed class ExitCodeTests
{
    [Theory]
    [InlineData("help", 0)]
    [InlineData("no-such-command", 1)]
    [InlineData("test --no-such-option", 1)]
    [Smoke]
    public async Task Dev_keeps_its_exit_codes(string arguments, int expected)
    {
        var (exitCode, output) = await Bash.RunAsync($"./dev {arguments}", TimeSpan.FromSeconds(60));
        Assert.True(exitCode == expected, $"exit code {exitCode}: {output}");
    }
}
