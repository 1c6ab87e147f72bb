namespace Pipeline.Features.Imports.Publishing;

/// <summary>
/// What importers need from the host: publishing events to Kafka with the same validation, limits, privacy rules and
/// metrics as a batch from a client.
/// </summary>
interface IImportPublisher
{
    /// <summary>Waits until the API key's rate limit allows this many events and bytes.</summary>
    Task WaitForRateLimitAsync(string apiKeyName, int events, int bytes, CancellationToken cancellationToken);

    /// <summary>Finds the invalid events without publishing anything.</summary>
    /// <returns>Null if the host has no memory for the batch right now.</returns>
    IReadOnlyList<RejectedEvent>? Validate(ImportBatch batch);

    /// <summary>Applies the privacy rules, so that the batch may be stored before it is published.</summary>
    ImportBatch Redact(ImportBatch batch);

    /// <summary>
    /// Publishes the valid events and waits for Kafka's acknowledgement. Doesn't throw if Kafka fails.
    /// </summary>
    Task<PublishResult> PublishAsync(ImportBatch batch);

    /// <summary>Counts a request that failed as a whole in the host's metrics.</summary>
    void CountRejectedRequest(string tenant, string code);
}

/// <param name="Json">A batch in the format of the event contract.</param>
/// <param name="Key">
/// The Kafka key of all records, or null to key each record by its user. Running totals need a common key, because
/// their increases are computed in partition order, across users.
/// </param>
sealed record ImportBatch(string Tenant, ReadOnlyMemory<byte> Json, DateTimeOffset ReceivedAt, string? Key)
{
    /// <summary>Whether the privacy rules have already been applied.</summary>
    public bool IsRedacted { get; init; }

    /// <summary>Whether user ids that are already pseudonyms stay as they are.</summary>
    public bool KeepsPseudonyms { get; init; }
}

/// <param name="Index">The event's position in its batch.</param>
sealed record RejectedEvent(int Index, string Reason, string Detail);

/// <param name="Error">Why Kafka didn't acknowledge some valid events. Null if it acknowledged all of them.</param>
sealed record PublishResult(int Accepted, IReadOnlyList<RejectedEvent> Rejected, string? Error);
