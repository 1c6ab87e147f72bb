using Pipeline.Pipeline.Tests.Commands;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Monitoring;

[Release]
public sealed class SharedGroupTests
{
    [Fact]
    public async Task Doctor_reports_a_staging_copy_with_the_same_group_prefix_until_it_stops()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(2);
        await using var copy = await Store.MigratedAsync();
        var processors = await pipeline.StartProcessorsAsync();
        var staging = await pipeline.StartProcessorsAsync(("Pipeline__Postgres__ConnectionString", copy.Database.Uri));
        var ingest = await pipeline.StartIngestAsync();
        await Until.DoneAsync("the copy has a partition", copy.Database.NextOffsetsAsync, owned => owned.Count > 0);
        async Task<bool> IsReportedAsync()
        {
            var (_, output) = await CommandLineTests.RunAsync(
                ingest.Url,
                "doctor",
                "--processors-url",
                $"{processors.Url}"
            );
            return output.Contains("Pipeline:Kafka:GroupPrefix", StringComparison.Ordinal);
        }

        await Until.DoneAsync("the group is reported", IsReportedAsync, isReported => isReported);
        Assert.Equal(0, await staging.StopAsync(TimeSpan.FromMinutes(1)));
        await Until.DoneAsync("the finding is gone", IsReportedAsync, isReported => !isReported);
    }
}
