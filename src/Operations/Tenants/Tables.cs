using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Operations;

static partial class OperationsTables
{
    static TableDeclaration PanelRoles =>
        new("control.panel_roles", TableKind.Decision, "The tenant that each Grafana role may read");

    static TableDeclaration PointBuckets =>
        new("control.point_buckets", TableKind.State, "The tenants that have an InfluxDB bucket");

    static TableDeclaration PointFields =>
        new("control.point_fields", TableKind.State, "Hashes of the field names that a tenant's points may have");
}
