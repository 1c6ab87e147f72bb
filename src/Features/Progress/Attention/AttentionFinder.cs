using Pipeline.Features.Labels.Agreement;
using Pipeline.Features.Statistics.Completeness;
using Pipeline.Features.Statistics.Timesheets;

namespace Pipeline.Features.Progress.Attention;

/// <summary>Runs all checks and keeps the most urgent items.</summary>
sealed class AttentionFinder(TeamHistoryReader histories, ErrorMessageReader errors)
{
    const int ItemsMax = 5;

    public async Task<AttentionList> FindAsync(
        MetricsQuery query,
        DateTime now,
        TimeZoneInfo zone,
        IReadOnlyList<IncompleteReason> reasons,
        List<ProjectAgreement> labels,
        CancellationToken cancellationToken
    )
    {
        var history = await histories.ReadAsync(query, now, zone, cancellationToken);
        history = history.WithoutArchived(query);
        // Work that isn't counted yet looks like work that wasn't done. A tool's errors and delays are real either way.
        var isPaused = reasons.Any(reason => reason.MayHideOldWork);
        var checks = isPaused
            ?
            [
                [.. ToolCheck.Find(history)],
            ]
            : RunChecks(history, LabelCheck.Find(labels, now, query.Archive));
        // Each check gets a place before any gets a second one, so that many backlogs can't hide a person's problem.
        var selected = checks
            .SelectMany((found, urgency) => found.Select((item, rank) => (Item: item, Urgency: urgency, Rank: rank)))
            .OrderBy(entry => entry.Rank)
            .Take(ItemsMax)
            .OrderBy(entry => entry.Urgency);

        var items = new List<AttentionItem>();
        foreach (var (item, _, _) in selected)
        {
            var ofItem = query with { ProjectId = item.ProjectId ?? query.ProjectId, Edges = [item.Since, now] };
            items.Add(
                item with
                {
                    ProjectName = item.ProjectName ?? history.ProjectNames.GetValueOrDefault(item.ProjectId ?? ""),
                    UserName = item.UserName ?? history.UserNames.GetValueOrDefault(item.UserId ?? ""),
                    ErrorMessage =
                        item.Kind == ToolCheck.Failing
                            ? await errors.ReadAsync(ofItem, item.Tool, cancellationToken)
                            : null,
                }
            );
        }
        return new AttentionList(
            now,
            items,
            checks.Sum(found => found.Count) - items.Count,
            history.Work.DistinctBy(row => row.ProjectId).Count(),
            history.Work.CountPeople(),
            isPaused,
            reasons.Count == 0,
            reasons
        );
    }

    /// <summary>The items of each check, most urgent first: lost events, then lost time, then the rest.</summary>
    static List<AttentionItem>[] RunChecks(TeamHistory history, List<AttentionItem> ofLabels)
    {
        var work = history.UnfinishedWork();
        var silent = new HashSet<WorkDay>(ReferenceEqualityComparer.Instance);
        return
        [
            SilenceCheck.Find(history, work, silent),
            [.. ToolCheck.Find(history)],
            [.. TaskChecks.ReviewBacklogs(history)],
            AcceptanceChecks.Find(history),
            ofLabels,
            [.. TaskChecks.StuckTasks(history)],
            // The empty days of a silent source are no second finding.
            [.. UnusualDayCheck.Find(history, work.FindAll(row => !silent.Contains(row)))],
        ];
    }
}
