using Pipeline.Sinks.Postgres.Schema.Declarations;

namespace Pipeline.Operations.Replays.Repairs;

/// <summary>A feature whose closed months get adjustments if a repair changes their events.</summary>
interface IClosedMonths : IDataStep
{
    /// <summary>A table with the columns <c>tenant</c>, <c>month</c>, <c>starts_at</c> and <c>ends_at</c>.</summary>
    string Table { get; }
}

/// <summary>What a replay's repair does to the stored events, of every type.</summary>
/// <param name="Changed">The events that it changes, without those that it drops.</param>
/// <param name="ArrivedLater">The events in its range that were stored after it began. They stay as they are.</param>
/// <param name="InEarlierTasks">
/// The changed or dropped events of tasks that began before <c>restated_from</c>. These tasks keep their live states.
/// </param>
/// <param name="Fields">The 1,000 largest groups of changes. An event counts once for each changed field.</param>
/// <param name="Examples">One change of each field, for up to ten fields.</param>
/// <param name="ClosedMonths">The closed months that have changed or dropped events.</param>
sealed record RepairDiff(
    long Changed,
    long Dropped,
    long ArrivedLater,
    long InEarlierTasks,
    IReadOnlyList<RepairedField> Fields,
    IReadOnlyList<RepairExample> Examples,
    IReadOnlyList<RepairedMonth> ClosedMonths
);

/// <param name="Field">Such as <c>data.duration</c>. Null for dropped events.</param>
/// <param name="NewProjectId">The project that the events move to. Null if they stay.</param>
sealed record RepairedField(string? Field, string Tenant, string ProjectId, string? NewProjectId, long Events);

/// <param name="Field">Null for a dropped event, whose <paramref name="Before"/> is its data.</param>
/// <param name="Before">The field's JSON, cut after 200 characters. Null if the field is missing.</param>
/// <param name="After">The field's JSON after the repair.</param>
sealed record RepairExample(
    string? Field,
    Guid EventId,
    string EventType,
    DateTime Timestamp,
    string? Before,
    string? After
);

/// <param name="Month">Such as 2026-09.</param>
sealed record RepairedMonth(string Tenant, string Month, long Events);

/// <param name="session">In the snapshot of the comparison.</param>
sealed class RepairDiffReader(NpgsqlConnection session, string revision, string live)
{
    const string Changes = "(SELECT * FROM control.repair_changes WHERE revision = '{0}') AS c";

    const string ChangedFields = $"{Changes} LEFT JOIN LATERAL unnest(c.fields) AS field ON true";

    const string Totals = $$"""
        SELECT totals.*,
            (SELECT count(*) FROM {1}.offsets o LEFT JOIN {{RepairSql.Ends}} USING (topic_id, partition),
                LATERAL (SELECT FROM {1}.events e WHERE e.log_id = o.log_id AND e."offset" >= coalesce(ends.next_offset, 0)
                    AND occurred_at >= r.repair_from AND occurred_at < r.repair_to
                    AND (tenant = r.repair_tenant) IS NOT FALSE AND NOT {{EventSql.IsImported}} OFFSET 0) AS later),
            (SELECT count(*) FROM control.earlier_days d, {{Changes}} WHERE d.revision = '{0}' AND EXISTS (
                SELECT FROM {{RepairSql.TasksOfChange}}
                WHERE EXISTS (SELECT FROM {1}.task_steps s WHERE s.occurred_at < d.restated_from
                    AND (s.task_id, s.project_id, s.tenant) = (t.task_id, t.project_id, c.tenant))
                OR EXISTS (SELECT FROM {1}.task_marks m WHERE m.bucket < d.restated_from
                    AND (m.task_id, m.project_id, m.tenant) = (t.task_id, t.project_id, c.tenant))))
        FROM control.replays r,
            (SELECT count(fields) AS changed, count(*) - count(fields) AS dropped FROM {{Changes}}) AS totals
        WHERE r.revision = '{0}' AND r.repair_ends IS NOT NULL
        """;

    const string Fields = $"""
        SELECT field, tenant, project_id, new_project_id, count(*) AS events FROM {ChangedFields}
        GROUP BY 1, 2, 3, 4 ORDER BY 5 DESC, 1, 2, 3, 4 LIMIT 1000
        """;

    const string Example = $$"""
        SELECT e.event_id, e.occurred_at, e.tool, e.value AS before, c.value AS after
        FROM (SELECT * FROM {{Changes}} WHERE $1 = ANY (fields) OR $1 IS NULL AND fields IS NULL LIMIT 1) AS c
            JOIN {1}.offsets o USING (topic_id, partition)
            JOIN {1}.unpacked_events e ON (e.log_id, e."offset", e.logged_at) = (o.log_id, c."offset", c.logged_at)
        """;

    /// <returns>Null if the replay has no repair, or has been live.</returns>
    public async Task<RepairDiff?> ReadAsync(IEnumerable<IClosedMonths> features, CancellationToken cancellationToken)
    {
        if (
            await Query(Totals).ToListAsync<(long, long, long, long)>(cancellationToken)
            is not [var (changed, dropped, later, earlier)]
        )
            return null;
        var fields = await Query(Fields).ToListAsync<RepairedField>(cancellationToken);
        List<RepairExample> examples = [];
        foreach (var field in fields.Select(f => f.Field).Distinct().Take(10))
        {
            var select = Query(Example);
            select.Parameters.Add(new() { Value = (object?)field ?? DBNull.Value, DataTypeName = "text" });
            examples.AddRange((await select.ToListAsync<Row>(cancellationToken)).Select(row => Describe(field, row)));
        }
        List<RepairedMonth> months = [];
        foreach (var feature in features)
            months.AddRange(
                await Query(
                        $"""
                        SELECT tenant, to_char(m.month, 'YYYY-MM') AS month, count(*) AS events FROM {Changes}
                            JOIN {feature.Table} m USING (tenant)
                        WHERE occurred_at >= m.starts_at AND occurred_at < m.ends_at GROUP BY 1, 2 ORDER BY 1, 2
                        """
                    )
                    .ToListAsync<RepairedMonth>(cancellationToken)
            );
        return new(changed, dropped, later, earlier, fields, examples, months);
    }

    NpgsqlCommand Query(string sql) => new(sql.In(revision, live), session) { CommandTimeout = 0 };

    static RepairExample Describe(string? field, Row row)
    {
        var type = EventTypes.Peek(row.Before).Name();
        var before = field == "tool" && row.Tool is not null ? $"\"{row.Tool}\"" : Find(row.Before, field ?? "data");
        return new(
            field,
            row.EventId,
            type,
            row.OccurredAt,
            before,
            row.After is null ? null : Find(row.After, field!)
        );
    }

    static string? Find(byte[] value, string field)
    {
        ParsedEvent parsed = default;
        EventParser.Parse(value, ref parsed);
        using var json = JsonDocument.Parse(parsed.Rewritten ?? value, new() { MaxDepth = EventLimits.DepthMax + 2 });
        var found = json.RootElement;
        foreach (var name in field.Split('.', 2))
            if (found.ValueKind != JsonValueKind.Object || !found.TryGetProperty(name, out found))
                return null;
        return found.GetRawText() is var text && text.Length > 200
            ? $"{string.Concat(text.EnumerateRunes().Take(200))}…"
            : text;
    }

    sealed record Row(Guid EventId, DateTime OccurredAt, string? Tool, byte[] Before, byte[]? After);
}
