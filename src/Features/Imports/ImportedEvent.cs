namespace Pipeline.Features.Imports;

/// <summary>An event from another tool, mapped to the event contract.</summary>
/// <param name="SourceKey">
/// Identifies the event within its source: the tool's id, plus a time if the tool reuses ids. The event id is derived
/// from it, so it must be the same for webhooks and exports, and in every release.
/// </param>
/// <param name="At">When the work ended.</param>
/// <param name="UserId">
/// Usually from <see cref="ImportSession.QualifyId"/> or <see cref="ImportSession.SystemUser"/>.
/// </param>
/// <param name="Data">Null if <see cref="Encoded"/> is set.</param>
sealed record ImportedEvent(
    string SourceKey,
    EventType Type,
    DateTimeOffset At,
    string UserId,
    string ProjectId,
    JsonObject? Data
)
{
    public JsonObject Data
    {
        get => field ?? JsonNode.Parse(Encoded!.Value.Data)!.AsObject();
        init;
    } = Data!;

    /// <summary>
    /// The event's id and serialized data, as they are published. Labels set this so that both are computed only once.
    /// </summary>
    public (Guid Id, byte[] Data)? Encoded { get; init; }

    /// <summary>A second key. If an event with that key is stored, this event is a duplicate.</summary>
    public string? AlternateKey { get; init; }

    /// <summary>Whether the event's row is stored in another form, so that the event must not be published.</summary>
    public bool IsKnown { get; init; }

    /// <summary>Set if the same work may have been imported as a table. If it was, this event is a duplicate.</summary>
    public Features.Imports.Publishing.TableCopy? TableCopy { get; init; }

    /// <summary>
    /// Whether the user id may already be a pseudonym, for example because it was read from PostgreSQL. A pseudonym
    /// isn't hashed a second time.
    /// </summary>
    public bool MayHavePseudonym { get; init; }

    /// <summary>
    /// Marks a <c>complete</c> that won't count as a submission, so that the report leaves it out too.
    /// </summary>
    public bool IsRedundant { get; init; }

    /// <summary>
    /// The row that this event comes from. If null, an event that has a duration or creates an object is accounted for
    /// as a row of its own.
    /// </summary>
    public Features.Imports.Accounting.FileRow? Row { get; init; }

    public string? TaskId { get; init; }

    /// <summary>Where the event is in the file, for rejections. If null, the source key is shown.</summary>
    public string? Location { get; init; }

    /// <summary>
    /// The total time spent on <c>data.objectId</c> so far, for tools that report a running total instead of a duration
    /// for each change. Only its increase is counted, and the event's own duration must be 0.
    /// </summary>
    public double? TotalMs { get; init; }
}
