using Pipeline.Sinks.Postgres.Schema.Declarations;
using Pipeline.Sinks.Schedules;
using static Pipeline.Analysis.Schedules.Running.ScheduleStore;

namespace Pipeline.Analysis;

static partial class AnalysisTables
{
    static TableDeclaration ScheduledRuns =>
        new("control.scheduled_runs", TableKind.State, "The analysis jobs that schedules created")
        {
            Users = ["user_id"],
            PersonalData = ["group_value", "group_label"],
            // Delete the jobs here too, because their results (daily series) don't identify the user.
            Erasure = new(
                "Deleted with their jobs, as are all runs of groups other than tools",
                """
                WITH jobs AS (DELETE FROM control.tasks WHERE (tenant, request_id) IN (
                    SELECT tenant, request_id FROM {table} WHERE {rows} OR tenant = $1 AND group_label NOT LIKE 'tool=%'))
                DELETE FROM {table} WHERE {rows} OR tenant = $1 AND group_label NOT LIKE 'tool=%'
                """
            )
            {
                Range = ErasureRule.AnyTime,
                CountedAs = "scheduled_runs",
                ReportsZero = true,
                Order = 30,
            },
            Retention = RetentionRule.InCode("`Analysis:TasksFor`"),
        };

    static TableDeclaration StoredSchedules =>
        new("control.stored_schedules", TableKind.Decision, "The schedules that were saved through the API")
        {
            Users = [UserColumn.InArray("user_ids"), UserColumn.InArray("other_values") with { IsOtherText = true }],
            PersonalData = ["definition"],
            Erasure = ErasureRule.Delete with { CountedAs = "schedules", Order = 31 },
        };

    static TableDeclaration ScheduleStates =>
        new("control.schedules", TableKind.State, "The current run and the state of each schedule")
        {
            PersonalData = ["reason", "dismissed"],
            Erasure = ErasureRule.InCode("Replaced when `schedule_groups` is erased"),
            InUseFilter = null,
            Retention = RetentionRule.InCode("`Analysis:TasksFor` after the schedule's removal"),
        };

    static TableDeclaration ScheduleGroups =>
        new("control.schedule_groups", TableKind.State, "The state of each project, user or group of a schedule")
        {
            Users = ["user_id"],
            PersonalData = ["group_label", "reason", "alert", "chart", "finding", "judged"],
            Erasure = new(
                "Deleted for each schedule that selects users or fields, which then repeats its latest run",
                $$"""
                WITH repeated AS (
                    UPDATE control.schedules SET {{StartAgain}}, is_erased = true,
                        reason = 'An erasure deleted the results, so the latest run is being repeated.'
                    WHERE tenant = $1 AND is_personal AND due_at IS NOT NULL RETURNING name
                ), history AS (
                    UPDATE control.schedule_history SET reason = 'An erasure removed the details.', finding = NULL
                    WHERE tenant = $1 AND state >= {{ScheduleState.Firing:D}} AND schedule IN (SELECT name FROM repeated)
                )
                DELETE FROM {table} WHERE {rows} OR tenant = $1 AND schedule IN (SELECT name FROM repeated)
                """
            )
            {
                Range = ErasureRule.AnyTime,
                Order = 32,
            },
            InUseFilter = null,
        };

    static TableDeclaration ScheduleHistory =>
        new("control.schedule_history", TableKind.State, "The changes of each schedule's state")
        {
            PersonalData = ["reason", "finding"],
            Erasure = ErasureRule.InCode("Replaced when `schedule_groups` is erased"),
            InUseFilter = null,
            Retention = RetentionRule.InCode("`Analysis:TasksFor`"),
        };
}
