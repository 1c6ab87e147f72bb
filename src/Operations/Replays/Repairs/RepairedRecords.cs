using Pipeline.Operations.Replays.Reading;
using Pipeline.Sinks.Postgres.Events.Ledger;

namespace Pipeline.Operations.Replays.Repairs;

/// <summary>Gives the records that a replay reads from the live rows their repairs.</summary>
sealed class RepairedRecords(NpgsqlDataSource database)
{
    const string OfPartition = "topic_id = $1 AND partition = $2";

    const string Changes = $"""
        SELECT "offset", value FROM control.repair_changes
        WHERE {OfPartition} AND "offset" BETWEEN $3 AND $4 AND revision = $5
        """;

    const string RepairedEarlier = $"""
        SELECT e."offset" FROM pipeline.offsets o JOIN pipeline.events e USING (log_id),
            LATERAL (SELECT digest FROM pipeline.event_ledger WHERE (event_id, tenant) = (e.event_id, e.tenant) OFFSET 0) AS l
        WHERE {OfPartition} AND e."offset" BETWEEN $3 AND $4 AND l.digest = {RepairMarkers.ChangedSql}
            AND EXISTS (SELECT FROM pipeline.repairs r WHERE {OfPartition} AND e."offset" < r.end_offset
                AND e.occurred_at >= r.occurred_from AND e.occurred_at < r.occurred_to)
        """;

    /// <param name="schema">A revision, or <c>pipeline</c> for the live one.</param>
    /// <returns>The offset before which Kafka's records may differ from the rows. 0 without repairs.</returns>
    public Task<long> ReadEndAsync(string schema, StoredPartition stored, CancellationToken cancellationToken) =>
        database
            .Command(
                $"SELECT coalesce(max(end_offset), 0) FROM {schema}.repairs WHERE {OfPartition}",
                stored.TopicId,
                stored.Partition
            )
            .SingleAsync<long>(cancellationToken);

    /// <summary>Applies the replay's own changes, and marks the records that any repair has changed.</summary>
    /// <returns>The records without the dropped ones, whose offsets then count as absent.</returns>
    public async Task<IReadOnlyList<StoredRecord>> ApplyAsync(
        Replay replay,
        StoredPartition stored,
        IReadOnlyList<StoredRecord> records,
        CancellationToken cancellationToken
    )
    {
        if (records.Count == 0)
            return records;
        object[] range = [stored.TopicId, stored.Partition, records[0].Offset, records[^1].Offset];
        var changes = replay.Repair is null
            ? []
            : (
                await database
                    .Command(Changes, [.. range, replay.Revision])
                    .ToListAsync<(long, byte[]?)>(cancellationToken)
            ).ToDictionary();
        HashSet<long> earlier =
            records[0].Offset < await ReadEndAsync("pipeline", stored, cancellationToken)
                ? [.. await database.Command(RepairedEarlier, range).ToListAsync<long>(cancellationToken)]
                : [];
        var repaired = new List<StoredRecord>(records.Count);
        foreach (var record in records)
            if (!changes.TryGetValue(record.Offset, out var value))
                repaired.Add(earlier.Contains(record.Offset) ? record with { IsRepaired = true } : record);
            else if (value is not null)
                repaired.Add(record with { Value = value, IsRepaired = true });
        return repaired;
    }
}
