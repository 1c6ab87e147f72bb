namespace Pipeline.Sinks.Offsets;

/// <summary>A range of records that Kafka lost from the end of a partition after they had been read.</summary>
/// <param name="StopsPartition">Whether events-postgres must wait for an operator.</param>
sealed record LostTail(long FromOffset, long ToOffset, bool StopsPartition);

/// <summary>
/// The read history of a Kafka partition, shared by all consumers. A partition that loses its last records reuses their
/// offsets, so each loss starts a new generation. The generation id replaces the topic id in tables and in derived
/// event ids. It starts as Kafka's topic id, and continues with <c>ID~1</c>, <c>ID~2</c> and so on.
/// </summary>
/// <param name="TopicId">Kafka's id of the topic.</param>
/// <param name="Losses">Oldest first.</param>
sealed record PartitionHistory(string Topic, string TopicId, int Partition, IReadOnlyList<LostTail> Losses)
{
    /// <summary>The offset after the last recorded checksum.</summary>
    public long Head { get; init; }

    /// <summary>
    /// The offset up to which events-postgres has stored the partition. It can exceed <see cref="Head"/> for records
    /// that were stored without checksums.
    /// </summary>
    public long StoredTo { get; init; }

    public long ReadTo => Math.Max(Head, StoredTo);

    public int Generation => Losses.Count;

    /// <summary>Returns SQL that extracts Kafka's topic id from a column that holds a generation id.</summary>
    public static string KafkaIdSql(string column) => $"split_part({column}, '~', 1)";

    public static string GetKafkaId(string generationId) => generationId.Split('~')[0];

    public static int ParseGeneration(string generationId) =>
        generationId.Split('~') is [_, var number] ? int.Parse(number, CultureInfo.InvariantCulture) : 0;

    /// <summary>Returns the generation id of the record that is currently at this offset.</summary>
    public string GetGenerationId(long offset)
    {
        for (var generation = Generation; generation > 0; generation--)
            if (Losses[generation - 1].FromOffset <= offset)
                return $"{TopicId}~{generation}";
        return TopicId;
    }

    /// <summary>Returns the first offset that belongs to a later generation.</summary>
    public long GetEndOffset(int generation) =>
        Losses.Skip(generation).Min(loss => (long?)loss.FromOffset) ?? long.MaxValue;

    /// <inheritdoc cref="GetEndOffset(int)"/>
    public long GetEndOffset(string generationId) => GetEndOffset(ParseGeneration(generationId));

    /// <summary>Returns the resume position of a consumer that has read a generation up to an offset.</summary>
    public (string Id, long Offset) GetResumePosition(string generationId, long nextOffset) =>
        GetEndOffset(generationId) is var end && nextOffset >= end
            ? (GetGenerationId(end), end)
            : (generationId, nextOffset);

    /// <summary>
    /// Returns the resume offset of a consumer group. The offset committed to Kafka has no generation and may refer to
    /// lost records, so within a lost range only the offset saved in PostgreSQL is trusted.
    /// </summary>
    /// <param name="finishedGenerationId">
    /// A generation that this consumer has read to its end, even if the committed and saved offsets are still behind.
    /// It is ignored if the topic was recreated or PostgreSQL was restored to an earlier state.
    /// </param>
    public long GetGroupResumeOffset(long committed, SavedOffset? saved, string? finishedGenerationId = null)
    {
        var offset = Math.Min(committed, GetEndOffset(saved?.Generation ?? 0));
        foreach (var loss in Losses.Where(loss => committed <= loss.ToOffset))
            offset = Math.Min(offset, Math.Max(loss.FromOffset, saved?.NextOffset ?? 0));
        return
            finishedGenerationId is not null
            && GetKafkaId(finishedGenerationId) == TopicId
            && GetEndOffset(finishedGenerationId) <= Head
            ? Math.Max(offset, GetEndOffset(finishedGenerationId))
            : offset;
    }

    public override string ToString() => $"{Topic}[{Partition}]";
}
