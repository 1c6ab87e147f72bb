namespace Pipeline.Cli.Demo.Shared;

/// <summary>A subset of a user's statistics from the API. Times are in seconds.</summary>
sealed record PersonsWork(
    string UserId,
    bool Known,
    long AnnotationsCompleted,
    long Items,
    double ActiveTimeS,
    double SessionTimeS,
    double IdleTimeS
);

/// <summary>Formats people's statistics as a short table with a totals row, at most 80 characters wide.</summary>
static class WeekTable
{
    /// <summary>
    /// The maximum number of rows for people. In a larger team, the last row combines the remaining people.
    /// </summary>
    public const int PeopleMax = 7;

    const double SecondsPerHour = 3600;

    public static IEnumerable<string> Lines(IReadOnlyList<PersonsWork> people)
    {
        yield return Line("simulated", "objects", "objects per", "tasks", "hours", "idle time");
        yield return Line("person", "done", "active hour", "done", "active", "%");
        var most = people
            .OrderByDescending(person => person.AnnotationsCompleted)
            .Take(people.Count > PeopleMax ? PeopleMax - 1 : PeopleMax)
            .ToHashSet();
        foreach (var person in people.Where(most.Contains))
            yield return Line(person.UserId, person);
        if (people.Count > most.Count)
            yield return Line(
                $"{people.Count - most.Count} others",
                Sum(people.Where(person => !most.Contains(person)))
            );
        yield return Line("total", Sum(people));
    }

    /// <summary>Adds up the totals, so that combined rates are computed from sums instead of being averaged.</summary>
    static PersonsWork Sum(IEnumerable<PersonsWork> people) =>
        people.Aggregate(
            (a, b) =>
                new PersonsWork(
                    "",
                    true,
                    a.AnnotationsCompleted + b.AnnotationsCompleted,
                    a.Items + b.Items,
                    a.ActiveTimeS + b.ActiveTimeS,
                    a.SessionTimeS + b.SessionTimeS,
                    a.IdleTimeS + b.IdleTimeS
                )
        );

    static string Line(string who, PersonsWork work) =>
        Line(
            who,
            $"{work.AnnotationsCompleted}",
            Ratio(work.AnnotationsCompleted * SecondsPerHour, work.ActiveTimeS),
            $"{work.Items}",
            $"{work.ActiveTimeS / SecondsPerHour:0.0}",
            Ratio(work.IdleTimeS * 100, work.SessionTimeS)
        );

    static string Ratio(double part, double whole) => whole > 0 ? $"{part / whole:0}" : "-";

    static string Line(string who, string objects, string pace, string tasks, string hours, string idle) =>
        $"{who, -16}{objects, 9}{pace, 13}{tasks, 9}{hours, 9}{idle, 11}";
}
