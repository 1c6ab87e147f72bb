using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Features;

static partial class FeatureTables
{
    static TableDeclaration People =>
        new("control.people", TableKind.Decision, "Merged ids, each person's team, and who is archived")
        {
            Users = ["user_id", "person_id", "merged_into"],
            PersonalData = ["team"],
            Erasure = ErasureRule.Delete,
        };

    static TableDeclaration ArchivedProjects =>
        new("control.archived_projects", TableKind.Decision, "Projects that lists of current work leave out");
}
