using Pipeline.Analysis.Schedules.Running;
using Pipeline.Operations.Instances;
using Pipeline.Sinks.Schedules;

namespace Pipeline.Features.Alerts;

/// <param name="Schedules">Those with a firing group first, then failing ones.</param>
sealed record ScheduleListResponse(IReadOnlyList<ScheduleResponse> Schedules, Notifications Notifications);

/// <param name="IsSetUp">Whether a processor has the address of an Alertmanager.</param>
/// <param name="IsFailing">Whether a processor can't reach it.</param>
/// <param name="IncludesUsers">Whether alerts about single people are sent.</param>
sealed record Notifications(bool IsSetUp, bool IsFailing, bool IncludesUsers);

/// <param name="Source">file or api. A schedule from the file can't be changed through the API.</param>
/// <param name="Algorithm">Null for a schedule with silent_for.</param>
/// <param name="Finding">The start of the reason as data, if the schedule fires.</param>
/// <param name="LastRunAt">When the last run ended.</param>
/// <param name="Groups">The first 1,000 projects, users or groups that aren't ok, firing ones first.</param>
/// <param name="Definition">As it was saved. Null for a schedule from the file.</param>
/// <param name="Outline">The input, limits and time zone of a file's entry, unless they could name a person.</param>
sealed record ScheduleResponse(
    string Name,
    string? Title,
    string Source,
    string? Algorithm,
    string Metric,
    string? Bucket,
    ScheduleState State,
    string Reason,
    AlertFinding? Finding,
    DateTime StateSince,
    DateTime? LastRunAt,
    DateTime? NextRunAt,
    bool IsRunning,
    IReadOnlyList<ScheduleGroup> Groups,
    JsonObject? Definition,
    JsonObject? Outline
);

/// <param name="Charts">The newest values of the first 10 groups, firing ones first.</param>
/// <param name="History">The last 50 changes of the state, newest first.</param>
sealed record ScheduleDetails(IReadOnlyList<ScheduleGroupChart> Charts, IReadOnlyList<StateChange> History);

sealed class ScheduleReader(ScheduleStates states, ScheduleRegistry registry, InstanceStore instances)
{
    const int GroupsMax = 1000;

    public async Task<List<ScheduleResponse>> ListAsync(string tenant, CancellationToken cancellationToken)
    {
        var definitions = (await registry.ReadStoredAsync(tenant, cancellationToken)).ToDictionary(
            row => row.Name,
            row => row.Definition
        );
        var schedules = await states.ListAsync(tenant, cancellationToken);
        var groups = await states.ReadGroupsNotOkAsync(tenant, cancellationToken);
        return
        [
            .. from s in schedules
            let own = s.IsActive ? groups[(tenant, s.Name)] : []
            let definition = s.IsStored
                ? JsonNode.Parse(definitions.GetValueOrDefault(s.Name, "null"))?.AsObject()
                : null
            orderby s.State == ScheduleState.Firing
                || own.Any(g => g.State == ScheduleState.Firing) descending, s.State descending
            select new ScheduleResponse(
                s.Name,
                s.Title ?? definition?["title"]?.ToString(),
                s.IsStored ? "api" : "file",
                s.Algorithm,
                s.Metric,
                s.Bucket,
                s.State,
                s.Reason,
                own.Select(g => g.Finding)
                    .FirstOrDefault(f => f is not null && s.Reason.StartsWith(f.Text, StringComparison.Ordinal)),
                s.StateSince,
                s.LastRunAt,
                s.NextRunAt,
                s.IsRunning,
                [.. own.Where(g => g.Subject != Subject.Whole).Take(GroupsMax).Select(ScheduleGroup.Of)],
                definition,
                JsonNode.Parse(s.Outline ?? "null")?.AsObject()
            ),
        ];
    }

    public async Task<ScheduleResponse?> FindAsync(string tenant, string name, CancellationToken cancellationToken) =>
        (await ListAsync(tenant, cancellationToken)).Find(schedule => schedule.Name == name);

    public async Task<ScheduleDetails> ReadDetailsAsync(
        string tenant,
        string name,
        CancellationToken cancellationToken
    ) =>
        new(
            ScheduleGroupChart.Of(await states.ReadGroupsAsync(tenant, name, cancellationToken)),
            await states.ReadHistoryAsync(tenant, name, cancellationToken)
        );

    public async Task<Notifications> ReadNotificationsAsync(CancellationToken cancellationToken)
    {
        var senders = (await instances.ListAsync(cancellationToken))
            .Where(instance => instance is { IsLive: true, Heartbeat.Health.Alerts.IsConfigured: true })
            .Select(instance => instance.Heartbeat.Health.Alerts!)
            .ToList();
        return new(senders.Count > 0, senders.Exists(s => s.Error is not null), senders.Exists(s => s.IncludesUsers));
    }
}
