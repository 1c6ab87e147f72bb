using Pipeline.Features.Imports.Spreadsheets;
using Pipeline.Features.Imports.Spreadsheets.Columns;
using Pipeline.Features.Imports.Spreadsheets.Layout;
using Pipeline.Features.Imports.Suggestions.Profiles;

namespace Pipeline.Features.Imports.Suggestions.Work;

/// <summary>Adds the parameters with which the importer reads the columns of a <see cref="WorkGuess"/>.</summary>
sealed class WorkParameters(MappingDraft draft, WorkGuess guess)
{
    readonly TableProfile _table = draft.Table;

    /// <summary>
    /// The column for each field, or null for none, and the name hints that confirm the choice. A column without those
    /// hints gets a doubt.
    /// </summary>
    readonly Dictionary<TableField, (ColumnProfile? Column, NameHint Hints)> _fields = [];

    /// <summary>The columns that the importer would use with the parameters chosen so far.</summary>
    TableColumns Current => new(_table.Rows.Columns, draft.Mapping);

    public void Add()
    {
        _fields[TableField.UserId] = (guess.Person, NameHint.Person | NameHint.Name);
        _fields[TableField.ProjectId] = (guess.Project, NameHint.Project);
        if (!guess.HasDayColumns && TablePreset.Find(_table.Rows.Columns) is null)
        {
            FindTimes();
            FindAmounts();
        }
        // Add column parameters only if detection by name gives a different result. Unneeded parameters could change
        // the keys of rows that are already stored.
        if (
            _fields.Any(f => f.Value.Column != guess.Named(f.Key) || f.Value.Column?.HasCompactTimes == true)
            || guess.Fields.Problem?.Code == "ambiguous_table"
        )
            ChooseColumns();
        AddPersonAndProject();
        AddFormats();
        PreventObjects();
    }

    void FindTimes()
    {
        var (date, start, end) = (guess.Times.Date, guess.Times.Start, guess.Times.End);
        var (timestamp, timeOfDay) = (guess.Named(TableField.Timestamp), guess.Named(TableField.TimeOfDay));
        // If a row has one time and a duration, the time is the start, unless its name says otherwise. A full timestamp
        // next to a date column is ignored, because it is usually when a form was submitted.
        if (
            !guess.Times.HasSpan
            && guess.Times.Clocks.FirstOrDefault(c => c == date || !c.HasDates || c.Has(NameHint.Start | NameHint.End))
                is { } clock
        )
        {
            if (
                guess.Hours is not null
                && !clock.Has(NameHint.End)
                && clock != timeOfDay
                && !(clock == date && clock == timestamp)
            )
                (start, date) = (clock, clock == date ? null : date);
            else if (clock != date)
                end = clock;
        }
        // Keep the columns that were detected by name if they agree with the guess. That detection also supports
        // separate start and end dates, and an end with its date in the same cell.
        var keepsNames =
            start is not null
            && (start, end) == (guess.Named(TableField.Start), timeOfDay ?? timestamp)
            && (date is null ? start.HasDates : date == guess.Named(guess.Fields.DateField))
            && timestamp?.HasDates != false;
        _fields[TableField.Timestamp] = (
            keepsNames ? timestamp : date,
            NameHint.Date | NameHint.Time | NameHint.Start | NameHint.End
        );
        _fields[TableField.StartDate] = (keepsNames ? guess.Named(TableField.StartDate) : null, NameHint.Date);
        _fields[TableField.Start] = (start, NameHint.Start);
        _fields[TableField.TimeOfDay] = (keepsNames ? timeOfDay : end, NameHint.End);
    }

