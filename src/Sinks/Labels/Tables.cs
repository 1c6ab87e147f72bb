namespace Pipeline.Sinks.Postgres.Schema.Declarations;

static partial class DeclaredTables
{
    static TableDeclaration Labels =>
        new("revision.labels", TableKind.Fact, "The contents of each `label` event")
        {
            Users = ["user_id"],
            PersonalData = ["answers"],
            Erasure = ErasureRule.Delete with
            {
                Range = "received_at <= $3 AND occurred_at >= $4 AND occurred_at < $5",
                CountedAs = "labels",
            },
            Replay = ReplayRule.Merge(),
        };

    static TableDeclaration LabelMembers =>
        new("revision.label_members", TableKind.Derived, "How many labels each user has added to a project")
        {
            Users = ["user_id"],
            Erasure = ErasureRule.Delete,
            Replay = ReplayRule.Merge(),
        };
}
