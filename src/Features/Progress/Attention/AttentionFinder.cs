using Pipeline.Features.Labels.Agreement;
using Pipeline.Features.Statistics.Completeness;
using Pipeline.Features.Statistics.Timesheets;
using Pipeline.Features.Statistics.ToolErrors;
using Pipeline.Features.Statistics.Windows;

namespace Pipeline.Features.Progress.Attention;

/// <summary>Runs all checks and keeps the most urgent items.</summary>
sealed class AttentionFinder(TeamHistoryReader histories, ErrorMessageReader errors, NpgsqlDataSource database)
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
        var imported = await ImportedUntil.ReadAsync(database, query.Tenant, query.ProjectId, cancellationToken);
        var lastImported = imported
            .Projects.Where(project => !query.Archive.ProjectIds.Contains(project.Key))
            .Max(project => (DateTime?)project.Value);
        // Work that isn't counted yet looks like work that wasn't done. A tool's errors and delays are real either way.
        var isPaused = reasons.Any(reason => reason.MayHideOldWork);
        var checks = isPaused
            ?
            [
                [.. ToolCheck.Find(history)],
            ]
            : RunChecks(history, imported, LabelCheck.Find(labels, now, query.Archive));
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
                            ? (await errors.ReadAsync(ofItem, item.Tool, cancellationToken))
                                .Messages.Select(error => error.Message)
                                .FirstOrDefault(message => message.Length > 0)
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
        )
        {
            DataUntil = lastImported < history.DayStarts[^1] ? Periods.DateOf(lastImported.Value, zone) : null,
        };
    }

    /// <summary>The items of each check, most urgent first: lost events, then lost time, then the rest.</summary>
    static List<AttentionItem>[] RunChecks(TeamHistory history, ImportedUntil imported, List<AttentionItem> ofLabels)
    {
        var work = history.UnfinishedWork();
        // The days after a file's last one aren't imported yet, so they are neither silent nor unusual.
        var uploaded = work.Split(row => (row.ProjectId, row.Tool))
            .FindAll(rows =>
                rows[0].Tool == ImportedUntil.Manual
                || imported.IsFromFile(rows[0].ProjectId, rows[0].Tool, rows.Max(row => row.LastAt))
            );
        var behind = uploaded.Where(rows =>
            rows[0].Tool == ImportedUntil.Manual || rows.Max(row => row.Day) < history.Today - 1
        );
        var silent = new HashSet<WorkDay>(behind.SelectMany(rows => rows), ReferenceEqualityComparer.Instance);
        return
        [
            SilenceCheck.Find(history, [.. work.Except(uploaded.SelectMany(rows => rows))], silent),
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
