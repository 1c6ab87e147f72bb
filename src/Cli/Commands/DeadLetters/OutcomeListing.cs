using System.Text.Json.Nodes;

namespace Pipeline.Cli.Commands.DeadLetters;

/// <summary>
/// Prints a line with each dead letter's outcome as it arrives, and the totals at the end. JSON output is buffered and
/// printed at the end as one array.
/// </summary>
sealed class OutcomeListing(bool isJson)
{
    readonly JsonArray _all = [];
    readonly SortedDictionary<string, int> _sums = new(StringComparer.Ordinal);

    public void Write(JsonArray outcomes)
    {
        foreach (var row in outcomes)
        {
            var outcome = Listing.Text(row, "outcome");
            _sums[outcome] = _sums.GetValueOrDefault(outcome) + 1;
            if (isJson)
                _all.Add(row!.DeepClone());
            else
                Console.WriteLine(
                    string.Join(
                        '\t',
                        ((string[])[outcome, DeadLetterCommands.PlaceOf(row), Listing.Text(row, "detail")]).Select(
                            Shown.Line
                        )
                    )
                );
        }
    }

    /// <returns>True if no dead letter was rejected.</returns>
    public bool End()
    {
        if (isJson)
            Listing.Write(_all);
        Console.Error.WriteLine(
            _sums.Count == 0 ? "no dead letters matched" : string.Join(", ", _sums.Select(s => $"{s.Value} {s.Key}"))
        );
        return !_sums.ContainsKey("refused");
    }
}
