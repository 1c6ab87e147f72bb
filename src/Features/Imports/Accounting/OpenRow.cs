namespace Pipeline.Features.Imports.Accounting;

/// <summary>
/// The row whose events are being delivered, possibly in several chunks. It splits the row's work into the part that
/// counts and the parts that are left out, according to the outcome of each event.
/// </summary>
/// <param name="first">Why the row's first event doesn't count, or null if it does.</param>
sealed class OpenRow(FileRow row, LeftOutReason? first)
{
    readonly Dictionary<string, (LeftOutReason Reason, Tally Part)> _lost = [];
    Tally _rest = Tally.Of(row);

    public FileRow Row => row;

    /// <summary>Whether any of its events counts.</summary>
    public bool IsCounted { get; private set; }

    /// <returns>The given part, limited to the row's work that isn't accounted for yet.</returns>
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

    /// <returns>The parts that are left out, including any work of the row that none of its events had.</returns>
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
