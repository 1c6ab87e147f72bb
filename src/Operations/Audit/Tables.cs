using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Operations;

static partial class OperationsTables
{
    static TableDeclaration Audit =>
        new("control.audit", TableKind.Decision, "The audit log")
        {
            PersonalData = ["made_by", "user_hash"],
            Erasure = ErasureRule.Keep("it names operators, and users only by a keyed hash"),
            // The log also records backups, and failed logins with keys that are valid only after the restore.
            InUseFilter = "method NOT IN ('LOGIN', 'COMMAND', '')",
            Retention = RetentionRule.InCode("400 days"),
        };
}
