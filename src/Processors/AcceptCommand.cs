using Pipeline.Hosting.Lifetime;
using Pipeline.Processors.Consuming.Cluster;

namespace Pipeline.Processors;

/// <summary>
/// Implements <c>--accept new_log|loss TOPIC [PARTITION]</c>, which resumes the partitions of events-postgres that
/// stopped because their topic was recreated or their records expired. Running processors continue within seconds.
/// </summary>
static class AcceptCommand
{
    public static readonly HostCommand Usage = new(
        "--accept",
        "new_log|loss TOPIC [PARTITION]",
        "resume partitions that stopped because their topic was recreated or lost records"
    );

    const string SelectOpenPartitions = """
        SELECT partition, topic_id, next_offset FROM pipeline.offsets
        WHERE consumer = $1 AND topic = $2 AND closed_at IS NULL AND ($3::int IS NULL OR partition = $3) ORDER BY partition
        """;

    const string InsertAcceptances = """
        INSERT INTO control.acceptances (consumer, topic, partition, kind) SELECT $1, $2, partition, $3 FROM unnest($4::int[]) AS partition
        ON CONFLICT DO NOTHING
        """;

    public static async Task<int> RunAsync(NpgsqlDataSource database, ITopicMetadata metadata, string[] arguments)
    {
        if (
            arguments is not [("new_log" or "loss") and var kind, var topic, .. var rest]
            || rest.Length > 1
            || (rest.Length == 1 && !int.TryParse(rest[0], out _))
        )
        {
            Console.Error.WriteLine($"usage: {Usage.Word} {Usage.Arguments}");
            return 2;
        }
        int? partition =
            rest.Length == 1 ? int.Parse(rest[0], System.Globalization.CultureInfo.InvariantCulture) : null;
        // Accept only partitions that are affected now. An acceptance for a healthy partition would stay in the table
        // and apply to a future loss.
        var affected = new List<int>();
        var query = database.Command(SelectOpenPartitions, Roles.EventsPostgres, topic, partition);
        foreach (var stored in await query.ToListAsync<PartitionRow>(CancellationToken.None))
            if (await DescribeLossAsync(metadata, kind, topic, stored) is { } loss)
            {
                affected.Add(stored.Partition);
                Console.WriteLine($"{topic}[{stored.Partition}]: {loss}");
            }
        await database
            .Command(InsertAcceptances, Roles.EventsPostgres, topic, kind, affected.ToArray())
            .RunAsync(CancellationToken.None);
        Console.WriteLine(
            affected.Count > 0
                ? $"{kind} accepted for {affected.Count} partitions of {topic}: {string.Join(", ", affected)}"
                : $"no partition of {topic} is stopped because of {kind}"
        );
        if (affected.Count > 0)
            Console.WriteLine(
                "Each of them opens an incident when it resumes, and reports stay incomplete until you acknowledge it. "
                    + "pipeline incidents list shows the period to send again."
            );
        return affected.Count > 0 ? 0 : 1;
    }

    /// <returns>A description of the loss, or null if the partition isn't stopped for this reason.</returns>
    static async Task<string?> DescribeLossAsync(
        ITopicMetadata metadata,
        string kind,
        string topic,
        PartitionRow stored
    )
    {
        var isRecreated = await metadata.ReadIdAsync(topic) != PartitionHistory.GetKafkaId(stored.TopicId);
        if (isRecreated != (kind == "new_log"))
            return null;
        if (isRecreated)
            return $"any records of the old topic from offset {stored.NextOffset} on are not stored, and can't be counted";
        var extent = await metadata.ReadExtentAsync(new Confluent.Kafka.TopicPartition(topic, stored.Partition));
        return extent.Start > stored.NextOffset
            ? $"{extent.Start - stored.NextOffset} expired records are skipped"
            : null;
    }

    sealed record PartitionRow(int Partition, string TopicId, long NextOffset);
}
