using Pipeline.Contracts.Labels;
using Pipeline.Features.Imports.Spreadsheets;
using Pipeline.Features.Imports.Spreadsheets.Cells;
using Pipeline.Features.Imports.Spreadsheets.Rows;

namespace Pipeline.Features.Imports.Labels.Spreadsheets;

/// <summary>Keeps transcripts and task content out of the stored labels.</summary>
static class FreeText
{
    const int SampleCells = 1000;

    /// <summary>
    /// Returns the cell if it looks like an id, or a hash if it looks like the task's content. Ids are stored, so this
    /// can never change.
    /// </summary>
    public static string ToTaskId(string cell) =>
        (!IsAsciiWord(cell) && (IsSentence(cell) || (cell.Any(char.IsWhiteSpace) && !cell.Any(char.IsDigit))))
        || (cell.Length > 0 && !IdRules.IsValid(cell))
            ? $"text-{(ulong)RowKeys.Digest(TaskText.ToId(cell)):x16}"
            : cell;

    /// <summary>
    /// Rejects a column that was detected by its name, and not chosen by a parameter, if it mostly holds distinct
    /// sentences.
    /// </summary>
    public static async Task<Problem?> CheckAsync(LabelTable table, CancellationToken cancellationToken)
    {
        string[] fields =
            table.Columns.Kind == AnswerKind.Choices
                ? [LabelColumns.Label, LabelColumns.Gold, LabelColumns.Question]
                : [LabelColumns.Question];
        foreach (var field in fields.Except(table.Mapping.LabelColumns.Keys))
        {
            if (table.Columns.IndexOf(field) is not { } index)
                continue;
            // Count a text once per task, because people who agree on the task give the same answer.
            var sample = await table
                .Rows.ReadAsync(table.File, cancellationToken)
                .Select(row => (Task: row.At(table.Columns.IndexOf(LabelColumns.Task)), Cell: row.At(index)))
                .Where(row => row.Cell.Length > 0)
                .Take(SampleCells)
                .Distinct()
                .Select(row => row.Cell)
                .ToListAsync(cancellationToken);
            var sentences = sample.Distinct().Count(cell => cell is not ['[', .., ']'] && IsSentence(cell));
            if (sentences > Math.Max(1, sample.Count / 2))
                return TableProblems.Ambiguous(
                    field,
                    $"The column {NearNames.Shown(table.Rows.Columns[index])} looks like free text, which can't be "
                        + $"compared. To store it anyway, or to choose another column, add {field}=COLUMN."
                );
        }
        return null;
    }

    static bool IsAsciiWord(string cell) => !cell.AsSpan().ContainsAnyExceptInRange('!', '~');

    /// <summary>
    /// Whether the cell has at least three words, or at least ten letters of a script without spaces, such as Chinese.
    /// </summary>
    static bool IsSentence(string cell) =>
        cell.Split((char[]?)null, 3, StringSplitOptions.RemoveEmptyEntries).Length == 3
        || cell.Count(c => char.GetUnicodeCategory(c) == UnicodeCategory.OtherLetter) >= 10;
}
