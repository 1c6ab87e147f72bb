namespace Pipeline.Features.Imports.Notes;

/// <summary>
/// Lets an importer remember facts for later imports from the same source. Unlike an event, a note can be read as soon
/// as it is added.
/// </summary>
interface IImportNotes
{
    /// <summary>
    /// Adds notes and then reads, so of two concurrent imports at least one sees the notes of the other. A note that
    /// exists isn't changed. A dry run adds nothing. If the notes are unavailable, the session gets a warning.
    /// </summary>
    /// <returns>The stored notes about the subjects. Their user ids may be pseudonyms.</returns>
    Task<IReadOnlyList<ImportNote>> AddAndFindAsync(
        ImportSession session,
        IReadOnlyList<ImportNote> added,
        IReadOnlyList<string> subjects,
        CancellationToken cancellationToken
    );
}

/// <summary>A fact that is identified by its subject, time and kind. The importer chooses subjects and kinds.</summary>
sealed record ImportNote(string Subject, DateTimeOffset At, string Kind)
{
    public string? ProjectId { get; init; }

    /// <summary>Null if the user is irrelevant or was erased.</summary>
    public string? UserId { get; init; }

    /// <summary>
    /// The source key of the event that the note describes. If that event was erased, the note is stored without its
    /// user.
    /// </summary>
    public string? SourceKey { get; init; }
}
