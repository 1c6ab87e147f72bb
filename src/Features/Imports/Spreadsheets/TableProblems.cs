namespace Pipeline.Features.Imports.Spreadsheets;

static class TableProblems
{
    public static Problem ZoneUnreadable { get; } =
        new(
            503,
            "not_taken",
            "The team's time zone can't be read right now, so nothing was imported. Add the parameter time_zone with "
                + "the zone of the file's times, or try again later."
        )
        {
            RetryAfter = TimeSpan.FromSeconds(5),
        };

    public static Problem Invalid(string detail) => new(400, "invalid_table", detail);

    /// <param name="parameter">The parameter that resolves the ambiguity.</param>
    public static Problem Ambiguous(string parameter, string detail) =>
        new(400, "ambiguous_table", detail) { Parameter = parameter };

    /// <summary>Like <see cref="Ambiguous"/>, for a table that a dry run can read in spite of it.</summary>
    public static ImportQuestion Question(string parameter, string detail, params IEnumerable<ImportChoice> choices) =>
        new("ambiguous_table", parameter, detail, [.. choices]);

    public static ImportChoice Choice(string label, params IEnumerable<(string Name, string Value)> parameters) =>
        new(label, parameters.ToDictionary());

    /// <summary>Adds what the console needs to show the table next to the error.</summary>
    public static Problem WithTable(this Problem problem, object header, object sample, object columns) =>
        problem with
        {
            Extensions = [.. problem.Extensions, ("header", header), ("sample", sample), ("columns", columns)],
        };

    public static Problem UnknownColumn(string parameter, string detail) =>
        new(400, "unknown_column", detail) { Parameter = parameter };

    public static Problem MissingColumn(string parameter, string detail) =>
        new(400, "missing_column", detail) { Parameter = parameter };

    public static Problem UnreadableColumn(string parameter, string detail) =>
        new(400, "unreadable_column", detail) { Parameter = parameter };
}
