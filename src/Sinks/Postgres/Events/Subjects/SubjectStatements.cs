using Pipeline.Sinks.Postgres.Events.Aggregates;
using Pipeline.Sinks.Postgres.Events.Rows;

namespace Pipeline.Sinks.Postgres.Events.Subjects;

/// <summary>Reads and writes the states of objects and tasks. Several partitions can update the same state.</summary>
static class SubjectStatements
{
    /// <summary>Reads the stored states with these keys, and locks them in key order.</summary>
    public static Task<Dictionary<SubjectKey, TState>> ReadForUpdateAsync<TState>(
        SubjectTable<TState> table,
        NpgsqlConnection session,
        ICollection<SubjectKey> keys,
        CancellationToken cancellationToken
    )
        where TState : class => ReadAsync(table, session, table.SelectForUpdate, GetHashes(keys), cancellationToken);

    /// <summary>Reads the stored states without locking them.</summary>
    public static Task<Dictionary<SubjectKey, TState>> FindAsync<TState>(
        SubjectTable<TState> table,
        NpgsqlConnection session,
        Guid[] hashes,
        CancellationToken cancellationToken
    )
        where TState : class => ReadAsync(table, session, table.Select, hashes, cancellationToken);

    static async Task<Dictionary<SubjectKey, TState>> ReadAsync<TState>(
        SubjectTable<TState> table,
        NpgsqlConnection session,
        string sql,
        Guid[] hashes,
        CancellationToken cancellationToken
    )
        where TState : class
    {
        await using var command = session.Command(sql, hashes);
        await using var reader = await command.ExecuteReaderAsync(cancellationToken);
        var states = new Dictionary<SubjectKey, TState>();
        while (await reader.ReadAsync(cancellationToken))
            table.ReadInto(states, reader);
        return states;
    }

    public static Guid[] GetHashes(ICollection<SubjectKey> keys) => [.. keys.Select(k => k.Hash)];
}

/// <summary>Defines how the states of one kind of subject, objects or tasks, are read, updated and written.</summary>
abstract class SubjectTable<TState>
    where TState : class
{
    /// <summary>SQL that selects the tenant, project, id and state for the keys in $1.</summary>
    public abstract string Select { get; }

    /// <summary>Like <see cref="Select"/>, but also locks the rows in key order.</summary>
    public string SelectForUpdate => field ??= $"{Select} ORDER BY key FOR UPDATE";

    /// <summary>The key, tenant, project and id, followed by the state's columns.</summary>
    public abstract RowLayout Layout { get; }

    /// <summary>SQL that replaces the stored states.</summary>
    public string Update =>
        field ??= Layout.UpdateSql(
            string.Join(", ", Layout.Names[4..].Select(column => $"{column} = b.{column}")),
            "a.key = b.key"
        );

    public abstract TState CreateState();
    public abstract TState Read(NpgsqlDataReader reader);
    protected abstract void Write(TState state, RowBuffer buffer);

    public void ReadInto(Dictionary<SubjectKey, TState> states, NpgsqlDataReader row) =>
        states.Add(new SubjectKey(row.GetString(0), row.GetString(1), row.GetString(2)), Read(row));

    public void WriteRow(RowBuffer buffer, (SubjectKey Key, TState State) row)
    {
        buffer.WriteUuid(row.Key.Hash);
        buffer.WriteText(row.Key.Tenant);
        buffer.WriteText(row.Key.ProjectId);
        buffer.WriteText(row.Key.Id);
        Write(row.State, buffer);
    }

    /// <summary>Returns whether the event affects this table. Call <see cref="GetKey"/> only if it does.</summary>
    public abstract bool IsAffectedBy(EventRow row);
    public abstract SubjectKey GetKey(EventRow row);
    public abstract void Add(TState state, EventRow row);
    public abstract bool IsEmpty(TState state);

    /// <summary>SQL that deletes the states with the keys in $1.</summary>
    public abstract string Delete { get; }
    public abstract void AddCounts(TState state, SubjectKey key, ActivityBuckets buckets, int sign);

    protected static long? ReadUnixUsOrNull(NpgsqlDataReader reader, int column) =>
        reader.IsDBNull(column) ? null : reader.GetDateTime(column).ToUnixUs();

    protected static string SelectSql(string table, string idColumn, string columns) =>
        $"SELECT tenant, project_id, {idColumn}, {columns} FROM {table} WHERE key = ANY ($1)";

    protected static string DeleteSql(string table) => $"DELETE FROM {table} WHERE key = ANY ($1)";
}
