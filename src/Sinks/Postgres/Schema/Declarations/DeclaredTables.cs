using System.Reflection;

namespace Pipeline.Sinks.Postgres.Schema.Declarations;

/// <summary>
/// Every table. A feature declares its own as properties of this class, in a file named Tables.cs in its folder.
/// Sinks.csproj compiles all of those files into the assembly that has the migrations, so a process knows every table
/// even if it doesn't reference the feature's project.
/// </summary>
static partial class DeclaredTables
{
    /// <summary>Lazy, because the parts of a class are initialized in no defined order.</summary>
    static readonly Lazy<TableDeclaration[]> Declared = new(() =>
        [
            .. typeof(DeclaredTables)
                .GetProperties(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic)
                .Where(property => property.PropertyType == typeof(TableDeclaration))
                .Select(property => (TableDeclaration)property.GetValue(null)!)
                .OrderBy(table => table.FullName, StringComparer.Ordinal),
        ]
    );

    public static IReadOnlyList<TableDeclaration> All => Declared.Value;
}
