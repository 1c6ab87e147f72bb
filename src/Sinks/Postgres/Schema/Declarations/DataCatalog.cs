using System.Reflection;

namespace Pipeline.Sinks.Postgres.Schema.Declarations;

/// <summary>Code that a feature adds to an erasure, an undo, a replay or a restore.</summary>
interface IDataStep;

/// <summary>
/// All tables, and the steps that keep them consistent. Every process gets the same catalog, whatever its roles, because
/// it also erases, expires and restores the data of features that it doesn't run.
/// </summary>
sealed class DataCatalog(IEnumerable<TableDeclaration> tables, IReadOnlyList<IDataStep> steps)
{
    /// <summary>The weekly tables of <c>events</c> share its declaration.</summary>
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

    /// <summary>Each project declares its tables as properties of one partial class, in files named Tables.cs.</summary>
    public static IEnumerable<TableDeclaration> DeclaredIn(params Type[] classes) =>
        from type in classes
        from property in type.GetProperties(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic)
        where property.PropertyType == typeof(TableDeclaration)
        select (TableDeclaration)property.GetValue(null)!;

    /// <summary>An undeclared table may hold personal data that an erasure would miss, or a restore bring back.</summary>
    /// <returns>A message that names the undeclared tables, or null if there are none.</returns>
    public async Task<string?> CheckDeclaredAsync(NpgsqlConnection session, CancellationToken cancellationToken)
    {
        var undeclared = await session
            .Command(SelectUndeclared, [Tables.Select(t => t.FullName).ToArray()])
            .ToListAsync<string>(cancellationToken);
        return undeclared is []
            ? null
            : $"This release has no declaration for these tables: {string.Join(", ", undeclared)}. "
                + "If a newer release created them, use that release. If they are your own, move them with "
                + "ALTER TABLE … SET SCHEMA public.";
    }
}
