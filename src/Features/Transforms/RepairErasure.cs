using Pipeline.Operations.Erasure;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Features.Transforms;

/// <summary>Removes an erased assignee from other people's changed events. The declaration deletes the user's own.</summary>
sealed class RepairErasure : IErasureStep
{
    const string Select = $"""
        SELECT revision, topic_id, partition, "offset", value FROM control.repair_changes
        WHERE tenant = $1 AND received_at <= $2 AND occurred_at >= $3 AND occurred_at < $4 AND {Assignees.MayBePresentSql}
        """;

    const string Update = """
        UPDATE control.repair_changes SET value = $5 WHERE (revision, topic_id, partition, "offset") = ($1, $2, $3, $4)
        """;

    public async Task AfterEventsAsync(
        NpgsqlDataSource database,
        ErasureRequest request,
        CancellationToken cancellationToken
    )
    {
        var ids = request.PerSpelling.Select(spelling => IdText.Normal(spelling.UserId)).ToHashSet();
        var select = database.Command(
            Select,
            request.Tenant,
            request.ReceivedUntil,
            request.OccurredFrom,
            request.OccurredTo
        );
        await using var session = await database.OpenConnectionAsync(cancellationToken);
        await foreach (var row in select.StreamAsync<Row>(cancellationToken))
            if (Assignees.Remove(row.Value, id => ids.Contains(IdText.Normal(id))) is { } value)
                await session
                    .Command(Update, row.Revision, row.TopicId, row.Partition, row.Offset, value)
                    .RunAsync(cancellationToken);
    }

    sealed record Row(string Revision, string TopicId, int Partition, long Offset, byte[] Value);
}
