using Pipeline.Features.Imports.Labels.Spreadsheets;
using Pipeline.Features.Imports.Spreadsheets.Cells;
using Pipeline.Features.Imports.Suggestions.Profiles;

namespace Pipeline.Features.Imports.Suggestions.Labels;

/// <summary>
/// Finds values in the answer columns that probably aren't a single class: placeholders for a missing answer, and
/// several classes in one cell.
/// </summary>
static class AnswerValues
{
    static readonly string[] Separators = ["#", "|", ";", ","];

    /// <summary>Whether all values are Prodigy's verdicts on a suggested label.</summary>
    public static bool AreVerdicts(ColumnProfile column) =>
        column.Share(text => text is "accept" or "reject" or "ignore") == 1;

    public static void Check(MappingDraft draft, IReadOnlyList<ColumnProfile> answers)
    {
        var values = answers.SelectMany(column => column.Cells).Where(text => text.Length > 0).Distinct().ToList();
        var missing = values.FindAll(text =>
            !ColumnProfile.IsValue(text) || (text == "ignore" && answers.All(AreVerdicts))
        );
        // Among other words, None is more likely a class.
        if (
            values.Contains("None")
            && (missing.Count > 0 || values.TrueForAll(text => text == "None" || ParsedNumber.TryParse(text, out _)))
        )
            missing.Add("None");
        if (missing.Count > 0 && !draft.IsGiven("no_label"))
        {
            var list = string.Join(", ", missing);
            draft.Set(
                "no_label",
                string.Join(',', missing),
                $"These values are read as missing answers: {list}. Set no_label to change this."
            );
            draft.Warnings.Add(
                new(
                    "missing_values",
                    $"These values count as classes, but may stand for a missing answer: {list}. To leave them out, set no_label."
                )
            );
        }
        values.RemoveAll(text => LabelCells.IsList(text) || ParsedNumber.TryParse(text, out _));
        if (
            !draft.IsGiven("label_separator")
            && Array.Find(Separators, separator => Joins(values, separator)) is { } found
        )
        {
            var example = NearNames.Shown(values.First(text => text.Contains(found, StringComparison.Ordinal)));
            draft.Set(
                "label_separator",
                found,
                $"A cell such as {example} is read as several classes. Set label_separator to change this."
            );
            draft.Warnings.Add(
                new(
                    "joined_classes",
                    $"A cell such as {example} counts as one class. If it has several, set label_separator."
                )
            );
        }
    }

    /// <summary>
    /// Whether the separator joins classes. It does if most parts of the cells that contain it also occur in other
    /// cells.
    /// </summary>
    static bool Joins(List<string> values, string separator)
    {
        var cells = values.ConvertAll(text => LabelCells.Split(text, separator).Distinct().ToList());
        var counts = cells.SelectMany(parts => parts).CountBy(part => part).ToDictionary();
        var joined = cells
            .Where((parts, i) => parts.Count > 1 && values[i].Contains(separator, StringComparison.Ordinal))
            .SelectMany(parts => parts)
            .Distinct()
            .ToList();
        return joined.Count > 0 && joined.Count(part => counts[part] > 1) * 2 >= joined.Count;
    }
}
