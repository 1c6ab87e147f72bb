using Pipeline.Operations.Replays;
using Pipeline.Sinks.Postgres.Schema.Declarations;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Operations.Erasure.Postgres;

/// <summary>Erases and finds a user in the tables of one schema, as their declarations specify.</summary>
/// <param name="schema"><c>control</c> or a revision.</param>
sealed class DeclaredErasure(NpgsqlConnection session, string schema, IEnumerable<TableDeclaration> tables)
{
    IEnumerable<(TableDeclaration Table, ErasureRule Rule)> Covered(ErasureRequest request) =>
        from table in tables
        where table.IsInRevision == (schema != "control") && table.Users.Length > 0
        let rule = table.Erasure!
        where rule.Range is not null || request is { From: null, To: null }
        orderby rule.Order
        select (table, rule);

    /// <summary>Runs the declared statements in the session's transaction.</summary>
    /// <param name="counts">Receives the counts for the receipt.</param>
    public async Task EraseAsync(
        ErasureRequest request,
        Dictionary<string, long> counts,
        CancellationToken cancellationToken
    )
    {
        foreach (var (table, rule) in Covered(request))
        {
            if (rule.SqlFor(table.NameIn(schema)) is not { } sql)
                continue;
            var erased = await session
                .Command(sql.Replace("{rows}", Rows(table, rule), StringComparison.Ordinal), request.Parameters)
                .RunAsync(cancellationToken);
            if (rule.CountedAs is { } field && (erased > 0 || rule.ReportsZero))
                counts[field] = counts.GetValueOrDefault(field) + erased;
        }
    }

    /// <param name="mayHaveEvents">
    /// Whether events of the user may remain. Handlers rebuild rows from those, so their tables are then searched only
    /// if they declare a range.
    /// </param>
    /// <param name="found">Receives the number of rows that should be gone, by table.</param>
    public async Task FindAsync(
        ErasureRequest request,
        bool mayHaveEvents,
        Dictionary<string, long> found,
        CancellationToken cancellationToken
    )
    {
        foreach (var (table, rule) in Covered(request))
        {
            if (mayHaveEvents && rule is { Sql: null, Range: null })
                continue;
            var rows = await session
                .Command($"SELECT count(*) FROM {table.NameIn(schema)} WHERE {Rows(table, rule)}", request.Parameters)
                .SingleAsync<long>(cancellationToken);
            if (rows > 0)
                found[table.NameIn(schema)] = rows;
        }
    }

    string Rows(TableDeclaration table, ErasureRule rule)
    {
        var namesUser = string.Join(" OR ", table.Users.Select(column => column.Matches.In($"{schema}.")));
        return $"({table.TenantFilter}) AND ({namesUser}) AND ({rule.Range ?? ErasureRule.AnyTime})";
    }
}
