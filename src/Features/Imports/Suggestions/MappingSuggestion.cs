namespace Pipeline.Features.Imports.Suggestions;

/// <summary>One complete way to read a table. It has no effect until a request is sent with its parameters.</summary>
/// <param name="Parameters">All parameters of the table, including those of the request.</param>
/// <param name="Doubts">What was guessed, and the warnings that an import with these parameters gets.</param>
sealed record MappingSuggestion(
    IReadOnlyDictionary<string, string> Parameters,
    SuggestedTotals Totals,
    IReadOnlyList<MappingDoubt> Doubts
)
{
    public const string Field = "suggested_mapping";

    /// <summary>The parameters for a message.</summary>
    public string Summary => string.Join(", ", Parameters.Select(p => $"{p.Key}={NearNames.Shown(p.Value)}"));

    /// <summary>The fields of an error response.</summary>
    public (string, object)[] Extensions => [(Field, Parameters), ("suggested_totals", Totals), ("doubts", Doubts)];
}

/// <summary>Something to check before a suggestion is used.</summary>
/// <param name="Reason">A stable code.</param>
/// <param name="Parameter">The parameter that was guessed. Null for a warning that the import would get.</param>
sealed record MappingDoubt(string Reason, string Detail, string? Parameter = null);

/// <summary>
/// The totals that the file would have with the suggested parameters, if none of it were imported yet.
/// </summary>
/// <param name="Rows">The rows of work that count.</param>
/// <param name="People">The people who have work or labels.</param>
/// <param name="Labels">The labels, including gold.</param>
/// <param name="Rejected">The rows and labels that can't be read.</param>
/// <param name="LabelsLeftOut">The answers that a later one replaces, or whose rows don't count.</param>
sealed record SuggestedTotals(
    int Rows,
    double Hours,
    long Objects,
    int People,
    int Labels,
    int Rejected,
    int LabelsLeftOut
);
