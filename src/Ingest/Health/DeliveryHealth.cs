using System.Text.Json.Serialization;
using Pipeline.Features.Connectors;
using Pipeline.Features.Connectors.Api;
using Pipeline.Features.Statistics.Performance;
using Pipeline.Operations.DeadLetters;
using Pipeline.Operations.Incidents;
using Pipeline.Operations.TrafficRules;
using Pipeline.Sinks.Influx;
using Pipeline.Sinks.Schedules;

namespace Pipeline.Ingest.Health;

/// <summary>
/// Why accepted events may be missing from results even though every server responds. Callers don't need the operations
/// scope, so it names no users or projects.
/// </summary>
sealed record DeliveryHealth(
    [property: JsonRequired] IReadOnlyList<RuleHealth> TrafficRules,
    [property: JsonRequired] IReadOnlyList<DeadLetterCount> OpenDeadLetters,
    [property: JsonRequired] IReadOnlyList<ConnectorHealth> Connectors,
    [property: JsonRequired] IReadOnlyList<FailingSchedule> FailingSchedules,
    [property: JsonRequired] IReadOnlyList<Incident> Incidents,
    string? InfluxdbError
);

sealed record RuleHealth(int Id, string Kind, long? Events, DateTime ExpiresAt);

sealed record DeadLetterCount(string Reason, long Count);

sealed record FailingSchedule(string Name, string Tenant, string Reason);

sealed class DeliveryHealthReader(
    TrafficRuleStore rules,
    DeadLetterReader deadLetters,
    ConnectorStore connectors,
    IncidentStore incidents,
    ScheduleStates schedules,
    PerformanceReader? influx = null
)
{
    public async Task<DeliveryHealth> ReadAsync(CancellationToken cancellationToken)
    {
        var influxError = CheckInfluxAsync(influx, cancellationToken);
        var activeRules = await rules.ListAsync(all: false, cancellationToken);
        var groups = await deadLetters.CountOpenAsync(cancellationToken);
        var statuses = (await connectors.ListAsync(null, cancellationToken)).Select(ConnectorStatus.Of);
        var failing = (await schedules.ListAsync(null, cancellationToken)).Where(s => s.State == ScheduleState.Failing);
        return new(
            [
                .. activeRules
                    .Where(r => r.Kind != "pause")
                    .Select(r => new RuleHealth(r.Id, r.Kind, r.Events, r.ExpiresAt)),
            ],
            [
                .. groups
                    .GroupBy(g => g.Reason, (reason, same) => new DeadLetterCount(reason, same.Sum(g => g.Count)))
                    .OrderByDescending(g => g.Count),
            ],
            [
                .. statuses.Select(c => new ConnectorHealth(
                    c.Name,
                    c.Tenant,
                    c.LastSyncAt,
                    c.IsBehind,
                    c.OwnWorkOnly,
                    c.Error
                )),
            ],
            [.. failing.Select(s => new FailingSchedule(s.Name, s.Tenant, s.Reason))],
            await incidents.ListAsync(all: false, cancellationToken),
            await influxError
        );
    }

    /// <summary>Checks InfluxDB with a query that matches nothing, because a ping doesn't check the token.</summary>
    static async Task<string?> CheckInfluxAsync(PerformanceReader? reader, CancellationToken cancellationToken)
    {
        if (reader is null)
            return null;
        var (from, step) = (DateTime.UnixEpoch, TimeSpan.FromMinutes(1));
        try
        {
            await reader.ReadAsync(new PerformanceQuery("none", from, from + step, step), cancellationToken);
            return null;
        }
        catch (InfluxUnavailableException e)
        {
            return e.Message;
        }
    }
}
