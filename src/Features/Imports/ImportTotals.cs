namespace Pipeline.Features.Imports;

/// <summary>An amount of work.</summary>
/// <param name="Hours">The sum of the durations. Unlike active time, it includes overlaps and outliers.</param>
/// <param name="Objects">The number of objects created.</param>
/// <param name="Tasks">The number of submissions.</param>
readonly record struct WorkTotal(int Events, double Hours, int Objects, int Tasks)
{
    internal WorkTotal Plus(WorkTotal other) =>
        new(Events + other.Events, Hours + other.Hours, Objects + other.Objects, Tasks + other.Tasks);

    internal WorkTotal Rounded() => this with { Hours = Math.Round(Hours, 6) };
}

/// <summary>The work of one person in a file. The numbers are those of <see cref="WorkTotal"/>.</summary>
/// <param name="UserId">Null for the sum of all people who aren't listed.</param>
/// <param name="Name">The display name, if the file has one.</param>
/// <param name="New">The part that wasn't imported earlier. Null if that wasn't checked.</param>
sealed record PersonTotal(
    string? UserId,
    string? Name,
    int Events,
    double Hours,
    int Objects,
    int Tasks,
    WorkTotal? New
);

/// <summary>Sums an import's events by person, so that users can compare the result with their file.</summary>
sealed class ImportTotals(string systemUser)
{
    public const int PeopleMax = 200;

    /// <summary>
    /// The events of one object are close together in a file, so older running totals can be dropped.
    /// </summary>
    const int RunningTotalsMax = 100_000;

    /// <summary>The key for all further people. No user id is empty.</summary>
    const string Others = "";

    readonly Dictionary<string, (WorkTotal All, WorkTotal New)> _people = [];
    readonly Dictionary<(string Project, string? Object), double> _runningTotals = [];
    readonly Dictionary<ImportedEvent, (string Person, WorkTotal Work)> _chunk = new(
        ReferenceEqualityComparer.Instance
    );

    /// <returns>The work of each event.</returns>
    public List<WorkTotal> Add(IReadOnlyList<ImportedEvent> chunk)
    {
        _chunk.Clear();
        List<WorkTotal> measured = new(chunk.Count);
        foreach (var e in chunk)
        {
            var work = Measure(e);
            measured.Add(work);
            if (e.UserId == systemUser)
                continue;
            var person = _people.Count < PeopleMax || _people.ContainsKey(e.UserId) ? e.UserId : Others;
            var before = _people.GetValueOrDefault(person);
            _people[person] = before with { All = before.All.Plus(work) };
            _chunk[e] = (person, work);
        }
        return measured;
    }

    /// <summary>Records which events of the latest chunk weren't imported earlier.</summary>
    public void MarkNew(IEnumerable<ImportedEvent> events)
    {
        foreach (var e in events)
            if (_chunk.TryGetValue(e, out var counted))
            {
                var before = _people[counted.Person];
                _people[counted.Person] = before with { New = before.New.Plus(counted.Work) };
            }
    }

    /// <param name="nameOf">Returns the display name of a user, or null.</param>
    /// <param name="isChecked">Whether all events were looked up among the stored ones.</param>
    public IReadOnlyList<PersonTotal> ToList(Func<string, string?> nameOf, bool isChecked) =>
        [
            .. from person in _people.OrderBy(p => p.Key == Others).ThenBy(p => p.Key, StringComparer.Ordinal)
            let all = person.Value.All.Rounded()
            select new PersonTotal(
                person.Key == Others ? null : person.Key,
                nameOf(person.Key),
                all.Events,
                all.Hours,
                all.Objects,
                all.Tasks,
                isChecked ? person.Value.New.Rounded() : null
            ),
        ];

    WorkTotal Measure(ImportedEvent e)
    {
        var type = e.Data["type"]?.ToString();
        return new WorkTotal(
            1,
            Math.Min(e.TotalMs is { } total ? Increase(e, total) : Duration(e), long.MaxValue) / 3_600_000,
            e.Type == EventType.Annotation && type == "create" ? 1 : 0,
            e.Type == EventType.TaskStatus && type is "submit" or "complete" && !e.IsRedundant ? 1 : 0
        );
    }

    /// <summary>
    /// The event's duration in milliseconds. It is 0 for an annotation that is longer than the heartbeat interval,
    /// because the table importer reports the same time as heartbeat events too, and it must count only once.
    /// </summary>
    public static double Duration(ImportedEvent e) =>
        double.TryParse(e.Data["duration"]?.ToJsonString(), CultureInfo.InvariantCulture, out var ms)
        && !(
            e.Type == EventType.Annotation
            && ms > Features.Imports.Spreadsheets.Rows.RowEvents.HeartbeatInterval.TotalMilliseconds
        )
            ? ms
            : 0;

    double Increase(ImportedEvent e, double total)
    {
        if (_runningTotals.Count == RunningTotalsMax)
            _runningTotals.Clear();
        var key = (e.ProjectId, e.Data["objectId"]?.ToString());
        var before = _runningTotals.GetValueOrDefault(key);
        // An event of the system user resets the running total, even to a lower value.
        _runningTotals[key] = e.UserId == systemUser ? total : Math.Max(before, total);
        return Math.Max(0, total - before);
    }
}
