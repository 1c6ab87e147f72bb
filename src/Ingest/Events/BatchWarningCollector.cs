namespace Pipeline.Ingest.Events;

/// <summary>A warning that values in a batch were converted or ignored during parsing.</summary>
/// <param name="Sent">The first affected value as the client sent it, truncated if it is long.</param>
/// <param name="ReadAs">The converted value, or null if the value was ignored.</param>
sealed record BatchWarning(string Code, string Field, string Sent, string? ReadAs, int Count);

/// <summary>Collects a batch's warnings, and merges those of the same kind to keep the response short.</summary>
sealed class BatchWarningCollector
{
    /// <summary>Kinds beyond this limit are left out of the response, but still count in the statistics.</summary>
    const int MaxWarningKinds = 50;

    readonly Dictionary<(string Code, string Field, string Word), BatchWarning> _warnings = [];

    public IReadOnlyCollection<BatchWarning> Items => _warnings.Values;

    /// <summary>
    /// The codes of warnings about the batch as a whole, for Ingest's statistics. Warnings about individual events are
    /// counted by events-postgres, once per event.
    /// </summary>
    public List<string> BatchLevelCodes { get; } = [];

    public void AddBatchLevel(string code, string field, string sent, string? readAs)
    {
        BatchLevelCodes.Add(code);
        Add(new ReadingNote(code, field, Contracts.NearNames.Shown(sent), readAs));
    }

    public void Add(ReadingNote note, int count = 1)
    {
        var key = (note.Code, note.Field, note.Code is NoteCodes.Word or NoteCodes.UnknownWord ? note.Sent : "");
        if (_warnings.TryGetValue(key, out var existing))
            _warnings[key] = existing with { Count = existing.Count + count };
        else if (_warnings.Count < MaxWarningKinds)
            _warnings.Add(key, new BatchWarning(note.Code, note.Field, note.Sent, note.ReadAs, count));
    }
}
