namespace Pipeline.Cli.Commands.DeadLetters;

/// <summary>Prints each dead letter's outcome as it arrives, then the totals. Buffers JSON into one array.</summary>
sealed class OutcomeListing(bool isJson)
{
    readonly JsonArray _rows = [];
    readonly SortedDictionary<string, int> _counts = new(StringComparer.Ordinal);

    public void Write(JsonArray outcomes)
    {
        foreach (var row in outcomes)
        {
            var outcome = Listing.Text(row, "outcome");
            _counts[outcome] = _counts.GetValueOrDefault(outcome) + 1;
            if (isJson)
                _rows.Add(row!.DeepClone());
            else
                Console.WriteLine(
                    string.Join(
                        '\t',
                        (
                            (string[])[outcome, DeadLetterCommands.FormatPosition(row), Listing.Text(row, "detail")]
                        ).Select(TerminalText.Escape)
                    )
                );
        }
    }

    /// <returns>True if no dead letter was rejected.</returns>
    public bool Finish()
    {
        if (isJson)
            Listing.Write(_rows);
        Console.Error.WriteLine(
            _counts.Count == 0
                ? "no dead letters matched"
                : string.Join(", ", _counts.Select(s => $"{s.Value} {s.Key}"))
        );
        return !_counts.ContainsKey("refused");
    }
}
