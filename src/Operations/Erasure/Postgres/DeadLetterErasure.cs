using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.Envelopes;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Operations.Erasure.Postgres;

/// <summary>Deletes a user's dead letters, and removes the user as assignee from other people's.</summary>
static class DeadLetterErasure
{
    const string AtPosition = """WHERE (consumer, topic_id, partition, "offset") = ($1, $2, $3, $4)""";

    /// <param name="table">A table of dead letters.</param>
    /// <returns>
    /// How many were deleted, how many were redacted, and how many others still contain the user's id.
    /// </returns>
    /// <exception cref="DecryptionException">One may be the user's, and its key isn't configured.</exception>
    public static async Task<(long Deleted, long Redacted, long Kept)> RunAsync(
        NpgsqlConnection session,
        string table,
        ErasureRequest request,
        DeadLetterCipher cipher,
        CancellationToken cancellationToken
    )
    {
        var (user, quoted) = (IdText.Normal(request.UserId), request.QuotedUserIds);
        var (deleted, redacted, kept) = (0L, 0L, 0L);
        await using var changes = new NpgsqlBatch(session);
        var select = $"""
            SELECT consumer, topic_id, partition, "offset", key, value, header_names, header_values, reason, sealed_by,
                message
            FROM {table} WHERE tenant = $1 AND logged_at <= $2
            """;
        await foreach (
            var row in session
                .Command(select, request.Tenant, request.ReceivedUntil)
                .StreamAsync<Row>(cancellationToken)
        )
        {
            var position = new DeadLetterPosition(row.Consumer, row.TopicId, row.Partition, row.Offset);
            object[] key = [row.Consumer, row.TopicId, row.Partition, row.Offset];
            var (reason, keyId) = (row.Reason, row.SealedBy);
            byte[]? Decrypt(byte[]? bytes, string part) =>
                bytes is null ? null : cipher.Decrypt(keyId, position, part, bytes);
            var value = Decrypt(row.Value, DeadLetterCipher.ValuePart);
            var headers = row.HeaderNames.Select(
                (name, i) => KeyValuePair.Create(name, Decrypt(row.HeaderValues[i], DeadLetterCipher.HeaderPart(i)))
            );
            var recordKey = Decrypt(row.Key, DeadLetterCipher.KeyPart);
            var owner = DeadLetterUser.From(reason, recordKey, value, headers);
            var isMapped = row.Consumer == MappedDeadLetters.Consumer;
            if (!isMapped && !IsInRange(request, owner.TimestampUs))
                continue;
            if (
                isMapped
                    ? MappedDeadLetters.Mentions(
                        MappedDeadLetters.GetText(recordKey, value, headers.Select(h => h.Value), row.Message),
                        request
                    )
                    : BelongsTo(user, quoted, owner, reason, value)
            )
            {
                changes.BatchCommands.Add(SqlCommands.BatchCommand($"DELETE FROM {table} {AtPosition}", key));
                deleted++;
                continue;
            }
            if (
                value is not null
                && !DeadLetterUser.IsUnsafeToParse(reason)
                && Assignees.RemoveFromRecord(value, id => IdText.Normal(id) == user) is { } without
            )
            {
                var stored = cipher.Encrypt(keyId, position, DeadLetterCipher.ValuePart, without)!;
                changes.BatchCommands.Add(
                    SqlCommands.BatchCommand($"UPDATE {table} SET value = $5 {AtPosition}", [.. key, stored])
                );
                (value, redacted) = (without, redacted + 1);
            }
            kept += Contains(reason, value, quoted) ? 1 : 0;
        }
        if (changes.BatchCommands.Count > 0)
            await changes.ExecuteNonQueryAsync(cancellationToken);
        return (deleted, redacted, kept);
    }

    /// <summary>A record without a readable time is erased only with all of the user's events.</summary>
    static bool IsInRange(ErasureRequest request, long? timestampUs) =>
        request is { From: null, To: null }
        || (
            timestampUs is { } us
            && UnixTime.FromUs(us) is var at
            && at >= request.OccurredFrom
            && at < request.OccurredTo
        );

    static bool BelongsTo(string user, byte[][] quoted, DeadLetterUser owner, string reason, byte[]? value)
    {
        if (owner.UserId is { } id && IdText.Normal(id) == user)
            return true;
        if (owner.IsFromValue || value is null)
            return false;
        // An id such as "7" occurs in many records, so it decides only if neither the value nor the key names a user.
        return DeadLetterUser.FindUserIds(reason, value) is [_, ..] named
            ? named.Exists(n => IdText.Normal(n) == user)
            : string.IsNullOrEmpty(owner.UserId) && Contains(reason, value, quoted);
    }

    static bool Contains(string reason, byte[]? value, byte[][] texts) =>
        Contains(value, texts)
        || (!DeadLetterUser.IsUnsafeToParse(reason) && Contains(Envelope.Open(value, []).Content, texts));

    static bool Contains(byte[]? value, byte[][] texts) => texts.Any(text => value.AsSpan().IndexOf(text) >= 0);

    sealed record Row(
        string Consumer,
        string TopicId,
        int Partition,
        long Offset,
        byte[]? Key,
        byte[]? Value,
        string[] HeaderNames,
        byte[]?[] HeaderValues,
        string Reason,
        string? SealedBy,
        string Message
    );
}
