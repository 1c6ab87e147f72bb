using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Operations;

static partial class OperationsTables
{
    static TableDeclaration Retention =>
        new("control.retention", TableKind.State, "What retention has removed from each revision")
        {
            InUseFilter = null,
            RevisionColumn = "revision",
        };

    static TableDeclaration ManagedTopics =>
        new("control.managed_topics", TableKind.Decision, "The topics from which Pipeline deletes stored records")
        {
            InUseFilter = null,
        };

    static TableDeclaration StoredMarks =>
        new("control.stored_marks", TableKind.State, "When each partition of a managed topic was stored how far")
        {
            InUseFilter = null,
            Retention = RetentionRule.InCode("`Retention:Records`"),
        };
}
