using Pipeline.Features.Imports.Spreadsheets.Cells;
using Pipeline.Features.Imports.Spreadsheets.Columns;
using Pipeline.Features.Imports.Suggestions.Profiles;

namespace Pipeline.Features.Imports.Spreadsheets;

/// <summary>Assigns columns to fields: first from the parameters, then by column name.</summary>
sealed class TableColumns
{
    const int ShownMax = 30;

    readonly IReadOnlyList<string> _names;
    readonly string[] _normalized;
    readonly Dictionary<TableField, int> _indexes = [];
    readonly HashSet<TableField> _guessed = [];
    readonly bool _isPlain;

    /// <summary>The first-name and last-name columns, which are combined into one name.</summary>
    (int First, int Last)? _nameParts;

    /// <summary>The columns whose durations add up, each with its unit. Empty unless there are several.</summary>
    readonly OrderedDictionary<int, DurationUnit?> _parts = [];

    /// <param name="names">The header row, or a candidate for it.</param>
    /// <param name="isPlain">
    /// Whether to go by English names alone, and to take no id next to a column <c>name</c>. Row keys depend on the
    /// differences between the two results.
    /// </param>
    public TableColumns(IReadOnlyList<string> names, TableMapping mapping, bool isPlain = false)
    {
        (_names, _normalized, _isPlain) = (names, [.. names.Select(ColumnNames.Normalize)], isPlain);
        foreach (var field in TableFields.All)
            if (mapping.ColumnOf(field) is { Length: > 0 } name)
                Choose(field, name, mapping);
        var plain = isPlain ? null : new TableColumns(names, mapping, isPlain: true);
        // If English names and defaults give the person, project and date, a Chinese name doesn't replace the first two.
        bool WouldMoveWork(string name) =>
            plain is { Problem: null }
            && mapping.DayCells is null
            && ColumnNames
                .Of(TableField.UserId)
                .Concat(ColumnNames.Of(TableField.ProjectId))
                .Any(n => n.Contains(name));
        if (!isPlain)
            _normalized =
            [
                .. names.Select(ChineseNames.Normalize).Select((n, i) => WouldMoveWork(n) ? _normalized[i] : n),
            ];
        JoinNames();
        foreach (var field in TableFields.All)
            if (mapping.ColumnOf(field) is null)
                Detect(field);
        Guess(mapping);
        HasRowNumbers =
            plain is not null
            && Has(TableField.Id)
            && mapping.ColumnOf(TableField.Id) is null
            && (!plain.Has(TableField.Id) || NormalizedName(TableField.UserId) == ColumnNames.Name);
        StatusIndex = IndexOf(TableField.Status);
        if (!Has(TableField.TaskId) && mapping.DefaultOf(TableField.TaskId) is null)
            DropStatus(mapping);
        if (!Has(TableField.Timestamp) && !Has(TableField.Start))
            ReportMissing(TableField.Timestamp, "");
        foreach (var field in (TableField[])[TableField.UserId, TableField.ProjectId])
            if (!Has(field) && mapping.DefaultOf(field) is null)
                ReportMissing(field, $" To use one value for all rows, add default_{field.Parameter()}=NAME instead.");
    }

    /// <summary>The first missing, unknown or ambiguous column.</summary>
    public Problem? Problem { get; private set; }

    /// <summary>The number of fields that have a column.</summary>
    public int Count => _indexes.Count;

    /// <summary>The unit in the duration column's name.</summary>
    public DurationUnit? Unit => ColumnGuesses.UnitIn(NormalizedName(TableField.Duration));

    /// <summary>Whether the date is when the work ended. A column named <c>date</c> is when it started.</summary>
    public bool DateIsEndDate =>
        NormalizedName(TableField.Timestamp) is var name
        && (ColumnNames.IsEndTime(name) || name.Split(' ').Any(word => word is "stop" or "out"));

    /// <summary>Whether the duration column is just named <c>time</c>, which could also mean the time of day.</summary>
    public bool DurationMayBeTimeOfDay =>
        _indexes.TryGetValue(TableField.Duration, out var index) && _normalized[index] == ColumnNames.Time;

    /// <summary>The status column, even if it isn't used because the table has no tasks.</summary>
    public int? StatusIndex { get; }

    /// <summary>
    /// Whether the id column holds row numbers, which help to find changed rows but aren't part of their keys. That is
    /// the case next to a column <c>name</c>, and in a column with a Chinese name. Such numbers may shift or restart.
    /// </summary>
    public bool HasRowNumbers { get; }

    /// <summary>The field that holds the day of a row.</summary>
    public TableField DateField => Has(TableField.StartDate) ? TableField.StartDate : TableField.Timestamp;

    public int? IndexOf(TableField field) => _indexes.TryGetValue(field, out var index) ? index : null;

    public bool Has(TableField field) => _indexes.ContainsKey(field);

    /// <summary>Whether the field's column was only guessed, so that it is left out if its values don't fit.</summary>
    public bool IsGuessed(TableField field) => _guessed.Contains(field);

