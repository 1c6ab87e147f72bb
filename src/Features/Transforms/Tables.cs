using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Features;

static partial class FeatureTables
{
    static TableDeclaration MappedTopics =>
        new("control.mapped_topics", TableKind.State, "The mapped topics, with their transforms and tenants")
        {
            InUseFilter = null,
        };

    static TableDeclaration MappedPartitions =>
        new("control.mapped_partitions", TableKind.State, "How far each partition of a mapped topic is mapped")
        {
            InUseFilter = null,
        };
}
