using Pipeline.Features.Statistics.Completeness;
using Pipeline.Sinks.EventQueries;

namespace Pipeline.Features.Statistics.Events;

/// <summary>Like <see cref="CompletenessCheck"/>, but without tasks and imported rows, which queries of events don't need.</summary>
sealed class EventCompletenessCheck(
    IPendingWork pendingWork,
    ImportGapReader imports,
    MissingWorkReader missingWork,
    EventQueryReader reader
)
{
    public async Task<(List<IncompleteReason> Reasons, EventGaps Gaps)> RunAsync(HttpContext http, EventQuery query)
    {
        var cancellationToken = http.RequestAborted;
        var scope = new CompletenessScope(http, query.Scope with { Tool = null }) { Types = query.FilteredTypes };
        List<IncompleteReason> reasons = [.. await pendingWork.FindAsync(scope, cancellationToken)];
        await ReplicaReads.CatchUpAgainAsync(http);
        if (
            scope.Types.Any(type => type.IsAggregated())
            && await imports.FindUndoAsync(scope, cancellationToken) is { } undo
        )
            reasons.Add(undo);
        reasons.AddRange(await missingWork.FindIncidentsAsync(cancellationToken));
        if (await missingWork.HasDroppedAsync(scope, cancellationToken))
            reasons.Add(IncompleteReason.EventsDropped);
        if (await missingWork.FindDeadLettersAsync(scope, cancellationToken) is { } deadLetters)
            reasons.Add(deadLetters);

        var gaps = await reader.ReadGapsAsync(query, cancellationToken);
        if (gaps.ExpiredBefore is not null)
            reasons.Add(IncompleteReason.EventsExpired);
        if (gaps.UnbuiltBefore is not null)
            reasons.Add(IncompleteReason.EventsUnbuilt);
        if (gaps.HiddenKeys.Count > 0)
            reasons.Add(IncompleteReason.TextsHidden);
        if (gaps.HasCutFields)
            reasons.Add(IncompleteReason.TooManyFields);
        return (reasons, gaps);
    }
}
