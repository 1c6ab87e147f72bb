using Pipeline.Features.Connectors;
using Pipeline.Ingest.Health;
using Pipeline.Operations.Doctor;
using Pipeline.Operations.Incidents;

namespace Pipeline.Ingest.Doctor;

/// <summary>Turns the response of <c>/health/delivery</c> into findings.</summary>
static class DeliveryFindings
{
    const string Host = "ingest";

    public static IEnumerable<Finding> Of(DeliveryHealth delivery)
    {
        foreach (var (name, tenant, reason) in delivery.FailingSchedules)
            yield return new Finding(
                "schedules",
                $"schedule {name} of tenant {tenant} is failing: {reason}",
                "it raises no new alerts until you fix the cause; see docs/alerts.md, \"ScheduleFailing\"",
                Cause.ScheduleFailing,
                $"{tenant}/{name}"
            );
        foreach (var finding in IncidentFindings.Of(delivery.Incidents))
            yield return finding;
        foreach (var (id, kind, events, expiresAt) in delivery.TrafficRules)
            yield return new Finding(
                Host,
                $"{kind} rule {id} {(kind == "redirect" ? "turns events into dead letters" : "discards events")} "
                    + $"until {expiresAt:u}: {events} so far",
                $"pipeline switch list shows which events and why; pipeline switch end {id} ends it",
                Cause.TrafficRule,
                $"{id}"
            );
        if (delivery.OpenDeadLetters is { Count: > 0 } reasons)
            yield return new Finding(
                Host,
                $"open dead letters: {reasons.Sum(r => r.Count)} "
                    + $"({string.Join(", ", reasons.Select(r => $"{r.Count} {r.Reason}"))})",
                "inspect them with pipeline dlq groups, then run pipeline dlq redrive or pipeline dlq discard; analysis jobs must be resubmitted instead of redriven",
                Cause.DeadLetters
            );
        if (delivery.InfluxdbError is { } error)
            yield return new Finding(
                Host,
                $"cannot query InfluxDB: {error}",
                Remedies.For("influxdb", error),
                Cause.ServerFailing,
                "influxdb"
            );
        foreach (var finding in ConnectorFindings.Of(delivery.Connectors))
            yield return finding;
    }
}
