using System.Text.RegularExpressions;
using Pipeline.Support;

namespace Pipeline.Console.Tests;

[Lint]
public sealed class SourceTests
{
    [Fact]
    public Task The_sources_and_specs_pass_the_linter() => Npm.RunAsync("lint");

    [Fact]
    public Task The_sources_pass_the_type_checker() => Npm.RunAsync("types");

    /// <summary>A browser's number field can read 38,50 as 3850.</summary>
    [Fact]
    public void Every_number_field_is_a_NumberInput() =>
        Assert.DoesNotContain(
            Directory.GetFiles(Path.Combine(Repository.Root, "src/Console/src"), "*.tsx", SearchOption.AllDirectories),
            file => Regex.IsMatch(File.ReadAllText(file), """\btype(=|: )(\{[^}]*)?["'`]number["'`]""")
        );

    [Fact]
    public Task Every_language_has_every_message() => Npm.RunAsync("messages");

    [Fact]
    public Task The_built_files_match_the_sources_and_the_size_budget() => Npm.RunAsync("check");

    [Fact]
    public async Task Console_types_match_the_OpenAPI_document()
    {
        await Npm.RequireAsync();
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var ingest = await pipeline.LaunchIngestAsync(("Pipeline__Auth__Mode", "Keys"));
        var rewrites = Environment.GetEnvironmentVariable("PIPELINE_WRITE_PAGES") == "1";

        await Npm.RunAsync(
            rewrites ? "schema" : "schema -- --check",
            $"INGEST_URL={ingest.Url.GetLeftPart(UriPartial.Authority)}"
        );
    }
}
