namespace Pipeline.Sinks.DeadLetters;

sealed record UserDeadLetter(
    DeadLetterPosition Position,
    string Reason,
    DateTime LoggedAt,
    bool IsOpen,
    bool IsDiscarded
);

/// <summary>
/// Finds the dead letters of one user. The table has no user column and its records may be encrypted, so this reads
/// every record that matches the other filters.
/// </summary>
static class UserDeadLetters
{
    /// <summary>Translates a whole filter, including its user ids, into conditions for a command.</summary>
    public static async Task<WhereClause> BuildConditionsAsync(
        NpgsqlDataSource database,
        DeadLetterCipher? cipher,
        DeadLetterFilter filter,
        NpgsqlCommand command,
        CancellationToken cancellationToken
    )
    {
        var where = new WhereClause(command.Parameters);
        filter.AddTo(where);
        if (filter.UserIds is null)
            return where;
        var found = await FindAsync(database, cipher, filter, cancellationToken);
        string Bind<T>(Func<DeadLetterPosition, T> column) =>
            where.Bind(found.Select(d => column(d.Position)).ToArray());
        string[] arrays = [Bind(p => p.Consumer), Bind(p => p.TopicId), Bind(p => p.Partition), Bind(p => p.Offset)];
        where.And(
            $"""(consumer, topic_id, partition, "offset") IN (SELECT * FROM unnest({string.Join(", ", arrays)}))"""
        );
        return where;
    }

    public static async Task<List<UserDeadLetter>> FindAsync(
        NpgsqlDataSource database,
        DeadLetterCipher? cipher,
        DeadLetterFilter filter,
        CancellationToken cancellationToken
    )
    {
        var command = database.CreateCommand();
        var where = new WhereClause(command.Parameters);
        filter.AddTo(where);
        command.CommandText = $"SELECT {DeadLetterRow.Columns} FROM pipeline.dead_letters{where}";
        var found = new List<UserDeadLetter>();
        await foreach (var row in DeadLetterRow.StreamAsync(command, cipher, cancellationToken))
            if (DeadLetterUser.From(row).UserId is { } user && filter.UserIds!.Contains(IdText.Normal(user)))
                found.Add(new(row.Position, row.Reason, row.LoggedAt, row.ClosedAt is null, row.Discarded));
        return found;
    }
}
