using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Commands;

/// <summary><c>pipeline topics</c> and <c>pipeline lag</c> with topics that only the processors' settings name.</summary>
[Slow]
public sealed class TopicCommandTests
{
    [Fact]
    public async Task The_configured_topics_are_listed_and_their_lag_grows_while_the_processors_are_stopped()
    {
        await using var pipeline = await (await PipelineUnderTest.CreateAsync(1)).WithAnalysisAsync(1);
        await using var other = await TestTopic.CreateAsync($"{pipeline.Topic.Name}.other", 1);
        var processors = await pipeline.StartProcessorsAsync(
            ("Pipeline__Processors__Roles", "events-postgres,results-postgres"),
            ("Pipeline__Kafka__EventTopics__1__Name", other.Name)
        );
        var ingest = await pipeline.StartIngestAsync(("Pipeline__Ingest__Operations", "true"));
        var records = Load.Records(Support.Oracle.RealEvents.Sample(5), 1, 1, CurrentTest.NewRandom()).ToList();
        await other.PublishAsync(records[..2]);
        await pipeline.WaitForStoredOffsetsAsync(2);
        async Task<string[]> RunAsync(string command) =>
            (await CommandLineTests.RunAsync(ingest.Url, command)).Output.TrimEnd().Split('\n')[1..];

        var topics = await Until.DoneAsync("the processors report", () => RunAsync("topics"), rows => rows.Length >= 4);
        Assert.Equal(
            [
                $"{pipeline.Topic.Name} events 1",
                $"{pipeline.Requests.Name} analysis jobs 1",
                $"{other.Name} events 1",
                $"{pipeline.Results.Name} analysis results 1",
            ],
            topics.Select(row => string.Join(' ', row.Split('\t')[..3]))
        );

        Assert.Equal(0, await processors.StopAsync(TimeSpan.FromSeconds(30)));
        await other.PublishAsync(records[2..]);
        await Until.DoneAsync(
            "lag shows both topics",
            () => RunAsync("lag"),
            rows =>
                rows is [var own, var second]
                && own.EndsWith($"\t0\t{pipeline.Topic.Name}", StringComparison.Ordinal)
                && second == $"0\t0\t2\t5\t3\t{other.Name}"
        );
    }
}
