using System.Text.RegularExpressions;
using Pipeline.Features.Imports.Spreadsheets.Cells;

namespace Pipeline.Features.Imports.Spreadsheets.Columns;

/// <summary>
/// Patterns for the fields for which <see cref="ColumnNames"/> finds no column. They match normalized names. A pattern
/// lists every word that it allows, because names such as <c>Video seconds</c> and <c>Planned hours</c> aren't working
/// time.
/// </summary>
static partial class ColumnGuesses
{
    const string Units = "hours?|hrs?|h|minutes?|mins?|m|seconds?|secs?|s|milliseconds?|msecs?|ms",
        Breaks = "(unpaid |total )?((lunch|meal) break|break|lunch|meal|pause|rest)",
        Punch = "(clock|check|punch|sign|log)(g?ed)? ?",
        Work =
            "time|duration|in|to|of|on|no|number|spent|taken|worked|work|working|label|labell?ing|annotate|annotation|"
            + "annotating|complete|completion|total|elapsed|lead|task|logged|tracked|active|actual|net|decimal|regular",
        Thing =
            "image|frame|task|item|document|doc|file|page|clip|video|photo|picture|sample|record|sentence|unit|label|"
            + "object|annotation|box|bbox|polygon|mask|shape|cuboid|keypoint|span",
        Done = "annotated|labell?ed|completed|done|drawn|processed|finished|created|tagged|submitted";

    public static bool Fits(TableField field, string name) =>
        field switch
        {
            TableField.Timestamp => Date().IsMatch(name),
            TableField.Start => Start().IsMatch(name),
            TableField.TimeOfDay => End().IsMatch(name),
            TableField.StartDate => name is "start date" or "date in" or "from date" or "clock in date",
            TableField.Duration => Duration().IsMatch(name) && (UnitIn(name) is not null || TimeSpent().IsMatch(name)),
            TableField.Count => Count().IsMatch(name),
            TableField.Break => Break().IsMatch(name),
            TableField.BreakStart => BreakStart().IsMatch(name),
            TableField.BreakEnd => BreakEnd().IsMatch(name),
            TableField.HoursType => name is "hours type" or "hour type" or "time type" or "entry type" or "pay type",
            _ => false,
        };

    /// <summary>The only unit in a name such as <c>seconds to label</c>, or null.</summary>
    public static DurationUnit? UnitIn(string name)
    {
        if (ClockFormat().Match(name) is { Success: true } format)
            return format.Groups["hours"].Success ? DurationUnit.Hours : DurationUnit.Minutes;
        var words = name.Split(' ');
        // A single letter is a unit only at the end. "Worker's time" is normalized to "worker s time", where s doesn't
        // mean seconds.
        return
            words
                .Where((word, i) => word.Length > 1 || i == words.Length - 1)
                .Select(DurationUnit.Find)
                .OfType<DurationUnit>()
                .ToList()
                is [var unit]
            ? unit
            : ColumnNames.UnitOf(name);
    }

    /// <summary>
    /// Whether the name is a known one followed by a note on its format, such as <c>Start (hh:mm)</c>. Pass the name as
    /// it is written, and not normalized.
    /// </summary>
    public static bool FitsWithoutFormat(TableField field, string name) =>
        (field.IsTime() || field is TableField.Duration or TableField.Break)
        && FormatNote().Match(name) is { Success: true } note
        && note.ValueSpan.Contains(':') == field is not (TableField.Timestamp or TableField.StartDate)
        && ColumnNames.Normalize(name[..note.Index]) is not ColumnNames.Time and var rest
        && (Fits(field, rest) || ColumnNames.Of(field).Any(names => names.Contains(rest)));

    /// <summary>Whether the name has a word such as <c>images</c> or <c>annotated</c>.</summary>
    public static bool MentionsWork(string name) => WorkWord().IsMatch(name);

    public static bool MentionsObject(string name) => name is "annotation id" or "object id";

    /// <summary>Whether the name is that of a price or a speed, such as <c>boxes per hour</c>.</summary>
    public static bool IsRate(string name) =>
        name.Contains("per h", StringComparison.Ordinal) || name.Split(' ').Contains("rate");

    [GeneratedRegex(
        "^((work|shift|entry|stop|clock out) date|date (worked|out)"
            + "|(submit|submission|submitted|completion) (time|date|on))$"
    )]
    private static partial Regex Date();

    [GeneratedRegex(
        $"^(({Punch}[io]n|(time )?in|(shift|work) start|begin|accept(ance)?|arrived|arrival)( time| at)?"
            + "|start(ed)? (at|on|date ?time|timestamp))$"
    )]
    private static partial Regex Start();

    [GeneratedRegex(
        $"^(({Punch}(out|off)|(time )?out|(shift|work) end|stop|stopped|finish|ended|left|departure)( time| at)?"
            + "|end (at|date ?time|timestamp))$"
    )]
    private static partial Regex End();

    [GeneratedRegex($"^(?!min )(({Work}|{Units})( |$))+$")]
    private static partial Regex Duration();

    [GeneratedRegex(@"\bduration\b|(total|label\w*|annotat\w+|active|task) time|time (worked|to|on|logged|tracked)")]
    private static partial Regex TimeSpent();

    [GeneratedRegex(
        $"^(total )?((number|no|num|n) )?(of )?(({Done}) )?(bounding )?"
            + $"(({Thing})e?s|entities|({Thing})(e?s)? count)( ({Done}|total))?$"
    )]
    private static partial Regex Count();

    [GeneratedRegex($"^({Breaks}( time| duration| length)?(( in)? ({Units}))?|breaks( in)? ({Units}))$")]
    private static partial Regex Break();

    [GeneratedRegex($"^({Breaks} (start|begin|from|out)( time)?|start (of )?{Breaks})$")]
    private static partial Regex BreakStart();

    [GeneratedRegex($"^({Breaks} (end|stop|to|until|in)( time)?|end (of )?{Breaks})$")]
    private static partial Regex BreakEnd();

    [GeneratedRegex($@"\b(({Thing}|point|row)e?s|entities|{Done})\b")]
    private static partial Regex WorkWord();

    [GeneratedRegex(@"\b((?<hours>hh?) mm( ss)?|mm ss)$")]
    private static partial Regex ClockFormat();

    [GeneratedRegex(@"[(\[](hh?:mm(:ss)?|mm:ss|[dmy]{1,4}([-/.][dmy]{1,4}){2})[)\]]$", RegexOptions.IgnoreCase)]
    private static partial Regex FormatNote();
}
