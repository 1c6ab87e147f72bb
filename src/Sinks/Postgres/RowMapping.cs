using System.Data.Common;
using System.Reflection;
using System.Runtime.CompilerServices;
using Dapper;

namespace Pipeline.Sinks.Postgres;

/// <summary>
/// Runs a command, maps its rows with Dapper, and disposes the command. A row type is a single value, a tuple, or a
/// record whose properties match the columns by name: <c>user_id</c> fills <c>UserId</c>. A column without a property,
/// or a constructor parameter without a column (unless it defaults to null), is an error.
/// Records are filled through their properties,
/// so their initializers must not use the constructor's parameters.
/// </summary>
static class RowMapping
{
    static RowMapping()
    {
        DefaultTypeMap.MatchNamesWithUnderscores = true;
        SqlMapper.TypeMapProvider = type => new ByNameTypeMap(type);
    }

    public static async Task<List<T>> ToListAsync<T>(this NpgsqlCommand command, CancellationToken cancellationToken) =>
        await command.StreamAsync<T>(cancellationToken).ToListAsync(cancellationToken);

    /// <summary>
    /// Prepares and runs a query whose values PostgreSQL may reject (see
    /// <see cref="PostgresFaults.IsBrokenStatement"/>). Requires an open connection without transaction pooling.
    /// </summary>
    public static async Task<List<T>> PrepareAndListAsync<T>(
        this NpgsqlCommand command,
        CancellationToken cancellationToken
    )
    {
        await command.PrepareAsync(cancellationToken);
        return await command.ToListAsync<T>(cancellationToken);
    }

    public static async Task<T?> FirstOrDefaultAsync<T>(
        this NpgsqlCommand command,
        CancellationToken cancellationToken
    ) => (await command.ToListAsync<T>(cancellationToken)).FirstOrDefault();

    /// <summary>Runs a query that returns exactly one row.</summary>
    public static async Task<T> SingleAsync<T>(this NpgsqlCommand command, CancellationToken cancellationToken) =>
        (await command.ToListAsync<T>(cancellationToken)).Single();

    public static async IAsyncEnumerable<T> StreamAsync<T>(
        this NpgsqlCommand command,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        await using (command)
        await using (var reader = await command.ExecuteReaderAsync(cancellationToken))
        {
            var parse = reader.CreateParser<T>();
            while (await reader.ReadAsync(cancellationToken))
                yield return parse(reader);
        }
    }

    /// <summary>Reads the current result set of a batch and moves to the next.</summary>
    public static async Task<List<T>> ToListAsync<T>(this NpgsqlDataReader reader, CancellationToken cancellationToken)
    {
        var (parse, rows) = (reader.CreateParser<T>(), new List<T>());
        while (await reader.ReadAsync(cancellationToken))
            rows.Add(parse(reader));
        await reader.NextResultAsync(cancellationToken);
        return rows;
    }

    /// <returns>The number of rows that the command changed.</returns>
    public static async Task<int> RunAsync(this NpgsqlCommand command, CancellationToken cancellationToken)
    {
        await using (command)
            return await command.ExecuteNonQueryAsync(cancellationToken);
    }

    static Func<DbDataReader, T> CreateParser<T>(this DbDataReader reader)
    {
        var type = Nullable.GetUnderlyingType(typeof(T)) ?? typeof(T);
        if (type.IsAssignableTo(typeof(ITuple)))
            return reader.GetRowParser<T>(type);
        if (type.Namespace?.StartsWith("Pipeline.", StringComparison.Ordinal) != true)
            return row => default(T) is null && row.IsDBNull(0) ? default! : row.GetFieldValue<T>(0);
        var columns = Enumerable.Range(0, reader.FieldCount).Select(i => reader.GetName(i).Replace("_", "")).ToList();
        foreach (var parameter in GetLongestConstructor(type)?.GetParameters() ?? [])
            if (
                parameter is not { HasDefaultValue: true, DefaultValue: null }
                && !columns.Contains(parameter.Name, StringComparer.OrdinalIgnoreCase)
            )
                throw new InvalidOperationException($"The query has no column for {type.Name}.{parameter.Name}.");
        return reader.GetRowParser<T>(type);
    }

    static ConstructorInfo? GetLongestConstructor(Type type) =>
        type.GetConstructors().MaxBy(c => c.GetParameters().Length);

    /// <summary>Maps by name. Dapper's default needs columns in constructor order, with exact types.</summary>
    sealed class ByNameTypeMap(Type type) : SqlMapper.ITypeMap
    {
        readonly DefaultTypeMap _members = new(type);

        public ConstructorInfo? FindExplicitConstructor() => GetLongestConstructor(type);

        public ConstructorInfo? FindConstructor(string[] names, Type[] types) => null;

        public SqlMapper.IMemberMap? GetConstructorParameter(ConstructorInfo constructor, string columnName) => null;

        public SqlMapper.IMemberMap GetMember(string columnName) =>
            _members.GetMember(columnName)
            ?? throw new InvalidOperationException($"{type.Name} has no property for the column {columnName}.");
    }
}
