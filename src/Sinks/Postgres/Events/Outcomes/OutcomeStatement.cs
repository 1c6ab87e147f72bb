using Pipeline.Sinks.Offsets;

namespace Pipeline.Sinks.Postgres.Events.Outcomes;

/// <summary>Counts exactly one outcome for every offset in a batch.</summary>
static class OutcomeStatement
{
    const string Sql = """
        INSERT INTO outcomes (consumer, topic_id, partition, tenant, outcome, n)
        SELECT $1, $2, $3, * FROM unnest($4::text[], $5::text[], $6::bigint[])
        ON CONFLICT (consumer, topic_id, partition, tenant, outcome) DO UPDATE SET n = outcomes.n + excluded.n
        """;

    public static NpgsqlBatchCommand Upsert(
        ConsumerPartition partition,
        EventBatch batch,
        ResolvedEvents resolved,
        List<DeadLetter> deadLetters
    )
    {
        var counts = new SortedDictionary<(string Tenant, string Outcome), long>();
        void Count(string tenant, string outcome, long n) =>
            counts[(tenant, outcome)] = counts.GetValueOrDefault((tenant, outcome)) + n;
        // Consecutive rows nearly always have the same tenant, so update the dictionary once per run of rows.
        void CountRows(List<EventRow> rows, string outcome)
        {
            for (int first = 0, next; first < rows.Count; first = next)
            {
                for (next = first + 1; next < rows.Count && rows[next].Tenant == rows[first].Tenant; )
                    next++;
                Count(rows[first].Tenant, outcome, next - first);
            }
        }
        CountRows(resolved.New, "stored");
        CountRows(resolved.Duplicates, "duplicate");
        CountRows(resolved.Dropped, "dropped");
        foreach (var deadLetter in batch.DeadLetters.Where(l => l.IsErased))
            Count(deadLetter.Tenant, "dropped", 1);
        foreach (var dropped in batch.Dropped)
            Count(dropped.Tenant, "dropped", 1);
        foreach (var deadLetter in deadLetters)
            Count(deadLetter.Tenant, "dead_lettered", 1);
        if (batch.Absent > 0)
            Count(batch.TopicTenant, "absent", batch.Absent);
        return SqlCommands.BatchCommand(
            Sql,
            partition.Consumer,
            partition.TopicId,
            partition.Partition,
            counts.Keys.Select(k => k.Tenant).ToArray(),
            counts.Keys.Select(k => k.Outcome).ToArray(),
            counts.Values.ToArray()
        );
    }
}
