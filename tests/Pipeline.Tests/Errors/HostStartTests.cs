using System.Net;
using System.Net.Sockets;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Errors;

/// <summary>What the real processes print when they start.</summary>
[Slow]
[ChildProcess]
public sealed class HostStartTests
{
    static readonly Dictionary<string, string> Settings = new()
    {
        ["Pipeline__Kafka__BootstrapServers"] = "127.0.0.1:1",
        ["Pipeline__Postgres__ConnectionString"] = "postgres://u@127.0.0.1:1/db",
        ["Pipeline__Analysis__Python"] = "off",
        ["Pipeline__Analysis__GrpcAddress"] = "127.0.0.1:0",
    };

    [Theory]
    [Release]
    [InlineData("Ingest", "--urls", "http://")]
    [InlineData("Processors", "--urls", "http://")]
    [InlineData("Cli", "--processors-urls", "http://", "all")]
    [InlineData("Cli", "--Pipeline:Analysis:GrpcAddress", "", "process", "--roles=engine")]
    public async Task A_port_in_use_gives_one_line_and_exit_code_1(
        string program,
        string option,
        string scheme,
        params string[] words
    )
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        await using var process = new HostProcess(
            program,
            Settings,
            [.. words, $"{option}={scheme}{other.LocalEndpoint}"]
        );
        Assert.Equal(1, await process.WaitForCompletionAsync());
        var lines = process.Output.Split('\n');
        var error = Assert.Single(lines, l => l.Contains($"{other.LocalEndpoint}", StringComparison.Ordinal));
        Assert.Contains(option.TrimStart('-'), error, StringComparison.Ordinal);
        Assert.DoesNotContain("   at ", process.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(">&-")]
    [InlineData(">/dev/full")]
    public async Task Unusable_standard_output_gives_one_line_and_exit_code_1(string redirection)
    {
        var (exitCode, output) = await Bash.RunAsync(
            $"(dotnet '{HostBuild.Program("Cli")}' ingest --help {redirection})",
            TimeSpan.FromMinutes(2)
        );
        Assert.Equal(1, exitCode);
        Assert.Contains("standard input or output", Assert.Single(output.Trim().Split('\n')), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_first_start_does_not_warn_about_missing_tables()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1, isEmpty: true);
        await using var all = pipeline.LaunchAll(("Pipeline__Analysis__Python", "off"));
        await all.WaitForLogAsync("events-postgres: consuming", TimeSpan.FromMinutes(2));
        Assert.DoesNotContain("does not exist", all.Output, StringComparison.Ordinal);
    }
}
