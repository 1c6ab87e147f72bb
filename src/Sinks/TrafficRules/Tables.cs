using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Sinks;

static partial class SinkTables
{
    static TableDeclaration TrafficRuleTable =>
        new("control.switches", TableKind.Decision, "Traffic rules")
        {
            Users = ["user_id"],
            TenantFilter = "tenant = $1 OR tenant IS NULL",
            PersonalData = ["reason", "made_by", "ended_by"],
            // The empty user id matches no event.
            Erasure = ErasureRule.Update(
                "Ended and anonymized. The operator's name stays",
                """
                user_id = '', reason = NULL, ended_by = coalesce(ended_by, 'erasure'),
                ended_at = coalesce(ended_at, least(expires_at, clock_timestamp()))
                """
            ) with
            {
                Order = 80,
            },
            // Otherwise, a rule that was ended after the backup would drop events again.
            AfterRestore = new(
                "All but pauses are ended",
                """
                UPDATE {table} SET ended_at = clock_timestamp(), ended_by = 'restore'
                WHERE kind <> 'pause' AND ended_at IS NULL AND expires_at > clock_timestamp()
                """
            ),
        };

    static TableDeclaration TrafficRuleRanges =>
        new("revision.switched", TableKind.State, "The offsets at which each traffic rule applied")
        {
            Replay = ReplayRule.Rebuild,
        };
}
