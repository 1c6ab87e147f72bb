using Pipeline.Contracts.Analysis;

namespace Pipeline.Sinks.AnalysisJobs;

/// <summary>SQL for <c>control.tasks</c> under the alias <c>t</c>. States are the numbers of <see cref="TaskState"/>.</summary>
static class JobColumns
{
    /// <summary>
    /// Caps a job's state history. Five attempts need far fewer transitions, so only a job that keeps crashing
    /// processes reaches the limit.
    /// </summary>
    const int MaxTransitions = 200;

    /// <summary>A job has finished if its state is at least this.</summary>
    public const int FirstFinal = (int)TaskState.Completed;

    /// <summary>
    /// Precedes a statement that joins a batch with the table. A plan that was cached while the table was small would
    /// scan all of it for each batch, until the next ANALYZE. DO lets SET LOCAL work in an implicit transaction.
    /// </summary>
    public const string ForceCustomPlan =
        "DO 'BEGIN SET LOCAL plan_cache_mode = force_custom_plan; SET LOCAL random_page_cost = 1.1; END';";

    /// <summary>Returns SET clauses that move a job through these states, ending in the last one.</summary>
    public static string TransitionTo(params TaskState[] states) =>
        $"""
            state = {states[^1]:D},
            states = CASE WHEN cardinality(t.states) < {MaxTransitions}
                THEN {AppendStates(string.Join(", ", states.Select(s => (int)s)))} ELSE t.states END,
            entered = CASE WHEN cardinality(t.states) < {MaxTransitions} THEN {AppendTimestamps(
                states.Length
            )} ELSE t.entered END
            """;

    /// <summary>Returns SET clauses for a final state, which is recorded even if the history is full.</summary>
    public static string Finish(TaskState state) => Finish($"{state:D}");

    /// <param name="state">An SQL expression.</param>
    public static string Finish(string state) =>
        $"state = {state}, states = {AppendStates(state)}, entered = {AppendTimestamps(1)}, finished_at = clock_timestamp()";

    /// <summary>
    /// Creates a command whose $1 and $2 are arrays of tenants and request ids. They are sorted, so that concurrent
    /// statements lock rows in the same order and don't deadlock.
    /// </summary>
    public static NpgsqlCommand CommandFor(
        this NpgsqlDataSource database,
        IEnumerable<JobKey> jobs,
        string sql,
        params object[] values
    )
    {
        var keys = jobs.InLockOrder(key => key);
        object?[] parameters = [keys.Column(k => k.Tenant), keys.Column(k => k.RequestId), .. values];
        return database.Command(sql, parameters);
    }

    public static List<T> InLockOrder<T>(this IEnumerable<T> rows, Func<T, JobKey> keySelector) =>
        [
            .. rows.OrderBy(r => keySelector(r).Tenant, StringComparer.Ordinal)
                .ThenBy(r => keySelector(r).RequestId, StringComparer.Ordinal),
        ];

    /// <summary>Selects one value from each row into an array for <c>unnest</c>.</summary>
    public static TValue[] Column<TRow, TValue>(this IEnumerable<TRow> rows, Func<TRow, TValue> selector) =>
        [.. rows.Select(selector)];

    static string AppendStates(string states) => $"t.states || ARRAY[{states}]::smallint[]";

    static string AppendTimestamps(int count) => $"t.entered || array_fill(clock_timestamp(), ARRAY[{count}])";
}
