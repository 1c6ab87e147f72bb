using Pipeline.Operations.Erasure.Postgres;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Postgres.Schema.Declarations;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Operations.Erasure;

/// <summary>Erases from PostgreSQL, and records in the receipt when the copies in Kafka and RabbitMQ expire.</summary>
sealed class PostgresErasureTarget(
    [FromKeyedServices(ErasureServices.Sessions)] NpgsqlDataSource sessions,
    DataCatalog catalog,
    ErasureRequests requests,
    ErasureExpiries expiries,
    KnownUserCheck knownUser,
    Failpoints failpoints,
    DeadLetterCipher cipher
) : IErasureTarget
{
    readonly PostgresErasure _erasure = new(sessions, catalog, failpoints.Of<ErasurePoint>(), cipher);

    public string Name => ErasureRequests.Postgres;

    public async Task<IReadOnlyDictionary<string, long>> EraseAsync(
        ErasureRequest request,
        CancellationToken cancellationToken
    )
    {
        await requests.RecordExpiriesAsync(
            request.Id,
            await expiries.ReadAsync(request.ReceivedUntil, cancellationToken),
            cancellationToken
        );
        await knownUser.RunAsync(request, cancellationToken);
        await _erasure.EraseAsync(request, cancellationToken);
        // The transactions that deleted the rows have already added their counts to the receipt.
        return new Dictionary<string, long>();
    }

    public Task<IReadOnlyDictionary<string, long>> FindAsync(
        ErasureRequest request,
        CancellationToken cancellationToken
    ) => _erasure.FindAsync(request, cancellationToken);
}
