using System.Text.Json.Serialization;

namespace Pipeline.Operations.Erasure;

/// <param name="Status">pending until every store has been erased and verified, then done.</param>
/// <param name="ByAge">
/// Copies that can't be deleted and only expire. If one is read or received again, it is dropped.
/// </param>
sealed record ErasureResponse(
    Guid ErasureId,
    string Status,
    DateTime RequestedAt,
    DateTime? From,
    DateTime? To,
    DateTime? FinishedAt,
    IReadOnlyList<ErasureStoreResponse> Stores,
    IReadOnlyList<ErasureExpiry> ByAge
)
{
    const string NotStarted = "not known yet: a processor determines this when it starts the erasure";

    static readonly ErasureExpiry[] Unknown =
    [
        new(ErasureExpiries.Kafka, "topics", null, NotStarted),
        new(ErasureExpiries.RabbitMq, ErasureExpiries.AllQueues, null, NotStarted),
    ];

    static readonly ErasureExpiry Mirrors = new(
        "mirror",
        "expired days",
        null,
        "if you run pipeline mirror: its next run applies the erasure, but can't reach the days that retention has dropped by then"
    );

    /// <summary>
    /// False if no store knew the user id, which may be mistyped. Null until that is certain: the erasure must be done,
    /// and the events that were waiting in Kafka must have been read.
    /// </summary>
    public bool? IsUserKnown { get; init; }

    /// <summary>Only for a person with merged ids. An id leaves the list when it is erased.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public IReadOnlyList<string>? UserIds { get; init; }

    /// <summary>Only for a person with merged ids: how many the erasure covers.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
    public int? UserIdCount { get; init; }

    internal static ErasureResponse Of(ErasureReceipt receipt) =>
        new(
            receipt.ErasureId,
            receipt.FinishedAt is null ? "pending" : "done",
            receipt.RequestedAt,
            receipt.From,
            receipt.To,
            receipt.FinishedAt,
            [
                .. receipt.Stores.Select(s => new ErasureStoreResponse(
                    s.Store,
                    s.GivenUpAt is not null ? "not_configured"
                        : s.VerifiedAt is null ? "pending"
                        : "done",
                    s.Deleted,
                    s.Tries,
                    s.LastError,
                    s.VerifiedAt,
                    s.Kept
                )),
            ],
            [.. receipt.ByAge.Count > 0 ? receipt.ByAge : Unknown, Mirrors]
        )
        {
            IsUserKnown = receipt.IsUserKnown,
            UserIds = receipt.UserIds?.OfType<string>().ToList(),
            UserIdCount = receipt.UserIds?.Count,
        };
}

/// <param name="UserIds">The given id, and then the other ids of the same person.</param>
/// <param name="UnpaidHours">The stored payable hours of these ids in the range that no closed month has paid.</param>
sealed record ErasurePreview(IReadOnlyList<string> UserIds, double UnpaidHours);

/// <param name="Status">
/// pending, done, or not_configured: no processor is configured with this store any more, and its data was not erased.
/// </param>
/// <param name="VerifiedAt">When a scan found nothing left.</param>
/// <param name="Kept">
/// How many events, dead letters and saved schedules still contain the id, for example in metadata.
/// </param>
sealed record ErasureStoreResponse(
    string Store,
    string Status,
    IReadOnlyDictionary<string, long> Deleted,
    int Tries,
    string? LastError,
    DateTime? VerifiedAt,
    IReadOnlyDictionary<string, long> Kept
);
