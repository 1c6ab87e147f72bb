using System.Runtime.CompilerServices;
using Pipeline.Metrics;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.EventBlocks;
using Pipeline.Sinks.Postgres.Schema.Declarations;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Operations.Erasure.Postgres;

/// <summary>Lists the user ids in schema control and in one revision, wherever an erasure would find them.</summary>
sealed class StoredUsers(NpgsqlConnection session, DataCatalog catalog, string revision, DeadLetterCipher? cipher)
{
    /// <param name="withOtherTexts">See <see cref="ErasureRequest.CoversOtherTexts"/>.</param>
    /// <returns>The ids as they are stored, with repetitions.</returns>
    /// <exception cref="DecryptionException">A dead letter's key isn't configured, so its user is unknown.</exception>
    public async IAsyncEnumerable<string> StreamAsync(
        string tenant,
        bool withOtherTexts,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        foreach (var table in catalog.Tables)
        foreach (var column in table.Users.Where(column => withOtherTexts || !column.IsOtherText))
        {
            var ids = $"SELECT {column.IdsSql} AS id FROM {table.NameIn(revision)} WHERE {table.TenantFilter}";
            var select = session.Command($"SELECT DISTINCT id FROM ({ids}) AS ids WHERE id <> ''", tenant);
            await foreach (var id in Scan<string>(select))
                yield return id;
        }
        var anyUser = new ErasureRequest(default, tenant, "", TimeLimits.End, null, null)
        {
            CoversOtherTexts = withOtherTexts,
        };
        var inBlocks = BlockEditor.SelectUserIds(session, $"{revision}.", anyUser);
        await foreach (var (_, id) in Scan<(Guid, string)>(inBlocks))
        {
            yield return id;
            yield return Uri.UnescapeDataString(id);
        }
        // SQL can't read the ids inside events and dead letters.
        var events = $"SELECT value FROM pipeline.events WHERE tenant = $1 AND {Assignees.MayBePresentSql}";
        await foreach (var id in Scan<byte[]>(session.Command(events, tenant)).SelectMany(Assignees.FindAll))
            yield return id;
        var deadLetters = session.Command(
            $"SELECT {DeadLetterRow.Columns} FROM pipeline.dead_letters WHERE tenant = $1",
            tenant
        );
        await foreach (var deadLetter in DeadLetterRow.StreamAsync(deadLetters, cipher, cancellationToken))
        {
            if (deadLetter.Unreadable is { } error)
                throw new DecryptionException(error);
            if (deadLetter.Consumer == MappedDeadLetters.Consumer)
                foreach (
                    var id in MappedDeadLetters.ListPossibleIds(
                        MappedDeadLetters.GetText(DeadLetterRow.ToDeadLetter(deadLetter))
                    )
                )
                    yield return id;
            if (DeadLetterUser.From(deadLetter).UserId is { } user)
                yield return user;
            if (deadLetter.Value is not { } value)
                continue;
            foreach (var id in DeadLetterUser.FindUserIds(deadLetter.Reason, value))
                yield return id;
            if (!DeadLetterUser.IsUnsafeToParse(deadLetter.Reason))
                foreach (var id in Assignees.FindAllInRecord(value))
                    yield return id;
        }

        IAsyncEnumerable<T> Scan<T>(NpgsqlCommand select)
        {
            select.CommandTimeout = 0;
            return select.StreamAsync<T>(cancellationToken);
        }
    }
}
