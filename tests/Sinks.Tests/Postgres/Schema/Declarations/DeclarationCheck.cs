using System.Text.RegularExpressions;
using Pipeline.Sinks.Postgres.Schema.Declarations;
using Pipeline.Support;

namespace Pipeline.Sinks.Tests.Postgres.Schema.Declarations;

/// <summary>Compares table declarations with a migrated database.</summary>
static partial class DeclarationCheck
{
    const string SelectColumns = """
        SELECT replace(n.nspname, 'rev_1', 'revision') || '.' || c.relname, a.attname::text, c.relpersistence = 'u',
            t.typcategory IN ('B', 'D', 'T'), ARRAY(SELECT attname::text FROM pg_attribute WHERE attrelid = t.typrelid)
        FROM pg_class c JOIN pg_namespace n ON n.oid = c.relnamespace
            JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum > 0 JOIN pg_type t ON t.oid = a.atttypid
        WHERE c.relkind IN ('r', 'p', 'm') AND NOT c.relispartition AND n.nspname !~ '^(pg_|information_schema)'
        """;

    public static async Task<List<string>> ProblemsAsync(TestDatabase database, IEnumerable<TableDeclaration> tables)
    {
        var columns = await database.RowsAsync(SelectColumns, r => new Column(
            r.GetString(0),
            r.GetString(1),
            r.GetBoolean(2),
            r.GetBoolean(3),
            r.GetFieldValue<string[]>(4)
        ));
        var declared = tables.ToLookup(t => t.FullName);
        return
        [
            .. from name in columns.Select(c => c.Table).Union(declared.Select(d => d.Key))
            from problem in Problems([.. declared[name]], columns.FindAll(c => c.Table == name))
            select $"{name} {problem}",
        ];
    }

    static IEnumerable<string> Problems(TableDeclaration[] declarations, List<Column> columns) =>
        (declarations, columns) switch
        {
            ([], _) => ["is not declared. See \"Add a table\" in CONTRIBUTING.md."],
            (_, []) => ["is declared, but no migration creates it."],
            ([var table], _) => ColumnProblems(table, columns).Concat(RuleProblems(table)),
            _ => ["is declared more than once."],
        };

    static IEnumerable<string> ColumnProblems(TableDeclaration table, List<Column> columns)
    {
        string[] classified = [.. table.Users.Select(c => c.Name), .. table.PersonalData, .. table.NotPersonal];
        string?[] named = [.. classified, .. table.Replay?.ExcludedColumns ?? [], table.RevisionColumn];
        foreach (var name in named.OfType<string>().Except(columns.Select(c => c.Name)))
            yield return $"has no column {name}.";
        foreach (var name in columns.Where(c => c.LooksPersonal).Select(c => c.Name).Except(classified))
            yield return $"may name a person in {name}. Add it to Users, PersonalData or NotPersonal.";
        if (columns[0].IsUnlogged && table.IsBackedUp)
            yield return "is unlogged, so it needs IsBackedUp = false.";
    }

    static IEnumerable<string> RuleProblems(TableDeclaration table)
    {
        if (table is { Users: not [], Erasure: null or { KeepsRows: true } })
            yield return "has Users, so it needs an Erasure rule that removes them.";
        if (table is { PersonalData: not [], Erasure: null })
            yield return "has PersonalData, so it needs an Erasure rule.";
        if (table is { Users: [], Erasure.Sql: not null })
            yield return "needs Users for its Erasure rule.";
        if (table.IsInRevision == (table.Replay is null))
            yield return "must have a Replay rule if, and only if, it is in a revision.";
        if (table is { IsInRevision: true, Kind: TableKind.Decision })
            yield return "holds decisions, which a replay would lose. Move it to control.";
    }

    [GeneratedRegex("(^|_)(user|assignee|annotator|reviewer|author|actor|person|people|member|email|who)|_by$")]
    private static partial Regex PersonalName();

    /// <param name="Fields">The fields of a composite type.</param>
    sealed record Column(string Table, string Name, bool IsUnlogged, bool IsTimeOrFlag, string[] Fields)
    {
        public bool LooksPersonal => !IsTimeOrFlag && Fields.Append(Name).Any(name => PersonalName().IsMatch(name));
    }
}
