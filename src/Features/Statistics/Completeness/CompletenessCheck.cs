using Pipeline.Features.Statistics.Outliers;

namespace Pipeline.Features.Statistics.Completeness;

/// <summary>Work that has not reached PostgreSQL yet. The host knows about Kafka, the processors and the connectors.</summary>
interface IPendingWork
{
    Task<List<IncompleteReason>> FindAsync(CompletenessScope scope, CancellationToken cancellationToken);
}

/// <summary>
/// Finds the reasons why the status, a timesheet, a forecast or the attention list may lack work. When in doubt, it
/// reports a reason.
/// </summary>
/// <remarks>
/// Run it before reading the response's data. It checks the stages in the order in which an event passes them, so an
/// event that moves on meanwhile may be reported as missing, but is never overlooked.
/// </remarks>
sealed class CompletenessCheck(
    IPendingWork pendingWork,
    TaskBacklogReader tasks,
    MissingWorkReader missingWork,
    ImportGapReader imports,
    OutlierReader outliers,
    TimeProvider clock
)
{
    public async Task<List<IncompleteReason>> RunAsync(CompletenessScope scope, CancellationToken cancellationToken)
    {
        var pending = await pendingWork.FindAsync(scope, cancellationToken);
        // The pending work was checked on the primary, which may have stored more since the request began.
        await ReplicaReads.CatchUpAgainAsync(scope.Http);

        List<IncompleteReason> reasons = [];
        if (scope.IsPeriodTotal && scope.Until > clock.GetUtcNow().UtcDateTime)
            reasons.Add(IncompleteReason.PeriodNotOver);
        reasons.AddRange(pending);
        if (await imports.FindUndoAsync(scope, cancellationToken) is { } undo)
            reasons.Add(undo);
        reasons.AddRange(await tasks.FindAsync(scope, cancellationToken));
        reasons.AddRange(await missingWork.FindIncidentsAsync(cancellationToken));
        if (await missingWork.HasDroppedAsync(scope, cancellationToken))
            reasons.Add(IncompleteReason.EventsDropped);
        // The state at a moment depends on all earlier work. An operator can close old dead letters.
        var deadLetterScope = scope is { IsPeriodTotal: false, Query: { } recent }
            ? scope with
            {
                Query = recent with { Edges = [TimeLimits.Beginning, scope.Until] },
            }
            : scope;
        if (await missingWork.FindDeadLettersAsync(deadLetterScope, cancellationToken) is { } deadLetters)
            reasons.Add(deadLetters);
        if (
            scope is { IsPeriodTotal: true, Query: { } period }
            && await imports.ReadUncountedAsync(period, cancellationToken) is { Rows: > 0 } uncounted
        )
            reasons.Add(IncompleteReason.UncountedWork with { Count = uncounted.Rows });
        if (
            scope is { IsPeriodTotal: true, Query: not null }
            && await imports.FindUnfinishedAsync(scope.Query, cancellationToken) is { } unfinished
        )
            reasons.Add(unfinished);
        if (scope is { IsPeriodTotal: true, Query: not null })
            reasons.AddRange(Describe(await outliers.ReadAsync(scope.Query, cancellationToken), scope.Http));
        if (
            scope is { NeedsVerdicts: true, Query: { } query }
            && await missingWork.CountAwaitingReviewAsync(query, cancellationToken) is > 0 and var submissions
        )
            reasons.Add(IncompleteReason.AwaitingReview with { Count = submissions });
        return reasons;
    }

    static IEnumerable<IncompleteReason> Describe(OpenOutliers open, HttpContext http)
    {
        var (unpaid, services) = (IncompleteReason.DurationOutliers, http.RequestServices);
        if (open.Unpaid.Count > 0 || open.IsTruncated)
            yield return unpaid with
            {
                Detail =
                    services.GetRequiredService<AuthOptions>().IsOn
                    || services.GetRequiredService<IngestOptions>().Operations == true
                        ? unpaid.Detail
                        : $"{unpaid.Detail} Dismissing needs API keys or the operations API (Pipeline:Ingest:Operations=true).",
                Count = open.Unpaid.Count,
                Hours = open.Unpaid.Sum(outlier => outlier.UnpaidHours ?? 0),
            };
        if (open.PaidTwice.Count > 0)
            yield return IncompleteReason.PaidTwice with
            {
                Count = open.PaidTwice.Count,
            };
    }
}
