using System.Runtime.CompilerServices;
using Pipeline.Sinks.Postgres.Events;

namespace Pipeline.Sinks.DeadLetters;

/// <summary>Selects, maps and decrypts the rows of the dead-letter tables.</summary>
static class DeadLetterRow
{
    /// <summary>The columns that are never truncated when dead letters are listed.</summary>
    public const string MetadataColumns = $"""
        consumer, topic, topic_id, partition, "offset", tenant, stage, kind, reason, fingerprint, attempts, algorithm,
        algorithm_version, logged_at, failed_first, failed_last, published_at, closed_at, discarded, headers_trusted,
        sealed_by, octet_length(value) - {DeadLetterCipher.OverheadBytesSql} AS value_bytes
        """;

    /// <summary>The columns that <see cref="Read"/> needs.</summary>
    public const string Columns =
        $"{MetadataColumns}, message, key, value, header_names, header_values, false AS truncated";

    /// <summary>A row's approximate size in bytes, which PostgreSQL computes without loading the values.</summary>
    public const string SizeSql =
        "1000 + coalesce(octet_length(value), 0) + coalesce(octet_length(key), 0) + pg_column_size(header_values)";

    /// <summary>Runs a command that selects <see cref="Columns"/>, and disposes it.</summary>
    public static async IAsyncEnumerable<StoredDeadLetter> StreamAsync(
        NpgsqlCommand command,
        DeadLetterCipher? cipher,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        await using (command)
        await using (var reader = await command.ExecuteReaderAsync(cancellationToken))
            while (await reader.ReadAsync(cancellationToken))
                yield return Read(reader, cipher);
    }

    /// <summary>
    /// Maps the current row. If decryption fails, the key, value and headers are omitted, and
    /// <see cref="StoredDeadLetter.Unreadable"/> holds the error.
    /// </summary>
    public static StoredDeadLetter Read(NpgsqlDataReader row, DeadLetterCipher? cipher)
    {
        T Get<T>(string name) => row.GetOrdinal(name) is var i && row.IsDBNull(i) ? default! : row.GetFieldValue<T>(i);
        var stored = new StoredDeadLetter(
            Get<string>("consumer"),
            Get<string>("topic"),
            Get<string>("topic_id"),
            Get<int>("partition"),
            Get<long>("offset"),
            Get<string>("tenant"),
            Get<string>("stage"),
            Get<string>("kind"),
            Get<string>("reason"),
            Get<string>("message"),
            Get<string>("fingerprint"),
            Get<int>("attempts"),
            Get<string?>("algorithm"),
            Get<string?>("algorithm_version"),
            Get<DateTime>("logged_at"),
            Get<DateTime>("failed_first"),
            Get<DateTime>("failed_last"),
            Get<DateTime?>("published_at"),
            Get<DateTime?>("closed_at"),
            Get<byte[]?>("key"),
            [
                .. Get<string[]>("header_names")
                    .Zip(Get<byte[]?[]>("header_values"), (n, v) => new DeadLetterHeader(n, v)),
            ],
            Get<byte[]?>("value"),
            Get<int?>("value_bytes"),
            Get<bool>("truncated")
        )
        {
            Discarded = Get<bool>("discarded"),
            HeadersTrusted = Get<bool?>("headers_trusted"),
        };
        return Get<string?>("sealed_by") is { } keyId
            ? Decrypt(cipher ?? DeadLetterCipher.None, keyId, stored)
            : stored;
    }

    static StoredDeadLetter Decrypt(DeadLetterCipher cipher, string keyId, StoredDeadLetter stored)
    {
        byte[]? DecryptPart(string part, byte[]? bytes) => cipher.Decrypt(keyId, stored.Position, part, bytes);
        try
        {
            return stored with
            {
                Key = DecryptPart(DeadLetterCipher.KeyPart, stored.Key),
                Value = DecryptPart(DeadLetterCipher.ValuePart, stored.Value),
                Headers =
                [
                    .. stored.Headers.Select(
                        (h, i) => new DeadLetterHeader(h.Name, DecryptPart(DeadLetterCipher.HeaderPart(i), h.Value))
                    ),
                ],
            };
        }
        catch (DecryptionException e)
        {
            return stored with { Key = null, Value = null, Headers = [], Unreadable = e.Message };
        }
    }

    /// <summary>Converts back to the form that the write path uses.</summary>
    public static DeadLetter ToDeadLetter(StoredDeadLetter stored) =>
        new()
        {
            IsMapped = stored.Consumer == MappedDeadLetters.Consumer,
            Tenant = stored.Tenant,
            Offset = stored.Offset,
            Stage = stored.Stage,
            Kind = stored.Kind,
            Fault = new EventFault(EventFault.ReasonOf(stored.Reason)),
            Message = stored.Message,
            Fingerprint = stored.Fingerprint,
            Key = stored.Key,
            Value = stored.Value,
            Headers = [.. stored.Headers.Select(h => h.ToPair())],
            HeadersTrusted = stored.HeadersTrusted,
            LoggedAtUs = stored.LoggedAt.ToUnixUs(),
            FailedFirst = stored.FailedFirst,
            FailedLast = stored.FailedLast,
            Attempts = stored.Attempts,
            Algorithm = stored.Algorithm,
            AlgorithmVersion = stored.AlgorithmVersion,
        };
}
