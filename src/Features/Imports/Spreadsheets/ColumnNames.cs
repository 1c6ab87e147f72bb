using Pipeline.Features.Imports.Spreadsheets.Cells;

namespace Pipeline.Features.Imports.Spreadsheets;

/// <summary>
/// The column names that identify each field. A new name could change the keys of stored rows, so add it to
/// <see cref="Features.Imports.Spreadsheets.Columns.ColumnGuesses"/>.
/// </summary>
static class ColumnNames
{
    /// <summary>
    /// A column whose meaning depends on the other columns. Next to a user id, it is the user's display name.
    /// </summary>
    public const string Name = "name";

    /// <summary>A column whose meaning depends on its cells. It is either a duration or a time of day.</summary>
    public const string Time = "time";

    public static readonly string[] FirstNames = Synonyms("first name, firstname, forename, given name, vorname"),
        LastNames = Synonyms("last name, lastname, surname, family name, nachname");

    /// <summary>
    /// Groups of synonyms, in order of priority. The first group that matches a column wins. If it matches two columns,
    /// the user has to choose.
    /// </summary>
    static readonly Dictionary<TableField, string[][]> Groups = new()
    {
        [TableField.UserId] =
        [
            Synonyms("user id, annotator id, worker id, labeler id, labeller id, employee id"),
            Synonyms("user, username, annotator, worker, labeler, labeller, employee, person, member, operator"),
            Synonyms("annotated by, labeled by, labelled by, completed by, done by, created by, assignee, who"),
            Synonyms("email, e mail, mail, email address, user email"),
            Synonyms("user name, annotator name, worker name, employee name, full name"),
            Synonyms(Name),
        ],
        [TableField.UserName] = InOrder(
            "user name, annotator name, worker name, employee name, full name, name, annotator, worker, employee"
        ),
        [TableField.ProjectId] = InOrder("project id, project, project name, project title, dataset"),
        [TableField.ProjectName] = InOrder("project name, project title, project"),
        [TableField.TaskId] = InOrder(
            "task id, task, task name, job id, image id, image, image name, file name, filename, file, "
                + "document id, document"
        ),
        [TableField.Id] = InOrder("row id, record id, entry id, annotation id, object id, event id, uuid, id"),
        [TableField.Timestamp] =
        [
            Synonyms("timestamp, date, date time, datetime, date and time"),
            .. InOrder("end date, finished at, finished on, finished, completed at, completed on, completed"),
            .. InOrder("submitted at, ended at, end time, end, day, created at, created on, created, updated at, time"),
        ],
        [TableField.Start] = InOrder("start time, started at, start, started, begin, began at, from, start date"),
        [TableField.Duration] = InOrder(
            "duration, time spent, working time, work time, lead time, time taken, elapsed, effort, time"
        ),
        [TableField.TimeOfDay] = InOrder(
            "time of day, end time, ended at, end, finished at, finished, to, until, time"
        ),
        [TableField.Count] =
        [
            Synonyms("count, annotation count, object count, number of annotations, number of objects"),
            Synonyms("annotations, objects"),
            Synonyms("boxes, polygons, masks, shapes, labels"),
            Synonyms("quantity, qty"),
        ],
        [TableField.AnnotationType] = InOrder(
            "annotation type, object type, shape type, shape, type, label, class, category"
        ),
        [TableField.Status] = InOrder("task status, status, state"),
        [TableField.Reviewer] = InOrder("reviewer id, reviewer, reviewed by, checked by, approved by"),
    };

    /// <summary>
    /// The words that may accompany a unit in a duration column's name: <c>total hours</c>, <c>time (min)</c>.
    /// </summary>
    static readonly string[] DurationWords =
    [
        "",
        .. Synonyms("duration, time, time spent, spent, worked, work, working, working time, work time"),
        .. Synonyms("total, total time, lead time, effort, elapsed, taken, time taken"),
    ];

    static readonly string[] Totals = Synonyms(
        "total, totals, subtotal, gesamt, summe, gesamtsumme, zwischensumme, ergebnis, gesamtergebnis"
    );

    /// <summary>These are also personal names, so they mark a total only if they are the whole cell.</summary>
    static readonly string[] AmbiguousTotals = Synonyms("sum, average, avg, mean, durchschnitt, mittelwert");

    public static IReadOnlyList<string[]> Of(TableField field) => Groups.GetValueOrDefault(field, []);

    static string[] Synonyms(string names) => names.Split(", ");

    static string[][] InOrder(string names) => [.. Synonyms(names).Select(n => new[] { n })];

    /// <summary>
    /// Reduces a name to lowercase words: <c>Finished at:</c>, <c>finished_at</c> and <c>finishedAt</c> are the same.
    /// </summary>
    public static string Normalize(string column)
    {
        var words = new System.Text.StringBuilder();
        foreach (var (i, c) in column.Index())
        {
            if (
                i > 0
                && (!char.IsLetterOrDigit(c) || (char.IsUpper(c) && char.IsLower(column[i - 1])))
                && words is { Length: > 0 }
                && words[^1] != ' '
            )
                words.Append(' ');
            if (char.IsLetterOrDigit(c))
                words.Append(char.ToLowerInvariant(c));
        }
        return words.ToString().TrimEnd();
    }

    public static bool IsEndTime(string normalized) =>
        normalized.Split(' ').Any(word => word is "end" or "ended" or "finished" or "completed");

    /// <summary>
    /// Whether a user cell is really the label of a total row: <c>Total</c>, <c>Grand total</c>, <c>ada Total</c>.
    /// </summary>
    public static bool IsTotal(string person) =>
        Normalize(person) is var normalized
        && (AmbiguousTotals.Contains(normalized) || Totals.Contains(normalized.Split(' ')[^1]));

    /// <summary>Whether a cell contains a word that labels a total row. Dates never do.</summary>
    public static bool HasTotal(string text) =>
        !char.IsDigit(text[0])
        && Normalize(text).Split(' ').Any(w => Totals.Contains(w) || AmbiguousTotals.Contains(w));

    /// <summary>The unit in a duration column's name, or null for any other name.</summary>
    public static DurationUnit? UnitOf(string normalized)
    {
        var words = normalized.Split(' ');
        var units = words.Select(DurationUnit.Find).OfType<DurationUnit>().ToList();
        return
            units.Count == 1 && DurationWords.Contains(string.Join(' ', words.Where(w => DurationUnit.Find(w) is null)))
            ? units[0]
            : null;
    }
}
