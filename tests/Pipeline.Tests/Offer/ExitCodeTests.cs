using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Offer;

/// <summary>The released exit codes of <c>./dev</c> and the hosts. Those of <c>pipeline</c> are in <c>commands.txt</c>.</summary>
public sealed class ExitCodeTests
{
    [Theory]
    [InlineData("help", 0)]
    [InlineData("no-such-command", 1)]
    [InlineData("test --no-such-option", 1)]
    public async Task Dev_keeps_its_exit_codes(string arguments, int expected)
    {
        var (exitCode, output) = await Bash.RunAsync($"./dev {arguments}", TimeSpan.FromSeconds(60));
        Assert.True(exitCode == expected, $"exit code {exitCode}: {output}");
    }

    [Theory]
    [InlineData("Ingest", "--help", 0)]
    [InlineData("Ingest", "--version", 0)]
    [InlineData("Ingest", "--validate", 1)]
    [InlineData("Ingest", "--no-such-option", 2)]
    [InlineData("Processors", "--help", 0)]
    [InlineData("Processors", "--version", 0)]
    [InlineData("Processors", "--validate", 1)]
    [InlineData("Processors", "--no-such-option", 2)]
    public async Task A_host_without_settings_keeps_its_exit_codes(string host, string flag, int expected)
    {
        await using var process = new HostProcess(host, [], [flag]);
        var exitCode = await process.EndedAsync();
        Assert.True(exitCode == expected, $"exit code {exitCode}: {process.Output}");
    }
}
