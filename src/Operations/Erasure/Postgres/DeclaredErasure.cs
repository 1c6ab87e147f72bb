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
        where rule.Range is not null || request.IsUnbounded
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
            var rows = Rows(table, request.CoversOtherTexts, InRange(rule));
            var erased = await session
                .Command(sql.Replace("{rows}", rows, StringComparison.Ordinal), ParametersOf(request))
                .RunAsync(cancellationToken);
            if (rule.CountedAs is { } field && (erased > 0 || rule.ReportsZero))
                counts[field] = counts.GetValueOrDefault(field) + erased;
            if (!CoversMentions(table, request))
                continue;
            var cleaned = string.Join(", ", table.Mentions.Select(column => $"{column.Name} = {column.RedactedSql}"));
            var mentions = Mentions(table, await NotNewerAsync(table, cancellationToken));
            await session
                .Command($"UPDATE {table.NameIn(schema)} SET {cleaned} WHERE {mentions}", MentionParametersOf(request))
                .RunAsync(cancellationToken);
        }
    }

    /// <summary>
    /// For a whole user, this ignores the declared ranges, so that it finds the rows that a wrong range has left. Only
    /// rows that were received after the request may name the user.
    /// </summary>
    /// <param name="mayHaveEvents">
    /// Whether events of the user may remain. Rows are rebuilt from those, so such tables are then searched only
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
            var covered = request.IsUnbounded ? await NotNewerAsync(table, cancellationToken) : InRange(rule);
            var rows = await CountAsync(Rows(table, request.CoversOtherTexts, covered), ParametersOf(request));
            if (rows == 0 && CoversMentions(table, request))
                rows = await CountAsync(Mentions(table, covered), MentionParametersOf(request));
            if (rows > 0)
                found[table.NameIn(schema)] = rows;

            Task<long> CountAsync(string condition, object[] parameters) =>
                session
                    .Command($"SELECT count(*) FROM {table.NameIn(schema)} WHERE {condition}", parameters)
                    .SingleAsync<long>(cancellationToken);
        }
    }

    /// <summary>After the erasure, counts the rows that keep the id as an <see cref="UserColumn.IsOtherText"/>.</summary>
    public async Task CountKeptAsync(
        ErasureRequest request,
        Dictionary<string, long> kept,
        CancellationToken cancellationToken
    )
    {
        foreach (var (table, rule) in Covered(request).Where(c => c.Table.Users.Any(column => column.IsOtherText)))
        {
            var select = $"SELECT count(*) FROM {table.NameIn(schema)} WHERE {Rows(table, true, InRange(rule))}";
            var rows = await session.Command(select, ParametersOf(request)).SingleAsync<long>(cancellationToken);
            kept[rule.CountedAs!] = kept.GetValueOrDefault(rule.CountedAs!) + rows;
        }
    }

    string Rows(TableDeclaration table, bool withOtherTexts, string covered)
    {
        var columns = table.Users.Where(column => withOtherTexts || !column.IsOtherText);
        var namesUser = string.Join(" OR ", columns.Select(column => column.MatchSql.In($"{schema}.")));
        return $"({table.TenantFilter}) AND ({namesUser}) AND {covered}";
    }

    /// <summary>In other people's text, a short number is far more likely a date or an amount than an id.</summary>
    static bool CoversMentions(TableDeclaration table, ErasureRequest request) =>
        table.Mentions.Length > 0
        && request.IsUnbounded
        && (request.UserId.Length > 4 || !request.UserId.All(char.IsAsciiDigit));

    static string Mentions(TableDeclaration table, string covered)
    {
        var hasId = table.Mentions.Select(column => $"{column.Name} IS DISTINCT FROM {column.RedactedSql}");
        return $"({table.TenantFilter}) AND ({string.Join(" OR ", hasId)}) AND {covered}";
    }

    static string InRange(ErasureRule rule) => $"({rule.Range ?? ErasureRule.AnyTime}) IS NOT FALSE";

    async Task<string> NotNewerAsync(TableDeclaration table, CancellationToken cancellationToken)
    {
        const string HasColumn =
            "SELECT EXISTS (SELECT FROM pg_attribute WHERE attrelid = to_regclass($1) AND attname = 'received_at')";
        return await session.Command(HasColumn, table.NameIn(schema)).SingleAsync<bool>(cancellationToken)
            ? "(received_at <= $3) IS NOT FALSE"
            : "true";
    }

    /// <summary>An open end is infinite, because a row of a file can have a time that no event can have.</summary>
    static object[] ParametersOf(ErasureRequest request) =>
        [
            request.Tenant,
            request.UserId,
            request.ReceivedUntil,
            request.From ?? DateTime.SpecifyKind(DateTime.MinValue, DateTimeKind.Utc),
            request.To ?? DateTime.SpecifyKind(DateTime.MaxValue, DateTimeKind.Utc),
        ];

    /// <summary>The pattern matches the id unless it is part of a longer word, such as <c>eve</c> in "never".</summary>
    static object[] MentionParametersOf(ErasureRequest request)
    {
        var id = request.UserId;
        var pattern =
            (char.IsAsciiLetterOrDigit(id[0]) ? "(?<![a-z0-9])" : "")
            + string.Concat(id.Select(c => char.IsAscii(c) && !char.IsLetterOrDigit(c) ? $"\\{c}" : $"{c}"))
            + (char.IsAsciiLetterOrDigit(id[^1]) ? "(?![a-z0-9])" : "");
        return [request.Tenant, pattern, request.ReceivedUntil];
    }
}
