namespace Pipeline.Sinks.Postgres.Schema.Declarations;

static partial class DeclaredTables
{
    static TableDeclaration PanelRoles =>
        new("control.panel_roles", TableKind.Decision, "The tenant that each Grafana role may read");

    static TableDeclaration PointBuckets =>
        new("control.point_buckets", TableKind.State, "The tenants that have an InfluxDB bucket");
}
