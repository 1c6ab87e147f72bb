namespace Pipeline.Sinks.Postgres.Schema.Declarations;

static partial class DeclaredTables
{
    static TableDeclaration Instances =>
        new("control.instances", TableKind.State, "The latest heartbeat of each processor")
        {
            IsBackedUp = false,
            InUseFilter = null,
            Retention = RetentionRule.By("InstanceStore", "1 hour"),
        };
}
