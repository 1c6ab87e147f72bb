namespace Pipeline.Tracker.Tests;

/// <summary>The tracker's specs, which run in Node.js, and the checks of its sources.</summary>
public sealed class SpecTests
{
    [Fact]
    public Task The_specs_pass() => Npm.AssertPassesAsync("test");

    [Fact]
    [Lint]
    public Task Biome_reports_no_problems_in_the_tracker() => Npm.AssertPassesAsync("run lint");

    [Fact]
    [Lint]
    public Task Biome_reports_no_problems_in_the_scenarios() =>
        Npm.AssertPassesAsync(
            "exec -- biome check --error-on-warnings ../../tests/Tracker.Tests/Browser ../../tests/Tracker.Tests/Scenarios"
        );

    [Fact]
    [Lint]
    public Task The_type_check_passes() => Npm.AssertPassesAsync("run types");

    [Fact]
    [Lint]
    public Task The_published_files_are_up_to_date_and_within_their_size_limit() => Npm.AssertPassesAsync("run check");
}
