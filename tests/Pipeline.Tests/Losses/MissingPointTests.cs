using Confluent.Kafka;
using Pipeline.Pipeline.Tests.Commands;
using Pipeline.Pipeline.Tests.Restores;
using Pipeline.Pipeline.Tests.ServerSettings;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Losses;

/// <summary>
/// Doctor reports data that is missing from InfluxDB or the events table, even if all counters are right.
/// </summary>
[Slow]
public sealed class MissingPointTests
{
    const string Rewrite = "pipeline tenants rewrite";

    static readonly TimeSpan Within = TimeSpan.FromSeconds(60);

    [Fact]
    [Release]
    public async Task A_recreated_bucket_is_reported_until_its_points_are_rewritten()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1, withInflux: true);
        var influx = pipeline.Influx!;
        var ingest = await pipeline.StartIngestAsync();
        await StoreAsync(pipeline, NumberedEvents.Of("""O'Brien \\ \"李\", x""", 50), points: 50);
        var processors = await pipeline.StartProcessorsAsync(("Pipeline__Influx__Timeout", "00:00:05"));
        await DoctorPassesAsync(ingest, processors);

        await influx.RecreateAsync(() => Steps.DoctorReportsAsync(ingest, processors, "rejects writes"));

        Assert.DoesNotContain("rejects writes", await Steps.DoctorReportsAsync(ingest, processors, Rewrite));
        Assert.Equal(0, (await pipeline.CommandAsync("Cli", ["tenants", "rewrite"])).ExitCode);
        await Until.TrueAsync("the rewrite ends", Within, async () =>
            await pipeline.CountAsync("control.point_rewrites WHERE finished_at IS NOT NULL") == 1
        );
        Assert.Equal(50, await influx.PointsAsync());
        await DoctorPassesAsync(ingest, processors);

        await pipeline.Database.RowsAsync("ALTER TABLE control.missing_points RENAME TO unreadable", _ => 0);
        await Steps.DoctorNotesAsync(ingest, processors, "the check for missing points");

        await pipeline.Database.RowsAsync("TRUNCATE rev_1.events", _ => 0);
        await Steps.DoctorReportsAsync(ingest, processors, "were removed by hand");
    }

    [Fact]
    public async Task Records_that_a_reset_of_the_consumer_group_skipped_are_reported()
    {
        TestServers.NeedsRealKafka("committing offsets from outside a group");
        int[] partitions = [0, 1, 2, 3];
        await using var pipeline = await PipelineUnderTest.CreateAsync(partitions.Length, withInflux: true);
        var ingest = await pipeline.StartIngestAsync();
        IEnumerable<TopicRecord> Events(string user, int count) =>
            partitions.SelectMany(partition => NumberedEvents.Of(user, count, partition));
        await StoreAsync(pipeline, Events("early", 1), points: 4);
        await pipeline.Topic.PublishAsync(Events("skipped", 49));
        var group = await pipeline.Database.ValueAsync<string>("SELECT min(consumer_group) FROM control.places");
        var settings = new ConsumerConfig { BootstrapServers = pipeline.Topic.Servers, GroupId = group };
        using (var reset = new ConsumerBuilder<Ignore, Ignore>(settings).Build())
            reset.Commit(partitions.Select(partition => new TopicPartitionOffset(pipeline.Topic.Name, partition, 50)));
        // The gap is the older half of each partition.
        await StoreAsync(pipeline, Events("late", 50), points: 204);

        await Steps.DoctorReportsAsync(ingest, await pipeline.StartProcessorsAsync(), Rewrite);
    }

    /// <summary>A processor that stops saves how far events-influx has read. A running one does that once a minute.</summary>
    static async Task StoreAsync(PipelineUnderTest pipeline, IEnumerable<TopicRecord> records, int points)
    {
        await pipeline.Topic.PublishAsync(records);
        var processors = await pipeline.StartProcessorsAsync();
        await pipeline.WaitUntilStoredAsync();
        await Until.TrueAsync("the points are written", Within, pipeline.Influx!.PointsAsync, n => n == points);
        Assert.Equal(0, await processors.StopAsync(Within));
    }

    static Task DoctorPassesAsync(HostProcess ingest, HostProcess processors) =>
        Until.TrueAsync(
            "doctor finds nothing",
            Within,
            () => CommandLineTests.RunAsync(ingest.Url, "doctor", "--processors-url", $"{processors.Url}"),
            result => result.Code == 0
        );
}
