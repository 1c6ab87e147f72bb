using Npgsql;
using Pipeline.Sinks.Postgres.Events.Aggregates;

namespace Pipeline.Sinks.Postgres.Events.Subjects;

/// <summary>Reads and writes the states of objects and tasks. Several partitions can update the same state.</summary>
static class SubjectStatements
{
    /// <summary>Reads the stored states with these keys, and locks them in key order.</summary>
    public static Task<Dictionary<SubjectKey, TState>> ReadAsync<TState>(
        SubjectTable<TState> table,
        NpgsqlConnection session,
        ICollection<SubjectKey> keys,
        CancellationToken stop
    )
        where TState : class => ReadAsync(table, session, table.Lock, Hashes(keys), stop);

    /// <summary>Reads the stored states without locking them.</summary>
    public static Task<Dictionary<SubjectKey, TState>> FindAsync<TState>(
        SubjectTable<TState> table,
        NpgsqlConnection session,
        Guid[] hashes,
        CancellationToken stop
    )
        where TState : class => ReadAsync(table, session, table.Select, hashes, stop);

    static async Task<Dictionary<SubjectKey, TState>> ReadAsync<TState>(
        SubjectTable<TState> table,
        NpgsqlConnection session,
        string sql,
        Guid[] hashes,
        CancellationToken stop
    )
        where TState : class
    {
        await using var command = session.Command(sql, hashes);
        await using var reader = await command.ExecuteReaderAsync(stop);
        var known = new Dictionary<SubjectKey, TState>();
        while (await reader.ReadAsync(stop))
            known.Add(
                new SubjectKey(reader.GetString(0), reader.GetString(1), reader.GetString(2)),
                table.Read(reader)
            );
        return known;
    }

    /// <summary>Returns the keys' hashes as an array parameter.</summary>
    public static Guid[] Hashes(ICollection<SubjectKey> keys) => [.. keys.Select(k => k.Hash)];

    public static async Task CopyAsync<TState>(
        SubjectTable<TState> table,
        NpgsqlConnection session,
        CopyBuffer buffer,
        string copy,
        IEnumerable<(SubjectKey Key, TState State)> states,
        CancellationToken stop
    )
        where TState : class
    {
        await buffer.StartAsync(session, copy, stop);
        foreach (var (key, state) in states)
        {
            buffer.Row(table.Columns);
            buffer.Uuid(key.Hash);
            buffer.Text(key.Tenant);
            buffer.Text(key.ProjectId);
            buffer.Text(key.Id);
            table.Write(state, buffer);
            await buffer.EndRowAsync(stop);
        }
        await buffer.CompleteAsync(stop);
    }
}

/// <summary>Defines how the states of one kind of subject, objects or tasks, are read, updated and written.</summary>
abstract class SubjectTable<TState>
    where TState : class
{
    /// <summary>
    /// SQL that selects the states with the keys in $1. The first columns are the tenant, project and id.
    /// </summary>
    public abstract string Select { get; }

    /// <summary>Like <see cref="Select"/>, but also locks the rows in key order.</summary>
    public string Lock => field ??= $"{Select} ORDER BY key FOR UPDATE";
    public abstract string CopyNew { get; }
    public abstract string CopyKnown { get; }

    /// <summary>SQL that updates the stored states from the temporary table.</summary>
    public abstract string Update { get; }
    public abstract short Columns { get; }
    public abstract TState New();
    public abstract TState Read(NpgsqlDataReader reader);
    public abstract void Write(TState state, CopyBuffer buffer);

    /// <summary>
    /// Returns whether the event affects a state in this table. Call <see cref="KeyOf"/> only if it does.
    /// </summary>
    public abstract bool Concerns(EventRow row);
    public abstract SubjectKey KeyOf(EventRow row);
    public abstract void Add(TState state, EventRow row);
    public abstract bool IsEmpty(TState state);

    /// <summary>SQL that deletes the states with the keys in $1.</summary>
    public abstract string Delete { get; }
    public abstract void Credit(TState state, SubjectKey key, ActivityBuckets buckets, int sign);

    protected static long Us(DateTime time) => (time - DateTime.UnixEpoch).Ticks / 10;

    protected static long? UsOrNull(NpgsqlDataReader reader, int column) =>
        reader.IsDBNull(column) ? null : Us(reader.GetDateTime(column));

    protected static string SelectSql(string table, string id, string columns) =>
        $"SELECT tenant, project_id, {id}, {columns} FROM {table} WHERE key = ANY ($1)";

    protected static string DeleteSql(string table) => $"DELETE FROM {table} WHERE key = ANY ($1)";

    protected static string UpdateSql(string table, string columns) =>
        $"WITH b AS ({BatchTables.Take(table)}) UPDATE {table} SET ({columns}) = ({string.Join(", ", columns.Split(", ").Select(c => "b." + c))}) FROM b WHERE {table}.key = b.key";
}
