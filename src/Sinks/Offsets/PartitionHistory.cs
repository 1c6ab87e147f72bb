using System.Globalization;

namespace Pipeline.Sinks.Offsets;

/// <summary>A partition lost its records from one offset on, after they had been read up to another.</summary>
/// <param name="StopsPartition">Whether events-postgres must wait for an operator.</param>
sealed record LostTail(long FromOffset, long ToOffset, bool StopsPartition);

/// <summary>
/// What the consumers have read of a Kafka partition. A partition that loses its last records reuses their offsets, so
/// each loss starts a new generation. A generation's id takes the place of the topic id in the tables and in derived
/// event ids: first Kafka's own id, then <c>ID~1</c>, <c>ID~2</c> and so on.
/// </summary>
/// <param name="TopicId">Kafka's id of the topic.</param>
/// <param name="Losses">Oldest first.</param>
sealed record PartitionHistory(string Topic, string TopicId, int Partition, IReadOnlyList<LostTail> Losses)
{
    /// <summary>The offset after the last recorded checksum.</summary>
    public long Head { get; init; }

    /// <summary>
    /// How far events-postgres has stored the partition. It is after <see cref="Head"/> if release 0.2.0 stored it.
    /// </summary>
    public long StoredTo { get; init; }

    public long ReadTo => Math.Max(Head, StoredTo);

    public int Generation => Losses.Count;

    /// <summary>SQL for Kafka's id of the topic, from a column with a generation's id.</summary>
    public static string KafkaIdSql(string column) => $"split_part({column}, '~', 1)";

    public static string KafkaIdOf(string id) => id.Split('~')[0];

    public static int GenerationOf(string id) =>
        id.Split('~') is [_, var number] ? int.Parse(number, CultureInfo.InvariantCulture) : 0;

    /// <summary>The id of the generation that the record now at this offset belongs to.</summary>
    public string IdAt(long offset)
    {
        for (var generation = Generation; generation > 0; generation--)
            if (Losses[generation - 1].FromOffset <= offset)
                return $"{TopicId}~{generation}";
        return TopicId;
    }

    /// <summary>The offset from which Kafka has the records of later generations.</summary>
    public long EndOf(int generation) => Losses.Skip(generation).Min(loss => (long?)loss.FromOffset) ?? long.MaxValue;

    /// <inheritdoc cref="EndOf(int)"/>
    public long EndOf(string id) => EndOf(GenerationOf(id));

    /// <summary>Where a consumer continues that has read a generation of this topic up to an offset.</summary>
    public (string Id, long Offset) Resume(string id, long nextOffset) =>
        EndOf(id) is var end && nextOffset >= end ? (IdAt(end), end) : (id, nextOffset);

    /// <summary>
    /// Where a consumer group continues. Its offset in Kafka has no generation and may count lost records, so in their
    /// range only the offset that was saved in PostgreSQL is trusted.
    /// </summary>
    /// <param name="finishedId">
    /// A generation that this consumer has read to its end, which neither offset may show yet. It no longer counts if
    /// the topic was recreated or PostgreSQL has gone back.
    /// </param>
    public long ResumeGroup(long committed, SavedOffset? saved, string? finishedId = null)
    {
        var offset = Math.Min(committed, EndOf(saved?.Generation ?? 0));
        foreach (var loss in Losses.Where(loss => committed <= loss.ToOffset))
            offset = Math.Min(offset, Math.Max(loss.FromOffset, saved?.NextOffset ?? 0));
        return finishedId is not null && KafkaIdOf(finishedId) == TopicId && EndOf(finishedId) <= Head
            ? Math.Max(offset, EndOf(finishedId))
            : offset;
    }

    public override string ToString() => $"{Topic}[{Partition}]";
}
