using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Sinks;

static partial class SinkTables
{
    static TableDeclaration Names =>
        new("control.names", TableKind.Decision, "Display names of users and projects")
        {
            Users = ["id"],
            TenantFilter = "tenant = $1 AND kind = 'user'",
            PersonalData = ["name"],
            Erasure = ErasureRule.Delete with { Order = 70 },
        };
}
