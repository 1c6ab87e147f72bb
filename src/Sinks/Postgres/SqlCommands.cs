using NpgsqlTypes;

namespace Pipeline.Sinks.Postgres;

/// <summary>Creates commands with positional parameters ($1, $2 and so on).</summary>
static class SqlCommands
{
    public static NpgsqlCommand Command(this NpgsqlConnection session, string sql) => new(sql, session);

    public static NpgsqlCommand Command(this NpgsqlConnection session, string sql, params object[] values)
    {
        var command = session.Command(sql);
        foreach (var value in values)
            command.Parameters.Add(new NpgsqlParameter { Value = value });
        return command;
    }

    /// <summary>Creates a command with explicit parameter types, for values whose type Npgsql can't infer.</summary>
    public static NpgsqlCommand Command(
        this NpgsqlConnection session,
        string sql,
        params ReadOnlySpan<(object Value, NpgsqlDbType Type)> values
    )
    {
        var command = session.Command(sql);
        foreach (var (value, type) in values)
            command.Parameters.Add(new NpgsqlParameter { Value = value, NpgsqlDbType = type });
        return command;
    }

    public static NpgsqlCommand Command(this NpgsqlDataSource database, string sql) => database.CreateCommand(sql);

    /// <summary>Creates a command that runs on a pooled connection. A null value is sent as NULL.</summary>
    public static NpgsqlCommand Command(
        this NpgsqlDataSource database,
        string sql,
        params ReadOnlySpan<(object? Value, NpgsqlDbType Type)> values
    )
    {
        var command = database.CreateCommand(sql);
        foreach (var (value, type) in values)
            command.Parameters.Add(new NpgsqlParameter { Value = value ?? DBNull.Value, NpgsqlDbType = type });
        return command;
    }

    /// <summary>
    /// Creates a command that runs on a pooled connection. A null value is sent as NULL, and PostgreSQL must be able to
    /// infer its type.
    /// </summary>
    public static NpgsqlCommand Command(this NpgsqlDataSource database, string sql, params object?[] values)
    {
        var command = database.CreateCommand(sql);
        foreach (var value in values)
            command.Parameters.Add(new NpgsqlParameter { Value = value ?? DBNull.Value });
        return command;
    }

    public static NpgsqlBatchCommand BatchCommand(string sql, params object[] values)
    {
        var command = new NpgsqlBatchCommand(sql);
        foreach (var value in values)
            command.Parameters.Add(new NpgsqlParameter { Value = value });
        return command;
    }
}