    /// <returns>Empty if the field has no column.</returns>
    public string NormalizedName(TableField field) =>
        _indexes.TryGetValue(field, out var index) ? _normalized[index] : "";

    public IEnumerable<TableField> FieldsAt(int index)
    {
        var first =
            index == _nameParts?.Last ? _nameParts?.First
            : _parts.ContainsKey(index) ? _indexes[TableField.Duration]
            : index;
        return _indexes.Where(p => p.Value == first).Select(p => p.Key);
    }

    /// <summary>How a parameter refers to a column: by its name if that is clear, and otherwise by its number.</summary>
    public string IdOf(int index) =>
        _names.ElementAtOrDefault(index) is { Length: > 0 } name
        && name == NearNames.Shown(name.Trim())
        && !name.Contains(',')
        && IndexesOf(name) is [_]
            ? name
            : $"{index + 1}";

    /// <summary>Whether the duration is the sum of several columns.</summary>
    public bool HasParts => _parts.Count > 0;

    /// <summary>Adds its column's unit to a part of the duration. Any other cell stays as it is.</summary>
    public string WithUnit(int index, string text) =>
        !_parts.TryGetValue(index, out var unit) || ColumnProfile.ToDuration(text) is not { } duration ? text
        : duration.IsNumber ? $"{InformalDurations.ToStandard(text) ?? text} {unit?.Name}".TrimEnd()
        : duration.Milliseconds(unit, DecimalSign.Unknown) is { } ms ? FormattableString.Invariant($"{ms:0} ms")
        : text;

    public string NameOf(TableField field) => NearNames.Shown(_names[_indexes[field]]);

    /// <returns>Empty if the column doesn't exist or the cell is empty.</returns>
    public string Cell(TableField field, IReadOnlyList<string> cells)
    {
        string At(int index) => index < cells.Count ? cells[index] : "";
        return !_indexes.TryGetValue(field, out var index) ? ""
            : index == _nameParts?.First ? $"{At(index)} {At(_nameParts.Value.Last)}".Trim()
            : field == TableField.Duration && HasParts ? Sum(_parts.Keys.Select(i => WithUnit(i, At(i))))
            : field == TableField.Status ? ChineseText.Status(At(index))
            : At(index);
    }

    /// <returns>A duration such as <c>8 h 30 min</c>, or else the first part that can't be added.</returns>
    static string Sum(IEnumerable<string> cells)
    {
        var parts = cells.Where(text => text.Length > 0).ToList();
        return parts.Find(text => ParsedDuration.Parse(text) is not { NeedsUnit: false }) ?? string.Join(' ', parts);
    }

    /// <summary>
    /// Timesheets also have a status, such as <c>approved</c>. It is a task status only if the table has tasks.
    /// </summary>
    void DropStatus(TableMapping mapping)
    {
        if ((mapping.ColumnOf(TableField.Status) ?? mapping.DefaultOf(TableField.Status)) is { Length: > 0 })
            ReportMissing(TableField.TaskId, " It is required because a status belongs to a task.");
        _indexes.Remove(TableField.Status);
        _indexes.Remove(TableField.Reviewer);
    }

    /// <summary>
    /// Finds columns by exact name, by normalized name, or by number, since two columns may share a name.
    /// </summary>
    public int[] IndexesOf(string name)
    {
        if (Indexes(i => _names[i] == name) is { Length: > 0 } exact)
            return exact;
        var normalized = ColumnNames.Normalize(name);
        if (normalized.Length > 0 && Indexes(i => _normalized[i] == normalized) is { Length: > 0 } similar)
            return similar;
        return
            int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            && number > 0
            && number <= _names.Count
            ? [number - 1]
            : [];
    }

    int[] Indexes(Func<int, bool> matches) => [.. Enumerable.Range(0, _names.Count).Where(matches)];

    /// <summary>
    /// If there is no column for the full name, treats the first-name and last-name columns as one name column.
    /// </summary>
    void JoinNames()
    {
        int[] Free(string[] names) => Indexes(i => !_indexes.ContainsValue(i) && names.Contains(_normalized[i]));
        if (
            _normalized.Contains(ColumnNames.Name)
            || (Free(ColumnNames.FirstNames), Free(ColumnNames.LastNames)) is not ([var first], [var last])
        )
            return;
        _nameParts = (first, last);
        _normalized[first] = ColumnNames.Name;
    }

    /// <summary>Applies a parameter. That of the duration may list several columns.</summary>
    void Choose(TableField field, string name, TableMapping mapping)
    {
        if (field != TableField.Duration || _names.Contains(name) || !name.Contains(','))
        {
            Assign(field, IndexesOf(name), name);
            return;
        }
        foreach (var part in name.Split(',', StringSplitOptions.TrimEntries))
        {
            Assign(field, IndexesOf(part), part);
            if (IndexesOf(part) is [var index])
                _parts[index] = NameHints.UnitIn(_names[index]) ?? mapping.Unit ?? _parts.Values.FirstOrDefault();
        }
    }

