using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Features;

static partial class FeatureTables
{
    static TableDeclaration ImportedRows =>
        new("control.imported_rows", TableKind.Fact, "The times given to the rows of imported spreadsheets")
        {
            Users = ["user_id"],
            Erasure = ErasureRule.Delete with
            {
                Range = "received_at <= $3 AND ends_at >= $4 AND begins_at < $5",
                Order = 10,
            },
            Retention = RetentionRule.WithEvents("received_at"),
        };
}
