namespace Pipeline.Operations.Erasure;

/// <summary>One store's part of an erasure.</summary>
/// <param name="Deleted">The counts of deleted data, by kind.</param>
/// <param name="VerifiedAt">When a scan found nothing left; null until then.</param>
/// <param name="GivenUpAt">When the step was given up because no processor is configured with the store.</param>
sealed record ErasureStep(
    string Store,
    IReadOnlyDictionary<string, long> Deleted,
    int Tries,
    string? LastError,
    DateTime? VerifiedAt,
    DateTime? GivenUpAt = null
)
{
    /// <summary>How many records of other people still contain the user's id, by kind.</summary>
    public IReadOnlyDictionary<string, long> Kept { get; init; } = new Dictionary<string, long>();
}

/// <summary>
/// Copies that can't be deleted and only expire. Until then, the tombstone keeps them from being stored again.
/// </summary>
/// <param name="Store">kafka, rabbitmq or influxdb.</param>
/// <param name="Name">The topic, queue or bucket.</param>
/// <param name="ExpiresBy">The time by which the copies are gone; null if never or unknown.</param>
/// <param name="Note">How that time was determined.</param>
sealed record ErasureExpiry(string Store, string Name, DateTime? ExpiresBy, string Note);

/// <param name="FinishedAt">Null while any store is pending.</param>
/// <param name="ByAge">Empty until a processor has started the erasure.</param>
sealed record ErasureReceipt(
    Guid ErasureId,
    DateTime RequestedAt,
    DateTime? From,
    DateTime? To,
    DateTime? FinishedAt,
    IReadOnlyList<ErasureStep> Stores,
    IReadOnlyList<ErasureExpiry> ByAge
)
{
    /// <summary>Null unless the person has merged ids. An entry becomes null when that id is erased.</summary>
    public IReadOnlyList<string?>? UserIds { get; init; }

    /// <inheritdoc cref="ErasureResponse.IsUserKnown"/>
    public bool? IsUserKnown { get; init; }

    /// <summary>The id of the companion erasure, for a person who is also stored under a pseudonym.</summary>
    internal static Guid PseudonymErasureId(Guid id)
    {
        Span<byte> bytes = stackalloc byte[16];
        id.TryWriteBytes(bytes);
        bytes[15] ^= 1;
        return new Guid(bytes);
    }

    /// <summary>Combines two receipts. The result is finished when both are.</summary>
    internal ErasureReceipt Merge(ErasureReceipt other) =>
        this with
        {
            FinishedAt = Later(FinishedAt, other.FinishedAt),
            IsUserKnown = IsUserKnown | other.IsUserKnown,
            Stores =
            [
                .. Stores.Select(s => other.Stores.FirstOrDefault(o => o.Store == s.Store) is { } o ? Merge(s, o) : s),
            ],
            ByAge = ByAge.Count > 0 ? ByAge : other.ByAge,
        };

    static ErasureStep Merge(ErasureStep one, ErasureStep other) =>
        new(
            one.Store,
            Sum(one.Deleted, other.Deleted),
            Math.Max(one.Tries, other.Tries),
            one.LastError ?? other.LastError,
            Later(one.VerifiedAt, other.VerifiedAt),
            one.GivenUpAt ?? other.GivenUpAt
        )
        {
            Kept = Sum(one.Kept, other.Kept),
        };

    static Dictionary<string, long> Sum(
        IReadOnlyDictionary<string, long> one,
        IReadOnlyDictionary<string, long> other
    ) => one.Concat(other).GroupBy(d => d.Key, d => d.Value).ToDictionary(d => d.Key, d => d.Sum());

    /// <returns>Null if either is still pending.</returns>
    static DateTime? Later(DateTime? one, DateTime? other) =>
        one is null || other is null ? null
        : one > other ? one
        : other;
}
