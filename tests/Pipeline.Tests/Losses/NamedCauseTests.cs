using Confluent.Kafka;
using Pipeline.Pipeline.Tests.Restores;
using Pipeline.Pipeline.Tests.ServerSettings;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Losses;

/// <summary>When events aren't being stored, the report names the cause.</summary>
[Release]
public sealed class NamedCauseTests
{
    static readonly TimeSpan Within = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task The_status_names_an_open_transaction_and_a_missing_topic()
    {
        TestServers.NeedsRealKafka("transactions");
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var settings = TestTopic.ProducerSettings();
        (settings.TransactionalId, settings.TransactionTimeoutMs) = (pipeline.Topic.Name, 600_000);
        using var producer = new ProducerBuilder<byte[]?, byte[]?>(settings).SetLogHandler((_, _) => { }).Build();
        producer.InitTransactions(Within);
        producer.BeginTransaction();
        producer.Produce(pipeline.Topic.Name, new() { Value = NumberedEvents.Of("open", 1).Single().Value });
        producer.Flush(Within);
        var ingest = await pipeline.StartIngestAsync(Status.Operations);
        var processors = await pipeline.StartProcessorsAsync();
        await Steps.SendAsync(ingest, Steps.Event());

        await Status.CauseIsAsync(ingest, "open_transaction");
        await Steps.DoctorReportsAsync(ingest, processors, "open transaction", "partition 0 from offset 0");
        producer.AbortTransaction(Within);
        await Status.CauseIsAsync(ingest, null);

        await processors.StopAsync(Within);
        await using (await pipeline.Topic.DeleteAsync())
            await Status.CauseIsAsync(ingest, "topic_missing");
    }

    [Fact]
    public async Task A_processor_whose_schema_is_gone_points_to_the_restore_guide()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync(1);
        var processors = await pipeline.StartProcessorsAsync();
        await pipeline.Topic.PublishAsync(NumberedEvents.Of("before", 1));
        await pipeline.WaitUntilStoredAsync();

        // Unlike dropping the schema, renaming it can't deadlock with the running workers.
        await pipeline.Database.RowsAsync("ALTER SCHEMA control RENAME TO gone", _ => 0);
        await pipeline.Topic.PublishAsync(NumberedEvents.Of("after", 1));

        Assert.Equal(1, await processors.WaitForCompletionAsync());
        Assert.Contains("docs/operate/backup.md", processors.Output, StringComparison.Ordinal);
    }
}
