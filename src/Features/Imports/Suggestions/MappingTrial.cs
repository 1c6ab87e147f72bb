using Pipeline.Features.Imports.Files;
using Pipeline.Features.Imports.Spreadsheets;
using Pipeline.Features.Imports.Spreadsheets.Questions;
using Pipeline.Features.Imports.Suggestions.Profiles;
using Pipeline.Features.Imports.Suggestions.Work;

namespace Pipeline.Features.Imports.Suggestions;

/// <summary>
/// Imports a file with a draft's parameters into a session that stores nothing and looks nothing up. So a suggestion's
/// totals come from the same code as those of the import, and reveal no stored data.
/// </summary>
sealed class MappingTrial(ImportFile file, MappingDraft draft, ImportSession requested)
{
    /// <summary>Each attempt reads the whole file, and resolves one parameter.</summary>
    const int AttemptsMax = 8;

    const int PeopleMax = 100_000;

    readonly HashSet<string> _people = [];

    /// <summary>Why the last run gave no suggestion, if that is known.</summary>
    public string? Failure { get; private set; }

    /// <summary>A question about a guessed parameter. Each of its choices has all parameters of the draft.</summary>
    public ImportQuestion? Question { get; private set; }

    /// <returns>Null if the draft doesn't lead to a plausible result.</returns>
    public async Task<MappingSuggestion?> RunAsync(bool hasLabels, CancellationToken cancellationToken)
    {
        for (var attempt = 0; attempt < AttemptsMax; attempt++)
        {
            var session = ChoiceTrial.SessionLike(requested, hasLabels, CountAsync);
            var before = draft.Mapping;
            if (
                await new TableImport(file, before, session, isTrial: true).RunAsync(cancellationToken)
                is not { } problem
            )
            {
                await session.FlushAsync(cancellationToken);
                // A suggested parameter must not settle a question that the sender hasn't seen.
                if (
                    session.Question is { Parameter: { } name } question
                    && before.Given.ContainsKey(name)
                    && !before.Settles(name)
                )
                    Question = question with
                    {
                        Choices =
                        [
                            .. question.Choices.Select(c =>
                                c with
                                {
                                    Parameters = before.Given.SetItems(c.Parameters),
                                }
                            ),
                        ],
                    };
                return Summarize(session);
            }
            ResolveParameter(problem);
            Failure = problem.Detail;
            if (draft.Mapping.Given.SequenceEqual(before.Given))
                break;
        }
        return null;
    }

    Task CountAsync(ImportSession session, IReadOnlyList<ImportedEvent> chunk, CancellationToken cancellationToken)
    {
        session.Accepted += chunk.Count;
        if (_people.Count < PeopleMax)
            _people.UnionWith(chunk.Select(e => e.UserId).Where(id => id != session.SystemUser));
        return Task.CompletedTask;
    }

    MappingSuggestion? Summarize(ImportSession session)
    {
        var report = ImportReport.Of(session, isDryRun: true);
        var ((rows, hours, objects), labels) = (report.Reconciliation.Counted, report.Labels);
        var totals = new SuggestedTotals(
            rows,
            hours,
            objects,
            _people.Count,
            labels?.Accepted ?? 0,
            report.Refused + (labels?.Rejected ?? 0),
            labels?.LeftOut.Where(part => part.NeedsAttention).Sum(part => part.Labels) ?? 0
        );
        var lost = report.Reconciliation.LeftOut.Where(work => work.NeedsAttention && work.Rows > 0);
        Failure = report.Refusals is [var first, ..]
            ? $"Most rows can't be read, such as {first.Where}. {first.Detail}"
            : null;
        return rows + totals.Labels == 0 || rows + totals.Labels < totals.Rejected
            ? null
            : new(
                draft.Mapping.Given,
                totals,
                [
                    .. draft.Doubts,
                    .. session.Question is { } open ? [new(open.Code, open.Detail)] : Array.Empty<MappingDoubt>(),
                    .. report.Warnings.Select(warning => new MappingDoubt(warning.Reason, warning.Detail)),
                    .. lost.Select(work => new MappingDoubt(
                        work.Reason,
                        $"Some rows won't count ({work.Where}). {work.Detail}"
                    )),
                ]
            );
    }

    /// <summary>Sets the parameter that the importer's error refers to, if the content suggests a value.</summary>
    void ResolveParameter(Problem problem)
    {
        var (table, columns) = (draft.Table, new TableColumns(draft.Table.Rows.Columns, draft.Mapping));
        ColumnProfile? Column(TableField field) => table.At(columns.IndexOf(field));
        switch (problem.Parameter)
        {
            case "date_order"
                when TableFields.All.Where(f => f.IsTime()).Select(Column).FirstOrDefault(c => c is { HasDates: true })
                    is { } dates:
                DateGuesses.SetOrder(draft, dates);
                break;
            case "month":
                DateGuesses.SetMonth(draft, Column(columns.DateField));
                break;
            // A duration of 1.234 has decimals, but a count of 1.000 is a thousand.
            case "decimal_sign":
                var hasPoint = Column(TableField.Duration)?.Values.Any(text => text.Contains('.')) == true;
                draft.Set(
                    "decimal_sign",
                    hasPoint ? "point" : "comma",
                    "Some numbers could have decimals or thousands. Set decimal_sign to change how they are read."
                );
                break;
            case "day_cells":
                var most = table
                    .Columns.Where(c => c.Content == Content.Numbers)
                    .Select(c =>
                        c.Values.Select(text => ColumnProfile.ToDuration(text)?.Numbers.First().IfPoint).Median()
                        as double?
                    )
                    .Median();
                draft.Set(
                    "day_cells",
                    most > 16 ? "count" : "hours",
                    "The columns of days could hold hours, minutes or objects. Set day_cells to change how they are read."
                );
                break;
            // The essential columns have been chosen already, so any other column that is unreadable or ambiguous is
            // left out.
            case { } name
                when problem.Code is "unreadable_column" or "ambiguous_table"
                    && !draft.Mapping.Given.ContainsKey(name)
                    && (TableFields.All.Any(f => f.Parameter() == name) || name is "gold" or "is_gold" or "question"):
                draft.Set(name, "");
                break;
        }
    }
}
