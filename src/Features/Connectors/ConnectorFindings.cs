using Pipeline.Features.Connectors.Api;
using Pipeline.Operations.Doctor;

namespace Pipeline.Features.Connectors;

/// <summary>A connector in <c>/health/delivery</c>.</summary>
sealed record ConnectorHealth(
    string Name,
    string Tenant,
    DateTime? LastSyncAt,
    bool IsBehind,
    bool OwnWorkOnly,
    ConnectorError? Error
);

/// <summary>Turns the connectors in <c>/health/delivery</c> into findings.</summary>
static class ConnectorFindings
{
    const string Host = "ingest";

    public static IEnumerable<Finding> Of(IEnumerable<ConnectorHealth> connectors)
    {
        foreach (var (name, tenant, lastSyncAt, isBehind, ownWorkOnly, error) in connectors)
        {
            var subject = tenant == Topics.DefaultTenant ? $"connector {name}" : $"connector {name} of tenant {tenant}";
            var lastSync = lastSyncAt is null ? "never" : $"{lastSyncAt:u}";
            if (error is not null)
                yield return new Finding(
                    Host,
                    $"{subject} is failing (last sync: {lastSync}): {error.Detail}",
                    "fix the cause, and the connector catches up; see docs/import/connectors.md, \"Troubleshooting\"",
                    Cause.Connector,
                    $"{tenant}/{name}"
                );
            else if (isBehind)
                yield return new Finding(
                    Host,
                    $"{subject} is behind (last sync: {lastSync})",
                    "pipeline connect list shows its progress; check the load on the tool, and pipeline lag",
                    Cause.Connector,
                    $"{tenant}/{name}"
                );
            if (ownWorkOnly)
                yield return new Finding(
                    Host,
                    $"the account of {subject} sees only its own work",
                    "connect again with the token of an administrator, or of an owner or maintainer of the organization",
                    Cause.Connector,
                    $"{tenant}/{name} account"
                );
        }
    }
}
