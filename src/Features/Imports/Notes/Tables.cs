using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Features;

static partial class FeatureTables
{
    static TableDeclaration ImportNotes =>
        new("control.import_notes", TableKind.Fact, "What an importer remembers between imports")
        {
            Users = ["user_id"],
            // The row stays, so that importing the same file again doesn't bring the user back.
            Erasure = ErasureRule.Update("Anonymized", "user_id = NULL") with
            {
                Range = "received_at <= $3 AND occurred_at >= $4 AND occurred_at < $5",
                Order = 60,
            },
            Retention = RetentionRule.WithEvents("received_at"),
        };
}
