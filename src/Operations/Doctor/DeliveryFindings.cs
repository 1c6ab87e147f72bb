using Pipeline.Operations.Incidents;

namespace Pipeline.Operations.Doctor;

/// <summary>Turns the response of <c>/health/delivery</c> into findings.</summary>
static class DeliveryFindings
{
    const string Host = "ingest";

    public static IEnumerable<Finding> Of(JsonObject? delivery)
    {
        foreach (var schedule in delivery?["failing_schedules"] as JsonArray ?? [])
            yield return new Finding(
                "schedules",
                $"schedule {JsonFields.Text(schedule, "name")} of tenant {JsonFields.Text(schedule, "tenant")} is failing: {JsonFields.Text(schedule, "reason")}",
                "it raises no new alerts until you fix the cause; see docs/alerts.md, \"ScheduleFailing\"",
                Causes.ScheduleFailing,
                $"{JsonFields.Text(schedule, "tenant")}/{JsonFields.Text(schedule, "name")}"
            );
        foreach (var finding in IncidentFindings.Of(delivery?["incidents"] as JsonArray))
            yield return finding;
        foreach (var rule in delivery?["traffic_rules"] as JsonArray ?? [])
        {
            var (id, kind) = (JsonFields.Text(rule, "id"), JsonFields.Text(rule, "kind"));
            yield return new Finding(
                Host,
                $"{kind} rule {id} {(kind == "redirect" ? "turns events into dead letters" : "discards events")} "
                    + $"until {JsonFields.Text(rule, "expires_at")}: {JsonFields.Text(rule, "events")} so far",
                $"pipeline switch list shows which events and why; pipeline switch end {id} ends it",
                Causes.TrafficRule,
                id
            );
        }
        if (delivery?["open_dead_letters"] is JsonArray { Count: > 0 } reasons)
            yield return new Finding(
                Host,
                $"open dead letters: {reasons.Sum(r => (long)r!["count"]!)} "
                    + $"({string.Join(", ", reasons.Select(r => $"{r!["count"]} {r["reason"]}"))})",
                "inspect them with pipeline dlq groups, then run pipeline dlq redrive or pipeline dlq discard; analysis jobs must be resubmitted instead of redriven",
                Causes.DeadLetters
            );
        if (JsonFields.Text(delivery, "influxdb_error") is { Length: > 0 } error)
            yield return new Finding(
                Host,
                $"cannot query InfluxDB: {error}",
                Remedies.For("influxdb", error),
                Causes.ServerFailing,
                "influxdb"
            );
    }
}
