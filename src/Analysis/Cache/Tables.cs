using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Analysis;

static partial class AnalysisTables
{
    static TableDeclaration CachedResults =>
        new("control.cached_results", TableKind.Derived, "Analysis results that all engines share")
        {
            PersonalData = ["result"],
            Erasure = ErasureRule.Keep("only a request with the same input gets a result"),
            IsBackedUp = false,
            InUseFilter = null,
            Retention = RetentionRule.InCode("`Analysis:CacheFor`"),
        };
}
