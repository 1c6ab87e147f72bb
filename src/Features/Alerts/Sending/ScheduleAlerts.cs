using Pipeline.Operations.Advisor;
using Pipeline.Sinks.Schedules;

namespace Pipeline.Features.Alerts.Sending;

/// <summary>Turns the states of schedules into alerts.</summary>
sealed class ScheduleAlerts(ScheduleStates states, AdvisorOptions options)
{
    /// <summary>For each schedule. One more alert counts the rest.</summary>
    public const int AlertsMax = 50;

    /// <summary>
    /// A repeated run that takes longer than this no longer holds the alerts from before the erasure.
    /// </summary>
    static readonly TimeSpan HoldMax = TimeSpan.FromHours(4);

    Dictionary<(string Tenant, string Name), (DateTimeOffset At, List<Alert> Alerts)> _confirmed = [];

    public async Task<List<Alert>> ReadAsync(DateTimeOffset now, CancellationToken cancellationToken)
    {
        var schedules = await states.ListAsync(null, cancellationToken);
        var groups = await states.ReadAlertsAsync(cancellationToken);
        // An erasure can begin or end between the queries, and its missing groups must not look resolved.
        var erased = schedules
            .Concat(await states.ListAsync(null, cancellationToken))
            .Where(s => s.IsErased)
            .Select(s => (s.Tenant, s.Name))
            .ToHashSet();
        _confirmed = schedules
            .Where(s => s.IsActive)
            .ToDictionary(
                s => (s.Tenant, s.Name),
                s =>
                    erased.Contains((s.Tenant, s.Name))
                    && _confirmed.TryGetValue((s.Tenant, s.Name), out var held)
                    && now - held.At < HoldMax
                        ? held
                        : (now, [.. CreateAnomalies(s, groups[(s.Tenant, s.Name)])])
            );
        return
        [
            .. from schedule in schedules
            where schedule.State == ScheduleState.Failing
            let summary = $"The schedule {schedule.Name} can't check its data"
            select new Alert(
                "ScheduleFailing",
                summary,
                $"{summary} in the tenant \"{schedule.Tenant}\". {schedule.Reason}",
                ("tenant", schedule.Tenant),
                ("schedule", schedule.Name)
            ),
            .. _confirmed.Values.SelectMany(schedule => schedule.Alerts),
        ];
    }

    IEnumerable<Alert> CreateAnomalies(ScheduleStatus schedule, IEnumerable<GroupState> firing)
    {
        var groups = firing.Where(group => options.AlertOnUsers || group.Subject.UserId is null).ToList();
        var unlisted = groups.Find(group => group.Finding?.Kind == FindingKind.Unlisted);
        groups.Remove(unlisted!);
        // If none of the listed groups may be sent, the unlisted ones are people too.
        var rest = groups is [] ? 0 : Math.Max(0, groups.Count - AlertsMax) + (unlisted?.Finding!.Value ?? 0);
        foreach (var group in groups.Take(AlertsMax))
            yield return Create(group.Alert!, group.Subject, isOverflow: false, group.Finding?.IsLate == true) with
            {
                // A schedule that watches for silence has no results for Grafana.
                DashboardUrl = schedule.Algorithm is null ? null : GetDashboardUrl(schedule, group),
            };
        if (rest > 0)
            yield return Create(
                $"Groups that are firing without an alert of their own: {rest}",
                Subject.Whole,
                isOverflow: true,
                groups.Skip(AlertsMax).Any(group => group.Finding?.IsLate == true)
            );

        Alert Create(string summary, Subject subject, bool isOverflow, bool isLate = false) =>
            new(
                "AnalysisAnomaly",
                summary,
                $"{summary}. The schedule {schedule.Name} of the tenant \"{schedule.Tenant}\" found this.",
                ("tenant", schedule.Tenant),
                ("schedule", schedule.Name),
                ("project_id", subject.ProjectId),
                ("user_id", subject.UserId),
                ("group", subject.Group),
                ("overflow", isOverflow ? "true" : null),
                // With either label, Alertmanager doesn't hold the alert until working hours.
                ("bucket", schedule.Bucket == "hour" ? schedule.Bucket : null),
                ("notify", schedule.IsUrgent || isLate && schedule.Bucket != "hour" ? "now" : null)
            );
    }

    string GetDashboardUrl(ScheduleStatus schedule, GroupState group)
    {
        var from = new DateTimeOffset(
            group.Chart?.Times is [var first, ..] ? first : group.AlertSince!.Value.AddDays(-7)
        );
        KeyValuePair<string, string?>[] query =
        [
            new("var-schedule", schedule.Name),
            new("var-project", group.Subject.ProjectId),
            new("var-person", group.Subject.UserId),
            new("var-event_group", group.Subject.Group),
            new("from", $"{from.ToUnixTimeMilliseconds()}"),
            new("to", "now"),
        ];
        return $"{options.GrafanaUrl?.Trim().TrimEnd('/')}/d/pipeline-schedules?"
            + string.Join(
                '&',
                query.Where(p => p.Value is not null).Select(p => $"{p.Key}={Uri.EscapeDataString(p.Value!)}")
            );
    }
}
