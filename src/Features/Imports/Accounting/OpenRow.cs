namespace Pipeline.Features.Imports.Accounting;

/// <summary>Divides what a row states among the outcomes of its events, which may span several chunks.</summary>
/// <param name="first">Why the row's first event doesn't count, or null if it does.</param>
sealed class OpenRow(FileRow row, LeftOutReason? first)
{
    readonly Dictionary<string, (LeftOutReason Reason, Tally Part)> _lost = [];
    Tally _rest = Tally.Of(row);

    public FileRow Row => row;

    /// <summary>Whether any of its events counts.</summary>
    public bool IsCounted { get; private set; }

    /// <summary>The event whose duration is over the limit. As a draft or an edit, it has its own time and person.</summary>
    public ImportedEvent? Outlier { get; set; }

    /// <returns>The part, but no more than the row has left.</returns>
    public Tally Count(Tally part)
    {
        (IsCounted, _rest) = (true, _rest with { Rows = 0 });
        return Take(part);
    }

    public void Lose(LeftOutReason reason, Tally part)
    {
        (LeftOutReason Reason, Tally Part) before = _lost.GetValueOrDefault(reason.Code, (reason, default));
        _lost[reason.Code] = before with { Part = before.Part + Take(part) };
    }

    /// <returns>What is left out, including what none of the events carried.</returns>
    public IEnumerable<(LeftOutReason Reason, Tally Part)> Close()
    {
        Lose(first ?? row.Shortfall, _rest);
        return _lost.Values.Where(lost => !lost.Part.IsEmpty);
    }

    Tally Take(Tally part)
    {
        part = new(part.Rows, Math.Min(part.Milliseconds, _rest.Milliseconds), Math.Min(part.Objects, _rest.Objects));
        _rest -= part;
        return part;
    }
}
