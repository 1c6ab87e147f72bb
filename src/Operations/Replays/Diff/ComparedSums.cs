using Pipeline.Metrics;

namespace Pipeline.Operations.Replays.Diff;

/// <summary>Builds the SQL that compares table <c>activity</c> of a replay with that of the live revision.</summary>
/// <param name="isPartial">
/// Whether the replay holds only some of the events. Then only sums that each event decides alone are compared.
/// </param>
/// <param name="tolerance">The relative difference up to which two values count as equal.</param>
sealed class ComparedSums(string live, bool isPartial, double tolerance)
{
    /// <summary>The key of a row of table <c>activity</c>, without its partition.</summary>
    public const string Key = $"{Bucket}, event_type, tool, annotation_type";

    /// <summary>A 15-minute bucket of a user in a project.</summary>
    const string Bucket = "tenant, user_id, project_id, bucket";

    const string Slots = "slots",
        NoSlots = "repeat('0', 270)::bit(270)";

    /// <summary>
    /// The relative width of the widest histogram bin. Values this far apart can be stored as the same.
    /// </summary>
    const double BinWidth = 1.0 / 64;

    static readonly string[] Histograms = [.. SumColumn.Histograms.Select(h => h.Name)];

    public IReadOnlyList<string> Sums { get; } =
    [.. SumColumn.Activity.Where(c => !isPartial || c.Stored!.Source == SumSource.Event).Select(c => c.Name)];

    /// <summary>The sums, followed by the columns that are not numbers.</summary>
    public IEnumerable<string> Columns => isPartial ? Sums : [.. Sums, .. Histograms, Slots];

    /// <summary>
    /// Creates table <c>suspected</c>: the buckets whose rows differ. It compares hashes, because rows are wide and
    /// nearly all are equal: the live hashes minus those of the replay add up to zero. A suspected bucket can still
    /// have equal sums, if its rows are split differently between partitions. Comparing all users together first
    /// halves the time.
    /// </summary>
    public string Suspected(string replay) =>
        $"""
            CREATE TEMPORARY TABLE suspected_times ON COMMIT DROP AS
            SELECT bucket FROM ({Hashed(live, "")} UNION ALL {Hashed(replay, "-")}) AS rows_of_both
            GROUP BY bucket HAVING sum(hash) <> 0; ANALYZE suspected_times;
            CREATE TEMPORARY TABLE suspected ON COMMIT DROP AS
            SELECT {Bucket} FROM ({Hashed(live, "")} UNION ALL {Hashed(replay, "-")}) AS rows_of_both
            WHERE bucket IN (SELECT bucket FROM suspected_times) GROUP BY {Bucket} HAVING sum(hash) <> 0;
            ANALYZE suspected
            """;

    /// <summary>
    /// Creates table <c>compared</c> from the suspected buckets. For each key, it has the values of both revisions as
    /// <c>live_…</c> and <c>replay_…</c>, and whether any of them <c>differs</c>. A missing row counts as zeros.
    /// </summary>
    public string Table(string replay)
    {
        var values = Join(", ", c => $"{Side("l", "r", c)} AS live_{c}, {Side("r", "l", c)} AS replay_{c}");
        return $"""
            CREATE TEMPORARY TABLE compared ON COMMIT DROP AS
            SELECT *, {Join(" OR ", Differs)} AS differs
            FROM (SELECT {Key}, l.events IS NOT NULL AS in_live, r.events IS NOT NULL AS in_replay, {values}
                FROM ({Totals(live)}) AS l FULL JOIN ({Totals(replay)}) AS r USING ({Key})) AS both_revisions
            """;
    }

