namespace Pipeline.Tracker.Tests;

/// <summary>The tracker's specs, which run in Node.js, and the checks of its sources.</summary>
public sealed class SpecTests
{
    [Fact]
    public Task The_specs_pass() => Npm.PassesAsync("test");

    [Fact]
    [Lint]
    public Task Biome_has_nothing_to_say() => Npm.PassesAsync("run lint");

    [Fact]
    [Lint]
    public Task Biome_has_nothing_to_say_of_the_scenarios() =>
        Npm.PassesAsync(
            "exec -- biome check --error-on-warnings ../../tests/Tracker.Tests/Browser ../../tests/Tracker.Tests/Scenarios"
        );

    [Fact]
    [Lint]
    public Task The_types_fit() => Npm.PassesAsync("run types");

    [Fact]
    [Lint]
    public Task What_is_published_is_fresh_and_small() => Npm.PassesAsync("run check");
}
