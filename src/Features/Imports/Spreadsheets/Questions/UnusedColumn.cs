using System.Text.RegularExpressions;
using Pipeline.Features.Imports.Spreadsheets.Cells;
using Pipeline.Features.Imports.Spreadsheets.Columns;
using Pipeline.Features.Imports.Spreadsheets.Layout;
using Pipeline.Features.Imports.Suggestions.Profiles;

namespace Pipeline.Features.Imports.Spreadsheets.Questions;

/// <summary>Judges by its name and its cells whether an unused column holds working time, breaks or counts.</summary>
sealed partial class UnusedColumn
{
    readonly ColumnProfile _profile;
    readonly string _words;

    /// <param name="isPart">Whether it is under the same heading as the duration.</param>
    public UnusedColumn(int index, string name, bool isPart)
    {
        (_profile, _words, Unit) = (new(index, name, []), ChineseNames.Normalize(name), NameHints.UnitIn(name));
        (IsTotal, IsOvertime) = (TotalLabels.Of(name) != TotalLabel.None, Overtime().IsMatch(_words));
        NamesHours = isPart || IsOvertime || Has(NameHint.Duration) || Regular().IsMatch(_words);
        RepeatsHours = !isPart && !IsOvertime && (!_words.Contains(' ') || Neutral().IsMatch(_words));
        // Overtime of a week or on a holiday is still work.
        var kind = IsOvertime ? WeekOrHoliday().Replace(_words, " ") : _words;
        var isOther = Has(NameHint.Unrelated) || ColumnGuesses.IsRate(_words) || NotWorked().IsMatch(kind);
        IsBreak =
            Has(NameHint.Break)
            && !isOther
            && !Has(NameHint.Count)
            && !_words.StartsWith("paid ", StringComparison.Ordinal);
        MayHaveHours =
            !isOther
            && !Has(NameHint.Break)
            && (
                Unit is not null
                || !(Has(NameHint.Start | NameHint.End | NameHint.Date) || NotDuration().IsMatch(_words))
            )
            && (NamesHours || !Has(NameHint.Id | NameHint.Label | NameHint.Detail | NameHint.Count));
        MayCount =
            !isOther
            && !Has(NameHint.Break | NameHint.Duration | NameHint.Time | NameHint.Person | NameHint.Label)
            && !_words.EndsWith("id", StringComparison.Ordinal)
            && (Has(NameHint.Count) || ColumnGuesses.MentionsWork(_words));
    }

    public int Index => _profile.Index;

    public string Shown => _profile.Shown;

    public DurationUnit? Unit { get; }

    public bool NamesHours { get; }

    public bool IsTotal { get; }

    public bool IsOvertime { get; }

    public bool IsBreak { get; }

    public bool MayCount { get; }

    /// <summary>Whether its name is another word for all of a row's hours, as opposed to one kind of them.</summary>
    public bool RepeatsHours { get; }

    /// <summary>False once a cell has shown that a column with a vague name holds something else.</summary>
    public bool MayHaveHours { get; private set; }

    public bool Has(NameHint hints) => _profile.Has(hints);

    /// <returns>Null if the cell isn't working time.</returns>
    public ParsedDuration? Read(string text)
    {
        if (!MayHaveHours || text.Length == 0)
            return null;
        var duration = ColumnProfile.ToDuration(text);
        var isNumberOfHours = Has(NameHint.Time) || (IsTotal && !MayCount);
        MayHaveHours =
            NamesHours
            || duration is { MayBeTimeOfDay: false } && (isNumberOfHours || !duration.NeedsUnit)
            || duration is not null && IsTotal && !MayCount;
        return MayHaveHours ? duration : null;
    }

    [GeneratedRegex(
        @"\b(over ?time|ot|o t|double time|(über|mehr)(stunden|arbeit)|overuren)\b|^(extra|additional)$|残業|加班"
    )]
    private static partial Regex Overtime();

    [GeneratedRegex(
        "^(regular|reg|normal|billable|(non|un) ?billable|morning|afternoon|evening|night|weekend|"
            + "training|meetings?|travel|admin|on call|standby)$"
    )]
    private static partial Regex Regular();

    [GeneratedRegex(
        @"^((total|billable|billed|paid|payable|approved|net|gross|decimal|rounded|actual|worked|work|working|logged|spent|"
            + @"duration|time|in|h|hh|mm|ss|s|ms|hrs?|hours?|mins?|minutes?|secs?|seconds?)( |$))+$"
    )]
    private static partial Regex Neutral();

    [GeneratedRegex(@"\b(week(ly)?|holidays?)\b|假")]
    private static partial Regex WeekOrHoliday();

    /// <summary>Names that have a word such as <c>time</c> or <c>worked</c> in another sense.</summary>
    [GeneratedRegex(@"\b((full|part) time|time ?(card|sheet|stamp|code|of)|submi|creat|upload|export)|\ws worked")]
    private static partial Regex NotDuration();

    /// <summary>Plans, balances, statistics, time off, lengths of recordings and coordinates.</summary>
    [GeneratedRegex(
        @"\b(week(ly)?|month(ly)?|year(ly)?|ytd|to date|so far|(daily|day) total|per (?!day)\w+|avg|average|mean|median|max|"
            + @"balance|saldo|cumul\w*|running|remain\w*|left|diff\w*|variance|contract\w*|expected|target|budget\w*|quota|"
            + @"required|available|limit|leave|sick|vacation|holidays?|pto|time off|absen\w+|urlaub\w*|krank\w*|allowance|"
            + @"audio|video|clip|recording|footage|media|[xy])\b|^(min|second) \w|wochenst|累计|平均|假"
    )]
    private static partial Regex NotWorked();
}
