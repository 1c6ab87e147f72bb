namespace Pipeline.Features.Imports.Spreadsheets.Layout;

/// <summary>Collects warnings, each with the first rows that it applies to, and questions.</summary>
sealed class RowNotes
{
    const int ShownMax = 10;

    readonly Dictionary<ImportWarning, (string Shown, int Rows, int Last)> _notes = [];

    public IEnumerable<ImportWarning> Warnings =>
        _notes.Select(n => new ImportWarning(
            n.Key.Reason,
            $"{n.Key.Detail} This applies to {n.Value.Shown}"
                + (n.Value.Rows > ShownMax ? $" and {n.Value.Rows - ShownMax} more." : ".")
        ));

    /// <summary>The first question.</summary>
    public ImportQuestion? Question { get; set; }

    public void Add(TableRow row, string reason, string detail)
    {
        var warning = new ImportWarning(reason, detail);
        if (!_notes.TryGetValue(warning, out var note))
            _notes[warning] = (row.Location, 1, row.Number);
        else if (note.Last != row.Number)
            _notes[warning] = (
                note.Rows < ShownMax ? $"{note.Shown}, {row.Location}" : note.Shown,
                note.Rows + 1,
                row.Number
            );
    }
}
