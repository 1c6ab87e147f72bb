using NpgsqlTypes;
using Pipeline.Features.Imports.Publishing;

namespace Pipeline.Features.Imports.Pending;

/// <summary>
/// Holds webhook batches in PostgreSQL until Kafka acknowledges them, because their tools never retry.
/// </summary>
sealed class PendingBatchStore(NpgsqlDataSource database)
{
    /// <summary>About a day of one webhook per second. Beyond it, Ingest rejects webhooks.</summary>
    public const int BatchesMax = 100_000;

    /// <param name="batch">Must already be redacted.</param>
    /// <returns>False if the store is full.</returns>
    public async Task<bool> AddAsync(ImportBatch batch, CancellationToken cancellationToken) =>
        await database
            .Command(
                $"""
                INSERT INTO control.waiting_batches (received_at, tenant, key, body) SELECT $1, $2, $3, $4
                WHERE (SELECT count(*) FROM control.waiting_batches) < {BatchesMax}
                """,
                (batch.ReceivedAt.UtcDateTime, NpgsqlDbType.TimestampTz),
                (batch.Tenant, NpgsqlDbType.Text),
                (batch.Key, NpgsqlDbType.Text),
                (batch.Json, NpgsqlDbType.Bytea)
            )
            .RunAsync(cancellationToken) == 1;

    public Task<long> CountAsync(CancellationToken cancellationToken) =>
        database.Command("SELECT count(*) FROM control.waiting_batches").SingleAsync<long>(cancellationToken);

    /// <summary>
    /// Publishes the next batch that no other instance has locked, and deletes it on success. After a crash between the
    /// two steps, the batch is published again and its events are deduplicated by id.
    /// </summary>
    /// <param name="afterId">The id of the previous batch, or 0 to start with the oldest.</param>
    /// <returns>Null if there is no further batch.</returns>
    public async Task<(long Id, bool IsPublished)?> PublishNextAsync(
        long afterId,
        Func<ImportBatch, Task<PublishResult>> publish,
        CancellationToken cancellationToken
    )
    {
        await using var connection = await database.OpenConnectionAsync(cancellationToken);
        await using var transaction = await connection.BeginTransactionAsync(cancellationToken);
        var row = await connection
            .Command(
                """
                SELECT id, received_at, tenant, key, body FROM control.waiting_batches
                WHERE id > $1 ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED
                """,
                afterId
            )
            .FirstOrDefaultAsync<Row>(cancellationToken);
        if (row is null)
            return null;
        var result = await publish(new(row.Tenant, row.Body, row.ReceivedAt, row.Key) { IsRedacted = true });
        if (result.Error is not null)
            return (row.Id, false);
        await connection
            .Command("DELETE FROM control.waiting_batches WHERE id = $1", row.Id)
            .RunAsync(cancellationToken);
        await transaction.CommitAsync(cancellationToken);
        return (row.Id, true);
    }

    sealed record Row(long Id, DateTime ReceivedAt, string Tenant, string? Key, byte[] Body);
}
