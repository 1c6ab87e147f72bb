using System.Globalization;
using System.Text.RegularExpressions;
using Pipeline.Support;

namespace Pipeline.Deploy.Tests.Systemd;

/// <summary>What systemd says about the unit files without running them.</summary>
[Slow]
public sealed partial class UnitFileTests
{
    static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    public static TheoryData<string> Services =>
        [
            .. Directory
                .GetFiles(Path.Combine(Repository.Root, "deploy/systemd"), "*.service")
                .Select(file => Path.GetFileName(file)),
        ];

    [Theory]
    [MemberData(nameof(Services))]
    public async Task The_exposure_is_at_most_3(string unit)
    {
        var (exitCode, output) = await Bash.RunAsync(
            $"'{DeployTools.SystemdAnalyze}' security --offline=true deploy/systemd/{unit}",
            Timeout
        );

        Assert.True(exitCode == 0, output);
        Assert.InRange(Exposure(output), 0, 3);
    }

    [Fact]
    public async Task Systemd_understands_every_line()
    {
        // systemd-analyze also checks that the programs exist, so the copies name one that does.
        var (exitCode, output) = await Bash.RunAsync(
            $$"""
            folder=$(mktemp -d) && trap 'rm -r "$folder"' EXIT
            cp deploy/systemd/*.{service,timer} "$folder"
            sed -i -E 's#/opt/pipeline/current/[^ ]+#/bin/true#' "$folder"/*
            '{{DeployTools.SystemdAnalyze}}' verify --recursive-errors=no "$folder"/*
            """,
            Timeout
        );

        Assert.True(exitCode == 0, output);
        Assert.DoesNotContain("pipeline", output);
    }

    internal static double Exposure(string report) =>
        double.Parse(ExposureLine().Match(report).Groups[1].Value, CultureInfo.InvariantCulture);

    [GeneratedRegex(@"Overall exposure level for \S+: (\d+\.\d)")]
    private static partial Regex ExposureLine();
}
