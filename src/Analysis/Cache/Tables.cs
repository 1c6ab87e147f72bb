namespace Pipeline.Sinks.Postgres.Schema.Declarations;

static partial class DeclaredTables
{
    static TableDeclaration CachedResults =>
        new("control.cached_results", TableKind.Derived, "Analysis results that all engines share")
        {
            PersonalData = ["result"],
            Erasure = ErasureRule.Keep("only a request with the same input gets a result"),
            IsBackedUp = false,
            InUseFilter = null,
            Retention = RetentionRule.By("CacheCleanupWorker", "`Analysis:CacheFor`"),
        };
}
