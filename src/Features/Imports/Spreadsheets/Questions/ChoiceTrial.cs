using Pipeline.Features.Imports.Files;

namespace Pipeline.Features.Imports.Spreadsheets.Questions;

/// <summary>
/// Finds the hours of each answer by importing the file with it, into a session that stores nothing and looks nothing
/// up. So they come from the same code as those of the import, and reveal no stored data.
/// </summary>
sealed class ChoiceTrial(ImportFile file, TableMapping mapping, ImportSession requested)
{
    /// <summary>Each answer reads the whole file. The answers for a larger one have no hours.</summary>
    public const int RowsMax = 20_000;

    /// <summary>The events that all answers together may take.</summary>
    int _eventsLeft = 1_000_000;

    /// <returns>The question with the hours of its choices, and without those that can't read the file.</returns>
    public async Task<ImportQuestion> CompleteAsync(ImportQuestion question, CancellationToken cancellationToken)
    {
        List<ImportChoice> choices = [];
        foreach (var choice in question.Choices)
        {
            var (hours, problem) = await TryAsync(choice, cancellationToken);
            var lacksColumn = problem?.Code is "unreadable_column" or "unknown_column" && question.Parameter != "sheet";
            // A column is offered in each unit that it may have. Not all of them give hours, or different ones.
            var isUseless =
                choice != question.Choices[^1]
                && choice.Parameters.GetValueOrDefault("duration") is { Length: > 0 } column
                && (hours == 0 || choices.Exists(c => c.Hours == hours && c.Parameters["duration"] == column));
            if (!lacksColumn && !isUseless)
                choices.Add(choice with { Hours = hours });
        }
        return choices is [] ? question : question with { Choices = choices };
    }

    public async Task<(double? Hours, Problem? Problem)> TryAsync(
        ImportChoice choice,
        CancellationToken cancellationToken
    )
    {
        var session = SessionLike(requested, requested.Labels is not null, (_, chunk, _) =>
            (_eventsLeft -= chunk.Count) < 0 ? throw new OperationCanceledException() : Task.CompletedTask
        );
        try
        {
            if (
                await new TableImport(file, mapping.With(choice), session, isTrial: true).RunAsync(cancellationToken) is
                { } problem
            )
                return (null, problem);
            await session.FlushAsync(cancellationToken);
            return (session.Account.Reconcile().Counted.Hours, null);
        }
        catch (OperationCanceledException) when (_eventsLeft < 0)
        {
            return default;
        }
    }

    /// <summary>A session that goes on past questions, as a dry run does.</summary>
    public static ImportSession SessionLike(ImportSession requested, bool hasLabels, ChunkHandler deliver)
    {
        var session = new ImportSession(requested.Tenant, requested.Source, deliver)
        {
            IsDryRun = true,
            ReceivedAt = requested.ReceivedAt,
            ClientDisconnected = requested.ClientDisconnected,
        };
        session.Account.LongestDuration = requested.Account.LongestDuration;
        if (hasLabels)
            session.TurnLabelsOn(history: null);
        return session;
    }
}
