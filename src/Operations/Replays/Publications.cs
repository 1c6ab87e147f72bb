namespace Pipeline.Operations.Replays;

/// <summary>A publication names the tables of one revision, so a promotion would silently end its feed.</summary>
static class Publications
{
    /// <summary>
    /// One statement for each publication that lacks a counterpart of a live table. A table that is published without
    /// being listed comes with its schema. A column list and a row filter are repeated, so that no more is published
    /// than before. PostgreSQL 14 has neither, which is why they are read through <c>to_jsonb</c>.
    /// </summary>
    const string SelectStatements = """
        WITH published AS (
            SELECT p.pubname, r.prrelid AS id, true AS is_listed, to_jsonb(r) ->> 'prattrs' IS NOT NULL AS has_columns
            FROM pg_publication_rel r JOIN pg_publication p ON p.oid = r.prpubid
            UNION ALL
            SELECT pubname, coalesce(pg_partition_root(id), id), false, false
            FROM pg_publication_tables, to_regclass(format('%I.%I', schemaname, tablename)) AS id
            WHERE schemaname IN ('{0}', '{1}') AND NOT EXISTS (SELECT FROM pg_publication_rel r JOIN pg_publication p ON p.oid = r.prpubid
                WHERE p.pubname = pg_publication_tables.pubname AND r.prrelid = id)
        ), missing AS (
            SELECT pubname, relname, bool_or(is_listed) AS is_listed, bool_or(has_columns) AS has_columns
            FROM published live JOIN pg_class c ON c.oid = live.id AND c.relnamespace = '{1}'::regnamespace,
                to_regclass(format('{0}.%I', relname)) AS counterpart
            WHERE counterpart IS NOT NULL AND NOT EXISTS (SELECT FROM published
                WHERE pubname = live.pubname AND id IN (counterpart, pg_partition_root(counterpart)))
            GROUP BY 1, 2
        )
        SELECT format('ALTER PUBLICATION %I ADD %s;', m.pubname, CASE WHEN NOT bool_and(is_listed) THEN 'TABLES IN SCHEMA {0}'
            ELSE 'TABLE ' || string_agg(concat(format('{0}.%I', relname),
                CASE WHEN has_columns THEN (SELECT ' (' || string_agg(quote_ident(name), ', ') || ')'
                    FROM jsonb_array_elements_text(to_jsonb(t) -> 'attnames') AS name) END,
                ' WHERE (' || (to_jsonb(t) ->> 'rowfilter') || ')'), ', ' ORDER BY relname) END)
        FROM missing m LEFT JOIN pg_publication_tables t ON (t.pubname, t.schemaname, t.tablename) = (m.pubname, '{1}', m.relname)
        GROUP BY m.pubname ORDER BY m.pubname
        """;

    /// <returns>Null if every publication can follow the promotion of <paramref name="revision"/>.</returns>
    public static async Task<string?> FindProblemAsync(
        NpgsqlConnection session,
        string revision,
        string live,
        CancellationToken cancellationToken
    ) =>
        await session.Command(SelectStatements.In(revision, live)).ToListAsync<string>(cancellationToken)
            is [_, ..] statements
            ? $"A publication has tables of the live revision {live}, but not those of {revision}, so its subscribers "
                + $"would miss the change. Prepare them (docs/install/postgresql.md), and run: {string.Join(' ', statements)}"
            : null;
}
