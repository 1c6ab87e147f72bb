using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Sinks;

static partial class SinkTables
{
    static TableDeclaration Labels =>
        new("revision.labels", TableKind.Fact, "The contents of each `label` event")
        {
            Users = ["user_id"],
            PersonalData = ["answers"],
            Erasure = ErasureRule.InCode("Deleted") with
            {
                Range = "received_at <= $3 AND occurred_at >= $4 AND occurred_at < $5",
            },
            Replay = ReplayRule.Merge(),
        };

    static TableDeclaration LabelMembers =>
        new("revision.label_members", TableKind.Derived, "How many labels each user has in a project")
        {
            Users = ["user_id"],
            Erasure = ErasureRule.InCode("Recomputed"),
            Replay = ReplayRule.InCode("Recounted"),
        };
}
