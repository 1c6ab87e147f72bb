using System.Reflection;

namespace Pipeline.Sinks.Postgres.Schema.Declarations;

/// <summary>Code that a feature adds to an erasure, an undo, a replay or a restore.</summary>
interface IDataStep;

/// <summary>
/// All tables, and the steps that keep them consistent. Every process gets the same catalog, whatever its roles,
/// because it also erases, expires and restores the data of features that it doesn't run.
/// </summary>
sealed class DataCatalog(IEnumerable<TableDeclaration> tables, IReadOnlyList<IDataStep> steps)
{
    /// <summary>Skips the weekly partitions of <c>events</c>, which need no declaration of their own.</summary>
    const string SelectUndeclared = """
        SELECT format('%I.%I', nspname, relname) FROM pg_class JOIN pg_namespace n ON n.oid = relnamespace
        WHERE nspname ~ '^(control|rev_\d+)$' AND relkind IN ('r', 'p')
            AND NOT relispartition AND relname !~ '^events_\d{8}$'
            AND CASE nspname WHEN 'control' THEN 'control.' ELSE 'revision.' END || relname <> ALL ($1)
        ORDER BY 1
        """;

    public IReadOnlyList<TableDeclaration> Tables { get; } =
    [.. tables.OrderBy(t => t.FullName, StringComparer.Ordinal)];

    public IEnumerable<T> Steps<T>()
        where T : IDataStep => steps.OfType<T>();

    /// <summary>Returns the tables that these partial classes declare as properties in Tables.cs files.</summary>
    public static IEnumerable<TableDeclaration> DeclaredIn(params Type[] classes) =>
        from type in classes
        from property in type.GetProperties(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic)
        where property.PropertyType == typeof(TableDeclaration)
        select (TableDeclaration)property.GetValue(null)!;

    /// <summary>Finds undeclared tables, whose personal data could survive an erasure or be restored.</summary>
    /// <param name="ignored">The full names of tables that need no declaration.</param>
    /// <returns>A message that names the undeclared tables, or null if there are none.</returns>
    public async Task<string?> CheckDeclaredAsync(
        NpgsqlConnection session,
        CancellationToken cancellationToken,
        params string[] ignored
    )
    {
        var undeclared = await session
            .Command(SelectUndeclared, [Tables.Select(t => t.FullName).Concat(ignored).ToArray()])
            .ToListAsync<string>(cancellationToken);
        return undeclared is []
            ? null
            : $"This release has no declaration for these tables: {string.Join(", ", undeclared)}. "
                + "If a newer release created them, use that release. If they are your own, move them with "
                + "ALTER TABLE … SET SCHEMA public.";
    }
}
