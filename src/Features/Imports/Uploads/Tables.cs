using Pipeline.Features.Imports.Uploads;
using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Features;

static partial class FeatureTables
{
    public static TableDeclaration Imports =>
        new("control.imports", TableKind.Fact, "Uploaded files and manual entries")
        {
            Users = [UserColumn.InArray("user_ids")],
            PersonalData = ["file", "reason", "sender", "settings"],
            Mentions =
            [
                MentionColumn.InText("file"),
                MentionColumn.InText("reason"),
                new("settings", "settings - ARRAY(SELECT key FROM jsonb_each_text(settings) WHERE value ~* $2)"),
            ],
            NotPersonal = ["replaced_by"],
            Erasure = ErasureRule.Update(
                "The id, the file name, the reason and the settings that name people are removed. "
                    + "The sender stays, as in the audit log",
                "user_ids = array_remove(user_ids, $2), file = NULL, reason = NULL, "
                    + $"settings = {ChosenSettings.WithoutPeople}"
            ) with
            {
                // A file that also has work outside the erased range keeps its name. A file with only labels has no
                // first_at and last_at.
                Range = """
                    received_at <= $3 AND CASE WHEN reason IS NULL THEN first_at >= $4 AND last_at < $5
                        ELSE last_at >= $4 AND first_at < $5 END
                    """,
            },
        };

    static TableDeclaration ImportEvents =>
        new("control.import_events", TableKind.Fact, "The ids of the events that each upload contains");

    static TableDeclaration UploadRows =>
        new("control.upload_rows", TableKind.Fact, "The rows of uploaded tables, for comparisons and corrections")
        {
            Users = ["user_id"],
            Erasure = ErasureRule.Delete with { Range = "received_at <= $3 AND ends_at >= $4 AND begins_at < $5" },
            Retention = RetentionRule.WithEvents("received_at"),
        };

    static TableDeclaration CorrectedRows =>
        new("control.corrected_rows", TableKind.Fact, "The events of corrected rows, until the correction is undone")
        {
            Users = ["user_id"],
            PersonalData = ["events"],
            Erasure = ErasureRule.Delete with { Range = "received_at <= $3 AND ends_at >= $4 AND begins_at < $5" },
            Retention = RetentionRule.WithEvents("received_at"),
        };

    public static TableDeclaration UncountedWork =>
        new("control.uncounted_work", TableKind.Fact, "Rejected rows and uncounted hours of uploads")
        {
            Users = ["user_id"],
            PersonalData = ["detail", "project_id", "held"],
            // If a row only mentions the erased user, it isn't deleted, because it may be someone else's unpaid work.
            Mentions =
            [
                MentionColumn.InText("detail"),
                MentionColumn.AsProject("project_id"),
                new("held", "CASE WHEN held !~* $2 THEN held END"),
            ],
            Erasure = ErasureRule.Delete with { Range = "received_at <= $3 AND until_at >= $4 AND from_at < $5" },
            Retention = new(
                "The detail, which may quote a cell, and the values of a held row expire with `Retention:Rows`",
                "UPDATE {table} SET detail = NULL, held = NULL WHERE received_at < $1 AND coalesce(detail, held) IS NOT NULL"
            ),
        };
}