    void Detect(TableField field)
    {
        // Next to a column called "name", an id column usually identifies the person, not the row.
        bool MayBePersonId(int index) =>
            field == TableField.Id
            && NormalizedName(TableField.UserId) == ColumnNames.Name
            && (_isPlain || _normalized[index] is "id" or "uuid");
        // A column such as "Employee?" holds yes or no, not a name.
        bool IsFree(int index) =>
            !_indexes.ContainsValue(index)
            && !MayBePersonId(index)
            && !(field.IsUserOrProject() && _names[index].TrimEnd().EndsWith('?'));
        if (
            field == TableField.Duration
            && Indexes(i => IsFree(i) && ColumnNames.UnitOf(_normalized[i]) is not null) is { Length: > 0 } withUnit
        )
            Assign(field, withUnit, "");
        else if (
            ColumnNames
                .Of(field)
                .Select(words => Indexes(i => IsFree(i) && words.Contains(_normalized[i])))
                .FirstOrDefault(indexes => indexes.Length > 0) is
            { } indexes
        )
            Assign(field, indexes, "");
    }

    /// <summary>Fills the remaining fields. If two columns fit equally well, neither is used.</summary>
    void Guess(TableMapping mapping)
    {
        bool IsOpen(TableField field) => !Has(field) && mapping.ColumnOf(field) is null;
        bool Fits(TableField field, int index) =>
            !_indexes.ContainsValue(index)
            && (ColumnGuesses.Fits(field, _normalized[index]) || ColumnGuesses.FitsWithoutFormat(field, _names[index]));
        foreach (var field in TableFields.All)
            if (IsOpen(field) && IsUseful(field) && Indexes(i => Fits(field, i)) is [var index])
            {
                _indexes[field] = index;
                _guessed.Add(field);
            }
        // Next to a start date, "End time" is a time of day and not the row's date.
        if (
            Has(TableField.StartDate)
            && IsOpen(TableField.TimeOfDay)
            && mapping.ColumnOf(TableField.Timestamp) is null
            && NormalizedName(TableField.Timestamp) is "end time" or "end"
            && _indexes.Remove(TableField.Timestamp, out var end)
        )
            _indexes[TableField.TimeOfDay] = end;
        if (Has(TableField.BreakStart) != Has(TableField.BreakEnd))
        {
            var (found, missing) = Has(TableField.BreakStart)
                ? (TableField.BreakStart, TableField.BreakEnd)
                : (TableField.BreakEnd, TableField.BreakStart);
            if (_guessed.Remove(found))
                _indexes.Remove(found);
            else
                ReportMissing(missing, $" It is required with {found.Parameter()}.");
        }
    }

    bool IsUseful(TableField field) =>
        field switch
        {
            // Next to a plain date, a start date is more likely that of a project or a contract.
            TableField.StartDate => Has(TableField.Start) && (!Has(TableField.Timestamp) || DateIsEndDate),
            TableField.BreakStart or TableField.BreakEnd => !Has(TableField.Break),
            // In a list of single tasks or objects, "Pages" or "Keypoints" describes each one and doesn't count them.
            TableField.Count => !ListsTasks && !ListsObjects,
            _ => true,
        };

    bool ListsTasks =>
        Has(TableField.TaskId) && !Has(TableField.Status) && !Has(TableField.Duration) && !Has(TableField.Start);

    bool ListsObjects =>
        Has(TableField.AnnotationType) && NormalizedName(TableField.Timestamp) is not ("" or "date" or "day");

    void Assign(TableField field, int[] indexes, string name)
    {
        // Any further column of hours must agree with this one, or it causes a question.
        if (field == TableField.Duration && name == "" && !_isPlain)
            indexes = [indexes.MinBy(i => (_normalized[i].Contains("total"), ChineseText.HasHan(_names[i]), i))];
        var parameter = field.Parameter();
        if (indexes.Length > 0)
            _indexes[field] = indexes[0];
        var candidates = string.Join(" and ", indexes.Select(p => $"{NearNames.Shown(_names[p])} ({p + 1})"));
        if (indexes.Length > 1)
            Problem ??= TableProblems.Ambiguous(
                parameter,
                $"More than one column could be {parameter}: {candidates}. Choose one by name or number, for "
                    + $"example with the parameter {parameter}={indexes[0] + 1}."
            );
        else if (indexes.Length == 0)
            Problem ??= TableProblems.UnknownColumn(
                parameter,
                $"The table has no column {NearNames.Shown(name)}, which the parameter {parameter} refers to. "
                    + ListColumns()
            );
    }

    void ReportMissing(TableField field, string hint) =>
        Problem ??= TableProblems.MissingColumn(
            field.Parameter(),
            $"No column was recognized as {field.Parameter()}. Add the parameter {field.Parameter()}=COLUMN to "
                + $"choose one.{hint} {ListColumns()}"
        );

    string ListColumns() =>
        "The columns are: "
        + string.Join(", ", _names.Where(n => n.Length > 0).Take(ShownMax).Select(NearNames.Shown))
        + ".";
}
