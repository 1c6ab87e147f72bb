using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Operations;

static partial class OperationsTables
{
    static TableDeclaration Keys =>
        new("control.keys", TableKind.Decision, "API keys and invitations, as hashes")
        {
            Users = ["user_id"],
            TenantFilter = "tenant = $1 OR tenant IS NULL",
            PersonalData = ["name", "made_by"],
            Erasure = ErasureRule.Update(
                "Revoked and anonymized. The operator's name stays",
                "user_id = '', name = '', expires_at = least(expires_at, clock_timestamp()), "
                    + "invitation_hash = NULL, invited_until = NULL"
            ) with
            {
                Order = 90,
            },
            AfterRestore = new(
                "Later revocations are repeated. Open invitations are revoked, because their links may have been used since",
                "UPDATE {table} SET invitation_hash = NULL, invited_until = NULL WHERE invited_until IS NOT NULL"
            ),
        };
}
