namespace Pipeline.Sinks.Postgres.Schema.Declarations;

static partial class DeclaredTables
{
    static TableDeclaration Keys =>
        new("control.keys", TableKind.Decision, "API keys, as hashes")
        {
            Users = ["user_id"],
            TenantFilter = "tenant = $1 OR tenant IS NULL",
            PersonalData = ["name", "made_by"],
            Erasure = ErasureRule.Update(
                "Revoked and anonymized. The operator's name stays",
                "user_id = '', name = '', expires_at = least(expires_at, clock_timestamp())"
            ) with
            {
                Order = 90,
            },
        };
}
