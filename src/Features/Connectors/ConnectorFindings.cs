using Pipeline.Operations.Doctor;

namespace Pipeline.Features.Connectors;

/// <summary>Turns the connectors in <c>/health/delivery</c> into findings.</summary>
static class ConnectorFindings
{
    const string Host = "ingest";

    public static IEnumerable<Finding> Of(JsonObject? delivery)
    {
        foreach (var connector in delivery?["connectors"] as JsonArray ?? [])
        {
            var (name, tenant) = (JsonFields.Text(connector, "name"), JsonFields.Text(connector, "tenant"));
            var subject = tenant == Topics.DefaultTenant ? $"connector {name}" : $"connector {name} of tenant {tenant}";
            var lastSync = JsonFields.Text(connector, "last_sync_at") is { Length: > 0 } at ? at : "never";
            if (JsonFields.Text(connector, "error.detail") is { Length: > 0 } error)
                yield return new Finding(
                    Host,
                    $"{subject} is failing (last sync: {lastSync}): {error}",
                    "fix the cause, and the connector catches up; see docs/import/connectors.md, \"Troubleshooting\"",
                    Causes.Connector,
                    $"{tenant}/{name}"
                );
            else if (JsonFields.Text(connector, "is_behind") == "true")
                yield return new Finding(
                    Host,
                    $"{subject} is behind (last sync: {lastSync})",
                    "pipeline connect list shows its progress; check the load on the tool, and pipeline lag",
                    Causes.Connector,
                    $"{tenant}/{name}"
                );
            if (JsonFields.Text(connector, "own_work_only") == "true")
                yield return new Finding(
                    Host,
                    $"the account of {subject} sees only its own work",
                    "connect again with the token of an administrator, or of an owner or maintainer of the organization",
                    Causes.Connector,
                    $"{tenant}/{name} account"
                );
        }
    }
}
