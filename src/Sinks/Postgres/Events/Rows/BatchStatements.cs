namespace Pipeline.Sinks.Postgres.Events.Rows;

/// <summary>
/// Collects the statements of a batch's transaction, and sends them in one round trip when a result is needed.
/// </summary>
/// <remarks>
/// Few rows are inserted from arrays, because a COPY needs two round trips and can't be prepared. Many rows are copied
/// at once, ahead of the collected statements.
/// </remarks>
/// <param name="transaction">The session's transaction, for writers that need savepoints.</param>
sealed class BatchStatements(NpgsqlConnection session, RowBuffer buffer, NpgsqlTransaction? transaction = null)
{
    /// <summary>The number of rows from which COPY is faster.</summary>
    public const int MinRowsToCopy = 500;

    readonly List<(NpgsqlBatchCommand Command, int? ExpectedRows, Action<NpgsqlDataReader>? ReadRow)> _pending = [];

    public NpgsqlTransaction Transaction => transaction!;

    public NpgsqlConnection Session => session;

    public RowBuffer Buffer => buffer;

    /// <param name="readRow">Called for each row. It must be given if, and only if, the statement returns rows.</param>
    public void Add(NpgsqlBatchCommand? command, Action<NpgsqlDataReader>? readRow = null)
    {
        if (command is not null)
            _pending.Add((command, null, readRow));
    }

    /// <summary>Adds a statement from <see cref="RowLayout.UpdateSql"/>, which must find every row.</summary>
    public void Update<T>(string sql, RowLayout layout, IReadOnlyCollection<T> rows, Action<RowBuffer, T> write)
    {
        if (rows.Count > 0)
            _pending.Add((buffer.ToCommand(sql, layout, rows, write), rows.Count, null));
    }

    public async Task InsertOrCopyAsync<T>(
        RowLayout layout,
        IReadOnlyCollection<T> rows,
        Action<RowBuffer, T> write,
        CancellationToken cancellationToken
    )
    {
        if (rows.Count >= MinRowsToCopy)
            await buffer.CopyAsync(Session, layout, rows, write, cancellationToken);
        else if (rows.Count > 0)
            Add(buffer.ToCommand(layout.InsertSql, layout, rows, write));
    }

    /// <summary>Runs the collected statements in order.</summary>
    /// <exception cref="FencedException">A row that should be updated no longer exists.</exception>
    public async Task SendAsync(CancellationToken cancellationToken)
    {
        if (_pending.Count == 0)
            return;
        await using var commands = new NpgsqlBatch(Session);
        _pending.ForEach(statement => commands.BatchCommands.Add(statement.Command));
        await using (var reader = await commands.ExecuteReaderAsync(cancellationToken))
            foreach (var readRow in _pending.Select(statement => statement.ReadRow).OfType<Action<NpgsqlDataReader>>())
            {
                while (await reader.ReadAsync(cancellationToken))
                    readRow(reader);
                await reader.NextResultAsync(cancellationToken);
            }
        foreach (var (command, expectedRows, _) in _pending)
            if (expectedRows is not null && command.RecordsAffected != expectedRows)
                throw new FencedException(
                    $"expected to update {expectedRows} rows but updated {command.RecordsAffected}; the batch will be retried"
                );
        _pending.Clear();
    }
}
