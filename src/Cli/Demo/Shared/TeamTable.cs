namespace Pipeline.Cli.Demo.Shared;

/// <summary>A subset of a user's statistics from the API. Times are in seconds.</summary>
sealed record PersonTotals(
    string UserId,
    bool Known,
    long AnnotationsCompleted,
    long Items,
    double ActiveTimeS,
    double SessionTimeS,
    double IdleTimeS
);

/// <summary>Formats people's statistics as a short table with a totals row, at most 80 characters wide.</summary>
static class TeamTable
{
    /// <summary>The maximum number of rows for people. If the team is larger, the last one combines the rest.</summary>
    public const int MaxPeople = 7;

    const double SecondsPerHour = 3600;

    public static IEnumerable<string> Format(IReadOnlyList<PersonTotals> people)
    {
        yield return FormatRow("simulated", "objects", "objects per", "tasks", "hours", "idle time");
        yield return FormatRow("person", "done", "active hour", "done", "active", "%");
        var top = people
            .OrderByDescending(person => person.AnnotationsCompleted)
            .Take(people.Count > MaxPeople ? MaxPeople - 1 : MaxPeople)
            .ToHashSet();
        foreach (var person in people.Where(top.Contains))
            yield return FormatRow(person.UserId, person);
        if (people.Count > top.Count)
            yield return FormatRow(
                $"{people.Count - top.Count} others",
                Sum(people.Where(person => !top.Contains(person)))
            );
        yield return FormatRow("total", Sum(people));
    }

    /// <summary>Adds up the totals, so that combined rates are computed from sums instead of being averaged.</summary>
    static PersonTotals Sum(IEnumerable<PersonTotals> people) =>
        people.Aggregate(
            (a, b) =>
                new PersonTotals(
                    "",
                    true,
                    a.AnnotationsCompleted + b.AnnotationsCompleted,
                    a.Items + b.Items,
                    a.ActiveTimeS + b.ActiveTimeS,
                    a.SessionTimeS + b.SessionTimeS,
                    a.IdleTimeS + b.IdleTimeS
                )
        );

    static string FormatRow(string name, PersonTotals totals) =>
        FormatRow(
            name,
            $"{totals.AnnotationsCompleted}",
            Ratio(totals.AnnotationsCompleted * SecondsPerHour, totals.ActiveTimeS),
            $"{totals.Items}",
            $"{totals.ActiveTimeS / SecondsPerHour:0.0}",
            Ratio(totals.IdleTimeS * 100, totals.SessionTimeS)
        );

    static string Ratio(double part, double whole) => whole > 0 ? $"{part / whole:0}" : "-";

    static string FormatRow(string name, string objects, string rate, string tasks, string hours, string idle) =>
        $"{name, -16}{objects, 9}{rate, 13}{tasks, 9}{hours, 9}{idle, 11}";
}
