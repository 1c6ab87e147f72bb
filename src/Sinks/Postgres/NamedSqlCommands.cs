using System.Text.RegularExpressions;
using NpgsqlTypes;

namespace Pipeline.Sinks.Postgres;

/// <summary>
/// Creates commands whose parameters are an object's properties: <c>new { tenant, job.RequestId }</c> fills
/// <c>@tenant</c> and <c>@requestId</c>. Types are inferred by Npgsql, or by PostgreSQL for nulls. To set a type, pass
/// a pair such as <c>(name, NpgsqlDbType.Text)</c>. Named and positional parameters can't be mixed.
/// </summary>
/// <remarks>Npgsql rewrites the SQL on each run, so use <see cref="SqlCommands"/> on the hot path.</remarks>
static partial class NamedSqlCommands
{
    [GeneratedRegex(@"\B@\w+")]
    private static partial Regex Placeholder();

    public static NpgsqlCommand NamedCommand(this NpgsqlConnection session, string sql, object values)
    {
        var command = session.Command(sql);
        Bind(command.Parameters, sql, values);
        return command;
    }

    public static NpgsqlCommand NamedCommand(this NpgsqlDataSource database, string sql, object values)
    {
        var command = database.Command(sql);
        Bind(command.Parameters, sql, values);
        return command;
    }

    public static NpgsqlBatchCommand BatchCommand(string sql, object values)
    {
        var command = new NpgsqlBatchCommand(sql);
        Bind(command.Parameters, sql, values);
        return command;
    }

    static void Bind(NpgsqlParameterCollection parameters, string sql, object values)
    {
        foreach (var property in values.GetType().GetProperties())
        {
            var value = property.GetValue(values);
            if (value is (var typedValue, NpgsqlDbType type))
                parameters.AddWithValue(property.Name, type, typedValue ?? DBNull.Value);
            else
                parameters.AddWithValue(property.Name, value ?? DBNull.Value);
        }

        // Reject unknown names. Npgsql ignores them, and PostgreSQL would read @id as the absolute value of id.
        foreach (var match in Placeholder().EnumerateMatches(sql))
        {
            var name = sql.Substring(match.Index + 1, match.Length - 1);
            if (!parameters.Contains(name))
                throw new ArgumentException($"The statement has no value for @{name}.", nameof(values));
        }
    }
}
