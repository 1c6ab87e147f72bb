using Pipeline.Features.Statistics.Completeness;
using Pipeline.Sinks.NamedEvents;

namespace Pipeline.Features.Statistics.CustomEvents;

/// <summary>Like <see cref="CompletenessCheck"/>, but without tasks and imported rows, which named events don't need.</summary>
sealed class EventCompletenessCheck(IPendingWork pendingWork, MissingWorkReader missingWork, NamedEventReader reader)
{
    /// <returns>The reasons, and the query's keys that no event has.</returns>
    public async Task<(List<IncompleteReason> Reasons, IReadOnlyList<string> MissingFields)> RunAsync(
        HttpContext http,
        NamedEventQuery query
    )
    {
        var cancellationToken = http.RequestAborted;
        var scope = new CompletenessScope(http, query.Scope) { Types = [EventType.UserInteraction, EventType.Custom] };
        List<IncompleteReason> reasons = [.. await pendingWork.FindAsync(scope, cancellationToken)];
        await ReplicaReads.CatchUpAgainAsync(http);
        reasons.AddRange(await missingWork.FindIncidentsAsync(cancellationToken));
        if (await missingWork.HasDroppedAsync(scope, cancellationToken))
            reasons.Add(IncompleteReason.EventsDropped);
        if (await missingWork.FindDeadLettersAsync(scope, cancellationToken) is { } deadLetters)
            reasons.Add(deadLetters);

        var gaps = await reader.ReadGapsAsync(query, cancellationToken);
        if (gaps.ExpiredBefore is not null)
            reasons.Add(IncompleteReason.EventsExpired);
        if (gaps.ReplayNeededBefore is not null)
            reasons.Add(IncompleteReason.ReplayNeeded);
        if (gaps.HasHiddenTexts)
            reasons.Add(IncompleteReason.TextsHidden);
        if (gaps.HasCutFields)
            reasons.Add(IncompleteReason.TooManyFields);
        return (reasons, gaps.MissingKeys);
    }
}
