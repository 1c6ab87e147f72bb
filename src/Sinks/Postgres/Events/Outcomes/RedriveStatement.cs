namespace Pipeline.Sinks.Postgres.Events.Outcomes;

/// <summary>
/// Closes the dead letters whose redriven events were processed. This also clears the <c>discarded</c> flag if an
/// operator had set it.
/// </summary>
static class RedriveStatement
{
    /// <summary>An SQL condition for the dead letters that no redrive has closed yet.</summary>
    public const string IsOpenOrDiscarded = "(d.closed_at IS NULL OR d.discarded)";

    const string SqlTemplate = $$"""
        UPDATE {0} d SET closed_at = now(), discarded = false FROM unnest($2, $3, $4) AS p (topic_id, partition, "offset")
        WHERE d.consumer = $1 AND (d.topic_id, d.partition, d."offset") = (p.topic_id, p.partition, p."offset") AND {{IsOpenOrDiscarded}}
        """;

    public static readonly string RevisionSql = SqlTemplate.Replace("{0}", "dead_letters", StringComparison.Ordinal);
    public static readonly string ControlSql = SqlTemplate.Replace(
        "{0}",
        "control.dead_letters",
        StringComparison.Ordinal
    );

    /// <returns>The command, or null if none of the events was redriven.</returns>
    public static NpgsqlBatchCommand? CloseDeadLetters(string consumer, ResolvedEvents resolved)
    {
        List<RedriveHeader> redriven = [];
        foreach (var rows in (ReadOnlySpan<List<EventRow>>)[resolved.New, resolved.Duplicates, resolved.Dropped])
        foreach (var row in rows)
            if (row.RedrivenFrom is { } deadLetter)
                redriven.Add(deadLetter);
        return redriven.Count == 0 ? null : CloseDeadLetters(RevisionSql, consumer, redriven);
    }

    public static NpgsqlBatchCommand CloseDeadLetters(
        string sql,
        string consumer,
        IReadOnlyCollection<RedriveHeader> redriven
    ) =>
        SqlCommands.BatchCommand(
            sql,
            consumer,
            redriven.Select(r => r.TopicId).ToArray(),
            redriven.Select(r => r.Partition).ToArray(),
            redriven.Select(r => r.Offset).ToArray()
        );
}
