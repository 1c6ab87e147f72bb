using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Sinks;

static partial class SinkTables
{
    /// <summary>
    /// An SQL condition for steps that assign a task to an erased user, except those received after the erasure
    /// request. <c>{0}</c> is an optional schema prefix, such as <c>rev_1.</c>
    /// </summary>
    public const string StepAssignsErasedUser = """
        assignee = $2 AND occurred_at >= $4 AND occurred_at < $5 AND NOT EXISTS (
            SELECT FROM {0}event_ledger l JOIN {0}events e USING (log_id, "offset", logged_at)
            WHERE l.event_id = task_steps.event_id AND l.tenant = task_steps.tenant AND e.received_at > $3)
        """;

    static TableDeclaration TaskSteps =>
        new("revision.task_steps", TableKind.Derived, "The contents of each `task_status` event")
        {
            Users = ["user_id", new("assignee", "assignee", StepAssignsErasedUser)],
            // This pseudonym only distinguishes erased people within one task, and its salt isn't stored.
            NotPersonal = ["who"],
            Erasure = ErasureRule.InCode("Anonymized"),
            Replay = ReplayRule.CopyWithTask,
        };

    static TableDeclaration TaskMarks =>
        new("revision.task_marks", TableKind.Derived, "When a person worked on a task and changed its objects")
        {
            Users = ["user_id"],
            Erasure = ErasureRule.InCode("Anonymized"),
            Replay = ReplayRule.CopyWithTask,
        };

    static TableDeclaration TaskStates =>
        new("revision.task_states", TableKind.Derived, "The current state of each annotation task")
        {
            Users = ["user_id", "submitted_by"],
            // The erasure verifies this column's source, task_steps. Assignments made after the erasure may remain.
            PersonalData = ["assignee"],
            Erasure = ErasureRule.InCode("Recomputed"),
            Replay = ReplayRule.CopyWithTask,
        };

    static TableDeclaration TaskMoves =>
        new("revision.task_moves", TableKind.Derived, "The state changes of each task")
        {
            Users = ["user_id"],
            Erasure = ErasureRule.InCode("Recomputed"),
            Replay = ReplayRule.CopyWithTask,
        };

    static TableDeclaration TaskOutcomes =>
        new("revision.task_outcomes", TableKind.Derived, "Submissions with their verdicts, and skips")
        {
            Users = ["user_id", "judged_by"],
            Erasure = ErasureRule.InCode("Recomputed"),
            Replay = ReplayRule.CopyWithTask,
        };

    static TableDeclaration TaskTimes =>
        new("revision.task_times", TableKind.Derived, "Active time per person, task and UTC day")
        {
            Users = ["user_id"],
            Erasure = ErasureRule.InCode("Recomputed"),
            Replay = ReplayRule.CopyWithTask,
        };

    static TableDeclaration ChangedTasks =>
        new("revision.changed_tasks", TableKind.State, "The annotation tasks that must be rebuilt")
        {
            Replay = ReplayRule.Rebuild,
        };

    static TableDeclaration ChangedTaskDays =>
        new("revision.changed_task_days", TableKind.State, "The days whose task times must be recomputed")
        {
            Users = ["user_id"],
            Erasure = ErasureRule.InCode("Recomputed"),
            Replay = ReplayRule.Merge(),
        };

    static TableDeclaration FollowedLogs =>
        new("revision.followed_logs", TableKind.State, "The task follower's offset in each partition")
        {
            InUseFilter = null,
            Replay = ReplayRule.InCode("Rewound to the live offsets"),
        };

    static TableDeclaration Followed =>
        new("revision.followed", TableKind.State, "The period for which the task tables are complete")
        {
            InUseFilter = null,
            Replay = ReplayRule.InCode("The start is copied"),
        };
}
