using Pipeline.Features.Statistics.Windows;

namespace Pipeline.Features.Progress.Plans;

/// <summary>Keeps days that aren't imported yet out of a project's forecast and status.</summary>
sealed class OutlookReader(NpgsqlDataSource database)
{
    const string NotImported = "not_imported";

    /// <summary>Older data says too little about the project's state today.</summary>
    const int MissingDaysMax = 13;

    public async Task<List<ProjectProgress>> ProgressAsync(
        string tenant,
        List<ProjectHistory> histories,
        ForecastMoment moment,
        CancellationToken cancellationToken
    )
    {
        var imported = await ImportedUntil.ReadAsync(database, tenant, projectId: null, cancellationToken);
        List<ProjectProgress> projects = [];
        foreach (var outlook in histories.Select(history => new ProjectOutlook(history, moment.Today)))
            projects.Add((await CorrectAsync(tenant, outlook, moment, imported, cancellationToken)).Progress);
        return projects;
    }

    /// <param name="outlook">It takes every day until <paramref name="moment"/> as known.</param>
    /// <returns>The progress, and the outlook that its forecast comes from (null without a forecast).</returns>
    public async Task<(ProjectProgress Progress, ProjectOutlook? Basis)> CorrectAsync(
        string tenant,
        string projectId,
        ProjectOutlook outlook,
        ForecastMoment moment,
        CancellationToken cancellationToken
    )
    {
        var imported = await ImportedUntil.ReadAsync(database, tenant, projectId, cancellationToken);
        return await CorrectAsync(tenant, outlook, moment, imported, cancellationToken);
    }

    async Task<(ProjectProgress Progress, ProjectOutlook? Basis)> CorrectAsync(
        string tenant,
        ProjectOutlook outlook,
        ForecastMoment moment,
        ImportedUntil imported,
        CancellationToken cancellationToken
    )
    {
        var progress = outlook.Progress();
        if (!imported.Projects.TryGetValue(progress.ProjectId, out var latest))
            return (progress, outlook);
        var lastDay = Periods.DateOf(latest, moment.Zone);
        var missingDays = moment.Today.DayNumber - lastDay.DayNumber - 1;
        if (missingDays >= 0)
            progress = progress with { DataUntil = lastDay };
        if (missingDays <= 0 || progress.Left is 0)
            return (progress, outlook);
        if (missingDays > MissingDaysMax)
            return (WithoutVerdict(progress, lastDay), null);

        // The forecast is the one of the morning after the last imported day.
        var next = lastDay.AddDays(1);
        var then = new ForecastMoment(TimeBuckets.Begin(next, moment.Zone), next, moment.Zone);
        var histories = await new ProgressReader(database).ReadAsync(
            tenant,
            progress.ProjectId,
            then,
            cancellationToken
        );
        var basis = new ProjectOutlook(histories.Single(), next);
        var known = basis.Progress();
        var due = progress.Plan.DueDate;
        // The project may have finished in the missing days. The pace that is needed from today depends on them too.
        return known.Forecast.FinishP50 < moment.Today || (due > lastDay && due < moment.Today)
            ? (WithoutVerdict(progress, lastDay), null)
            : (
                progress with
                {
                    Status = known.Status,
                    Pace = known.Pace is { } pace ? pace with { NeededPerDay = null } : null,
                    Forecast = known.Forecast,
                },
                basis
            );
    }

    /// <summary>Only a deadline that had passed by the last imported day is certainly missed.</summary>
    static ProjectProgress WithoutVerdict(ProjectProgress progress, DateOnly lastDay)
    {
        var keepsStatus =
            progress.Plan.DueDate is not { } due || (due <= lastDay && progress.Status == ProjectOutlook.Late);
        return progress with
        {
            Status = keepsStatus ? progress.Status : ProjectOutlook.Unknown,
            Pace = null,
            Forecast = progress.Left is null
                ? progress.Forecast
                : new(NotImported, OnTimeChance: keepsStatus ? progress.Forecast.OnTimeChance : null),
        };
    }
}
