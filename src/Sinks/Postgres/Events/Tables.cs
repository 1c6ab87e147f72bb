using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Sinks;

static partial class SinkTables
{
    static TableDeclaration Events =>
        new("revision.events", TableKind.Fact, "The stored events, in weekly partitions")
        {
            Users = ["user_id"],
            PersonalData = ["header", "value", "packed"],
            Erasure = ErasureRule.InCode("Deleted, or the assignee is removed") with
            {
                Range = "received_at <= $3 AND occurred_at >= $4 AND occurred_at < $5",
            },
            Replay = ReplayRule.Rebuild,
            Retention = RetentionRule.InCode("`Retention:Rows`"),
        };

    static TableDeclaration Weeks =>
        new("revision.weeks", TableKind.State, "The weeks of `events`, to notice one that is removed by hand")
        {
            InUseFilter = null,
            Replay = ReplayRule.Rebuild,
            Retention = RetentionRule.InCode("`Retention:Rows`"),
        };

    static TableDeclaration LoggedDays =>
        new(
            "revision.logged_days",
            TableKind.Derived,
            "The count, offsets and version of each day's events, for mirrors"
        )
        {
            AfterRestore = new("Versions are replaced", "UPDATE {table} SET stamp = gen_random_uuid()"),
            Replay = ReplayRule.Rebuild,
            Retention = RetentionRule.InCode("`Retention:Rows`"),
        };

    static TableDeclaration EventLedger =>
        new("revision.event_ledger", TableKind.Derived, "The id and digest of each event, to detect duplicates")
        {
            PersonalData = ["digest"],
            Erasure = ErasureRule.InCode("The digest is emptied"),
            Replay = ReplayRule.InCode("Earlier ids are copied"),
            Retention = RetentionRule.InCode("`Retention:Rows`, or `Retention:Ledger` if that is longer"),
        };

    static TableDeclaration Repairs =>
        new("revision.repairs", TableKind.State, "The range of each repair, and its end in each partition")
        {
            Replay = ReplayRule.InCode("Copied at the start"),
        };

    static TableDeclaration Outcomes =>
        new("revision.outcomes", TableKind.Derived, "How many of a partition's records had each outcome")
        {
            Replay = ReplayRule.InCode("Live counts are kept"),
        };

    static TableDeclaration Activity =>
        new("revision.activity", TableKind.Derived, "Sums per user, project and 15-minute bucket")
        {
            Users = ["user_id"],
            Erasure = ErasureRule.InCode("Recomputed"),
            // Column "since" marks the rows that a partition's owner may update, so it isn't copied.
            Replay = ReplayRule.CopyBefore("bucket") with { ExcludedColumns = ["since"] },
        };

    static TableDeclaration Members =>
        new("revision.members", TableKind.Derived, "Which user was seen in which project")
        {
            Users = ["user_id"],
            Erasure = ErasureRule.InCode("Recomputed"),
            Replay = ReplayRule.Merge(),
        };

    static TableDeclaration Objects =>
        new("revision.objects", TableKind.Derived, "The state of each annotated object")
        {
            Users =
            [
                UserColumn.InComposite("created"),
                UserColumn.InComposite("completed"),
                UserColumn.InComposite("deleted"),
                UserColumn.InComposite("saved"),
            ],
            Erasure = ErasureRule.InCode("Recomputed"),
            Replay = ReplayRule.InCode("Earlier objects are copied"),
        };

    static TableDeclaration Tasks =>
        new("revision.tasks", TableKind.Derived, "The first submission of each annotation task, for the sums")
        {
            Users = ["submitted_by", "item_by"],
            Erasure = ErasureRule.InCode("Recomputed"),
            Replay = ReplayRule.InCode("Earlier tasks are copied"),
        };

    static TableDeclaration RunningTotals =>
        new("revision.running_totals", TableKind.Derived, "The highest total time reported for each object")
        {
            Replay = ReplayRule.Merge("(key) DO UPDATE SET total_us = greatest(t.total_us, excluded.total_us)"),
        };

    static TableDeclaration Quality =>
        new("revision.quality", TableKind.Derived, "Data quality counts per 15-minute bucket")
        {
            // Duplicates aren't stored as events, so a replay can't recount them after Kafka has deleted them.
            Replay = ReplayRule.Copy(
                "Earlier days and duplicates are copied",
                "bucket < {cutoff} OR outcome IN ('duplicate', 'conflicting_duplicate')"
            ),
        };

    static TableDeclaration Readings =>
        new("revision.readings", TableKind.Derived, "Counts of fields that were corrected on reading")
        {
            Replay = ReplayRule.CopyBefore("bucket"),
        };

    static TableDeclaration UnknownWords =>
        new("revision.unknown_words", TableKind.Derived, "Unknown values of enumerated fields, per day")
        {
            Replay = ReplayRule.CopyBefore("day"),
        };

    static TableDeclaration Counting =>
        new("control.counting", TableKind.Decision, "The longest duration that counts as work") { InUseFilter = null };

    static TableDeclaration CountingRules =>
        new("revision.counting_rules", TableKind.State, "Which duration limit applied from which offset")
        {
            InUseFilter = null,
            Replay = ReplayRule.Rebuild,
        };

    static TableDeclaration OwnCounting =>
        new("revision.own_counting", TableKind.State, "A replay's own duration limit")
        {
            Replay = ReplayRule.InCode("Set at the start"),
        };
}