    /// <summary>
    /// Counts the buckets of the live revision, and the suspected buckets by how they differ. <c>in_live</c> is null
    /// if only a task differs.
    /// </summary>
    public string Counts() =>
        $"""
            SELECT (SELECT count(*) FROM (SELECT FROM {Rows(live)} GROUP BY {Bucket}) AS buckets)
                    + count(*) FILTER (WHERE in_live IS NULL AND NOT EXISTS (SELECT FROM {live}.activity a
                        WHERE (a.tenant, a.user_id, a.project_id, a.bucket)
                            = (q.tenant, q.user_id, q.project_id, q.bucket))) AS live,
                count(*) FILTER (WHERE differs AND NOT in_replay) AS only_live,
                count(*) FILTER (WHERE differs AND NOT in_live) AS only_replay,
                count(*) FILTER (WHERE differs AND coalesce(in_live AND in_replay, true)) AS differing
            FROM (SELECT {Bucket}, bool_or(differs) AS differs, bool_or(in_live) AS in_live,
                bool_or(in_replay) AS in_replay FROM compared GROUP BY {Bucket}) AS q
            """;

    /// <summary>The total of a sum over all compared rows of a revision.</summary>
    public string TotalOf(string column, string revision) =>
        $"(SELECT coalesce(sum({column}), 0)::float8 FROM {Rows(revision)})";

    /// <summary>Whether a column differs in a row of table <c>compared</c>.</summary>
    public string Differs(string column)
    {
        var (one, other) = ($"live_{column}", $"replay_{column}");
        if (tolerance == 0)
            return $"{one} IS DISTINCT FROM {other}";
        var allowed = Histograms.Contains(column) ? tolerance + BinWidth : tolerance;
        var (difference, largest) =
            column == Slots
                ? (
                    $"bit_count(coalesce({one}, {NoSlots}) # coalesce({other}, {NoSlots}))",
                    $"greatest(bit_count({one}), bit_count({other}))"
                )
                : ($"abs({one} - {other})", $"greatest(abs({one}), abs({other}))");
        return string.Create(CultureInfo.InvariantCulture, $"coalesce({difference} > {allowed:R} * {largest}, false)");
    }

    /// <summary>The hash is halved, so that it can always be negated.</summary>
    string Hashed(string revision, string sign)
    {
        var values = Join(", ", c => c == Slots ? "bit_send(slots)" : c);
        var hash = $"hash_record_extended(ROW ({Key}, {values}), 0) / 2";
        return $"SELECT {Bucket}, {sign}({hash}) AS hash FROM {Rows(revision)}";
    }

    string Rows(string revision) => $"{revision}.activity{(isPartial ? $" JOIN whole_buckets USING ({Bucket})" : "")}";

    string Totals(string revision) =>
        $"""
            SELECT {Key}, {Join(", ", c => $"{Total(c)} AS {c}")} FROM {revision}.activity
            JOIN suspected USING ({Bucket}) GROUP BY {Key}
            """;

    static string Total(string column) =>
        column == Slots ? $"nullif(bit_or(slots), {NoSlots})"
        : Histograms.Contains(column) ? $"string_agg({column}, '')"
        : $"coalesce(sum({column}), 0)::float8";

    /// <summary>
    /// A histogram's entries can be in any order. Sorting is slow, so it is done only if the bytes differ.
    /// </summary>
    string Side(string own, string other, string column) =>
        column == Slots ? $"{own}.{column}"
        : Histograms.Contains(column)
            ? $"CASE WHEN {own}.{column} IS DISTINCT FROM {other}.{column} THEN {Comparable($"{own}.{column}")} END"
        : $"coalesce({own}.{column}, 0)";

    /// <summary>
    /// A value that barely changes can move to another bin, so with a tolerance the totals of the values are compared
    /// instead of the bins. Each value is increased by 1, so that zeros count too.
    /// </summary>
    string Comparable(string bins) =>
        tolerance == 0
            ? $"{live}.compact_bins({bins})"
            : $"""
                (SELECT coalesce(sum(((get_byte({bins}, i + 2)::bigint << 24) + (get_byte({bins}, i + 3) << 16)
                        + (get_byte({bins}, i + 4) << 8) + get_byte({bins}, i + 5))
                    * (1 + {live}.bin_value(get_byte({bins}, i) * 256 + get_byte({bins}, i + 1)))), 0)
                FROM generate_series(0, length({bins}) - 6, 6) AS i)
                """;

    string Join(string separator, Func<string, string> text) => string.Join(separator, Columns.Select(text));
}