    void FindAmounts()
    {
        var times = guess.Times;
        _fields[TableField.Duration] = (guess.Hours?.Column, NameHint.Duration | NameHint.Time);
        _fields[TableField.Count] = (guess.Count, NameHint.Count);
        // A duration usually excludes the break already.
        if (guess.Hours is not null || !times.HasSpan)
            return;
        var length = _table
            .Columns.Except(times.Clocks)
            .Where(c => c.Has(NameHint.Break) && !c.Has(NameHint.Count))
            .FirstOrDefault(c => c.Share(text => ColumnProfile.ToDuration(text) is not null) > 0.5);
        // Keep a break column that was detected by name, even if it has only values such as "none".
        length ??= guess.Named(TableField.Break) is { Content: Content.Empty or Content.Words } named ? named : null;
        _fields[TableField.BreakStart] = (times.BreakStart, NameHint.Break);
        _fields[TableField.BreakEnd] = (times.BreakEnd, NameHint.Break);
        _fields[TableField.Break] = (times.BreakStart is null ? length : null, NameHint.Break);
    }

    void ChooseColumns()
    {
        foreach (var (field, (column, hints)) in _fields)
            // A parameter can't name a first-name and a last-name column together.
            if (column is not null && _table.Columns.Count(c => guess.Fields.FieldsAt(c.Index).Contains(field)) < 2)
                draft.Choose(field.Parameter(), column, column == guess.Named(field) ? null : hints);
        foreach (var (field, (column, _)) in _fields)
            if (column is null && Current.Has(field))
                draft.Set(field.Parameter(), "");
    }

    void AddPersonAndProject()
    {
        var (person, project) = (guess.Person, guess.Project);
        // Another column is ambiguous only if it groups the rows differently. An id and a name that always go together
        // identify the same person.
        bool Differs(ColumnProfile other) =>
            other.Has(NameHint.Person | NameHint.Name)
            && _table.Uniqueness(person, other) > Math.Min(_table.Uniqueness(person), _table.Uniqueness(other));
        if (person is null)
            draft.DefaultPerson();
        else if (guess.People.Find(Differs) is { } other)
            draft.Doubts.Add(
                new("guessed_column", $"The column {other.Shown} could also tell people apart.", "user_id")
            );
        // No default is needed if the project is filled in as often as the person or the date, because empty cells then
        // take the value above them.
        var rows = Math.Min(
            person?.Values.Count ?? int.MaxValue,
            (guess.Times.Date ?? guess.Times.Start)?.Values.Count ?? 0
        );
        if (project is null || project.Values.Count < rows)
            draft.DefaultProject(isOwn: false);
    }

    void AddFormats()
    {
        if (guess.Hours is { NeedsUnit: true } hours && (Current.Unit ?? draft.WithPreset.Unit) is null)
        {
            var doubt =
                $"The column {hours.Column.Shown} has no unit, so it was guessed from the size of the numbers. Set "
                + "duration_unit to change this.";
            draft.Set("duration_unit", hours.Unit.Name, hours.IsUnitGuessed ? doubt : null);
        }
        if (guess.Times.Date is { HasCompactTimes: true } compact)
            DateGuesses.SetOrder(draft, compact);
        if (guess.Times.Date is not { Content: Content.DatesWithoutYear } date)
            return;
        if (date.Share(text => Shorthand.WithoutYear(text) is null) > 0.5)
            DateGuesses.SetOrder(draft, date);
        DateGuesses.SetMonth(draft, date);
    }

    /// <summary>
    /// Sets <c>default_count=0</c> for a timesheet. Otherwise, each row with a type or a time of day would count as one
    /// annotation.
    /// </summary>
    void PreventObjects()
    {
        var columns = Current;
        var becomesObjects =
            columns.Has(TableField.AnnotationType)
            || _table.At(columns.IndexOf(TableField.Timestamp))?.Content == Content.DatesAndTimes
            || (columns.Has(TableField.TimeOfDay) && !columns.Has(TableField.Start));
        var leavesTimes = _table.Columns.Any(c => c.HasTimes && !columns.FieldsAt(c.Index).Any());
        var isCounted = guess.Count is not null || draft.WithPreset.DefaultOf(TableField.Count) is not null;
        if (becomesObjects && !isCounted && (guess.IsTimesheet || leavesTimes))
            draft.Set("default_count", "0");
    }
}
