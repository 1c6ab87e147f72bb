namespace Pipeline.Sinks.Postgres.Days;

/// <summary>The sums and histograms of table <c>activity_days</c>, as SQL select lists.</summary>
static class RollupColumns
{
    public const string LastAnnotation = "last_annotation_at";

    public static readonly string Names = BuildList(sum => sum.Name, histogram => histogram, LastAnnotation);

    /// <summary>Computes these columns from a row of table <c>activity</c>.</summary>
    public static readonly string FromActivity = BuildList(
        sum =>
            sum.OfEventType is { } source
                ? $"CASE event_type WHEN {(int)source.Type} THEN {SumColumn.NameOf(source.Property)} END AS {sum.Name}"
                : sum.Name,
        histogram => histogram,
        $"CASE WHEN event_type = 1 AND events > 0 THEN last_at END AS {LastAnnotation}"
    );

    /// <summary>Aggregates these columns.</summary>
    public static readonly string Sums = BuildList(
        sum => $"coalesce(sum({sum.Name}), 0)::bigint AS {sum.Name}",
        histogram => $"string_agg({histogram}, '') AS {histogram}",
        $"max({LastAnnotation}) AS {LastAnnotation}"
    );

    static string BuildList(Func<SumColumn<WorkSums>, string> sum, Func<string, string> histogram, string last) =>
        string.Join(
            ", ",
            [.. SumColumn.Daily.Select(sum), .. SumColumn.Histograms.Select(h => histogram(h.Name)), last]
        );
}
