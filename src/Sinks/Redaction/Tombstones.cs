using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Pipeline.Hosting.Privacy;
using Pipeline.Sinks.DeadLetters;
using Pipeline.Sinks.EventBlocks;
using Pipeline.Sinks.Postgres.Events;
using Pipeline.Sinks.Undo;

namespace Pipeline.Sinks.Redaction;

/// <summary>The time ranges that an erasure covers, in Unix microseconds.</summary>
/// <param name="CoversOtherTexts">See <see cref="ErasureRequest.CoversOtherTexts"/>.</param>
readonly record struct Tombstone(long ReceivedUntilUs, long OccurredFromUs, long OccurredToUs, bool CoversOtherTexts)
{
    public bool IsUnbounded => OccurredFromUs == long.MinValue && OccurredToUs == long.MaxValue;

    public bool Covers(long receivedUs, long occurredUs) =>
        receivedUs <= ReceivedUntilUs && occurredUs >= OccurredFromUs && occurredUs < OccurredToUs;

    /// <param name="occurredUs">Null if the time is unreadable. Only an unbounded tombstone then matches.</param>
    public bool Covers(long receivedUs, long? occurredUs) =>
        occurredUs is { } us ? Covers(receivedUs, us) : IsUnbounded && receivedUs <= ReceivedUntilUs;
}

/// <summary>
/// A per-session cache of erasure tombstones. Each batch reads the tombstone version in its transaction, after it locks
/// its <c>offsets</c> row. An erasure commits its tombstone before it locks that row. So either the batch sees the
/// tombstone, or the erasure deletes the batch's events.
/// </summary>
sealed class Tombstones
{
    public const string ReadVersion = "SELECT version FROM control.tombstone_state";

    /// <summary>
    /// Versions are based on the clock, so they don't repeat after PostgreSQL is restored to an earlier state. A
    /// repeated version would make caches miss a new erasure.
    /// </summary>
    public const string IncrementVersion = """
        UPDATE control.tombstone_state
        SET version = greatest(version + 1, (extract(epoch FROM clock_timestamp()) * 1000000)::bigint)
        """;

    /// <summary>The cache of user hashes is cleared when it reaches this size.</summary>
    const int MaxCachedHashes = 20_000;

    readonly Dictionary<(string Tenant, string Hash), List<Tombstone>> _tombstones = [];

    /// <summary>
    /// Every erasure, including those whose tombstones have expired. Stored records may still have an erased user
    /// in <c>data.assignee</c>, so a replay or a redrive can encounter those users at any time.
    /// </summary>
    readonly Dictionary<(string Tenant, string Hash), List<Tombstone>> _erasures = [];
    readonly Dictionary<(string Tenant, string UserId), string> _hashes = [];
    readonly HashSet<(string Tenant, string UserId)> _seen = [];
    byte[] _key = [];
    long _version;
    long _undoneUntilUs = long.MinValue;
    long _erasedUntilUs = long.MinValue;
    long _otherTextsUntilUs = long.MinValue;

    /// <summary>The version of the last refresh.</summary>
    public long Version => _version;

    /// <summary>Computes an HMAC of the user id, which doesn't reveal the user to anyone without the key.</summary>
    /// <remarks>The id is normalized first. Some stored erasures hashed the raw id, and a hash can't be converted.</remarks>
    public static byte[] Hash(byte[] key, string tenant, string userId) =>
        HashRawId(key, tenant, IdText.Normal(userId));

    static byte[] HashRawId(byte[] key, string tenant, string userId) =>
        HMACSHA256.HashData(key, Encoding.UTF8.GetBytes($"{tenant}\0{userId}"));

    /// <summary>
    /// Reads the tombstones that were added since the last call. To avoid a race with an erasure, call it in the
    /// batch's transaction.
    /// </summary>
    /// <returns>Whether the version changed.</returns>
    public async Task<bool> RefreshAsync(NpgsqlConnection session, long version, CancellationToken cancellationToken)
    {
        if (version == _version)
            return false;
        await using var batch = new NpgsqlBatch(session)
        {
            BatchCommands =
            {
                new NpgsqlBatchCommand($"SELECT key, ({UndoneEvents.ReadLatest}) FROM control.tombstone_state"),
                SqlCommands.BatchCommand(
                    "SELECT tenant, user_hash, received_until, occurred_from, occurred_to, false FROM control.tombstones WHERE version > $1",
                    _version
                ),
                new NpgsqlBatchCommand(
                    "SELECT tenant, user_hash, requested_at, occurred_from, occurred_to, only_id_fields IS NOT TRUE FROM control.erasures"
                ),
            },
        };
        await using var reader = await batch.ExecuteReaderAsync(cancellationToken);
        await reader.ReadAsync(cancellationToken);
        _key = reader.GetFieldValue<byte[]>(0);
        _undoneUntilUs = reader.IsDBNull(1) ? long.MinValue : reader.GetDateTime(1).ToUnixUs();
        await AddNextResultAsync(reader, _tombstones, cancellationToken);
        _erasures.Clear();
        await AddNextResultAsync(reader, _erasures, cancellationToken);
        var erasures = _erasures.Values.SelectMany(list => list).ToList();
        _erasedUntilUs = erasures.Max(t => (long?)t.ReceivedUntilUs) ?? long.MinValue;
        _otherTextsUntilUs = erasures.Where(t => t.CoversOtherTexts).Max(t => (long?)t.ReceivedUntilUs)
            ?? long.MinValue;
        _version = version;
        return true;
    }

    /// <summary>Reads the current version first.</summary>
    public async Task RefreshAsync(NpgsqlConnection session, CancellationToken cancellationToken) =>
        await RefreshAsync(
            session,
            await session.Command(ReadVersion).SingleAsync<long>(cancellationToken),
            cancellationToken
        );

    static async Task AddNextResultAsync(
        NpgsqlDataReader reader,
        Dictionary<(string Tenant, string Hash), List<Tombstone>> tombstones,
        CancellationToken cancellationToken
    )
    {
        await reader.NextResultAsync(cancellationToken);
        while (await reader.ReadAsync(cancellationToken))
        {
            var key = (reader.GetString(0), Convert.ToHexString(reader.GetFieldValue<byte[]>(1)));
            if (!tombstones.TryGetValue(key, out var list))
                tombstones.Add(key, list = []);
            list.Add(
                new Tombstone(
                    reader.GetDateTime(2).ToUnixUs(),
                    reader.IsDBNull(3) ? long.MinValue : reader.GetDateTime(3).ToUnixUs(),
                    reader.IsDBNull(4) ? long.MaxValue : reader.GetDateTime(4).ToUnixUs(),
                    reader.GetBoolean(5)
                )
            );
        }
    }

    public bool Any => _tombstones.Count > 0;

    /// <summary>Whether the event must be looked up in <see cref="UndoneEvents"/>, which is too big to cache.</summary>
    public bool MayBeUndone(Guid eventId, long receivedUs) =>
        receivedUs <= _undoneUntilUs && EventIdentity.IsOfSource(eventId);

    /// <summary>Whether any erasure covers an event, even one whose tombstone has expired.</summary>
    public bool WasErased(string tenant, ReadOnlySpan<byte> userId, long receivedUs, long occurredUs) =>
        receivedUs <= _erasedUntilUs
        && Covers(_erasures, tenant, Encoding.UTF8.GetString(userId), receivedUs, occurredUs);

    /// <summary>The event times that the live revision's repairs span. Only <see cref="TombstoneReader"/> sets them.</summary>
    public (long FromUs, long ToUs) RepairedTimes { get; set; }

    public bool WasErasedBefore(EventRow row, DateTime time) =>
        Find(_erasures, row.Tenant, row.UserId)
            ?.Exists(t => t.ReceivedUntilUs < time.ToUnixUs() && t.Covers(row.ReceivedAtUs, row.OccurredAtUs)) == true;

    /// <summary>
    /// Checks whether a dead letter belongs to an erased user or contains one of their events (for example, in a batch
    /// or a Debezium change record). Without an event time, only an unbounded tombstone matches.
    /// </summary>
    public bool Covers(DeadLetter deadLetter)
    {
        if (deadLetter.IsMapped)
            return deadLetter.LoggedAtUs <= _erasedUntilUs
                && MappedDeadLetters
                    .ListPossibleIds(MappedDeadLetters.GetText(deadLetter))
                    .Any(id =>
                        Find(_erasures, deadLetter.Tenant, id)?.Exists(t => deadLetter.LoggedAtUs <= t.ReceivedUntilUs)
                        == true
                    );
        if (!Any)
            return false;
        var owner = DeadLetterUser.From(deadLetter);
        bool IsCovered(string user) =>
            Covers(_tombstones, deadLetter.Tenant, user, deadLetter.LoggedAtUs, owner.TimestampUs);
        if (owner.UserId is { } id && IsCovered(id))
            return true;
        return !owner.IsFromValue
            && deadLetter.Value is { } value
            && DeadLetterUser
                .FindUserIds(deadLetter.Fault.Code, value)
                .Exists(user => user.Length <= JsonStrings.DecodedKeyBytesMax && IsCovered(user));
    }

    /// <summary>Removes <c>data.assignee</c> if it names an erased person.</summary>
    public void Redact(EventRow row)
    {
        if (
            _erasures.Count > 0
            && Assignees.MayBePresent(row.Value)
            && Assignees.Remove([.. row.Value], IsErased(row.Tenant, row.ReceivedAtUs, row.OccurredAtUs)) is { } value
        )
            row.Redact(value);
    }

    /// <inheritdoc cref="Redact(EventRow)"/>
    public void Redact(DeadLetter deadLetter)
    {
        if (
            deadLetter.Value is not { } value
            || _erasures.Count == 0
            || DeadLetterUser.IsUnsafeToParse(deadLetter.Fault.Code)
        )
            return;
        var occurredUs = DeadLetterUser.From(deadLetter).TimestampUs;
        deadLetter.Value = Assignees.RemoveFromRecord(
            value,
            IsErased(deadLetter.Tenant, deadLetter.LoggedAtUs, occurredUs)
        ) ?? value;
    }

    /// <summary>Whether this field of another person's event has an id that an erasure covers.</summary>
    public bool Hides(EventRow row, string field, FieldValue value) =>
        MayCover(row)
        && value.Label is { } id
        && (
            PersonFields.HoldsId(field)
                ? IsErased(row.Tenant, row.ReceivedAtUs, row.OccurredAtUs)(id)
                : BlockEditor.IsOtherText(field, value)
                    && Find(_erasures, row.Tenant, id)
                        ?.Exists(t => t.CoversOtherTexts && t.Covers(row.ReceivedAtUs, row.OccurredAtUs)) == true
        );

    /// <summary>False if the event arrived after every erasure, so that none of its texts needs to be hashed.</summary>
    public bool MayCover(EventRow row) => row.ReceivedAtUs <= _erasedUntilUs;

    /// <summary>False if only the fields for ids can be hidden in an event that was received then.</summary>
    public bool MayHideOtherTexts(long receivedUs) => receivedUs <= _otherTextsUntilUs;

    Func<string, bool> IsErased(string tenant, long receivedUs, long? occurredUs) =>
        assignee => Covers(_erasures, tenant, assignee, receivedUs, occurredUs);

    public bool Covers(string tenant, string userId, long receivedUs, long occurredUs) =>
        Covers(_tombstones, tenant, userId, receivedUs, occurredUs);

    bool Covers(
        Dictionary<(string Tenant, string Hash), List<Tombstone>> tombstones,
        string tenant,
        string userId,
        long receivedUs,
        long? occurredUs
    )
    {
        var isCovered = false;
        foreach (var tombstone in CollectionsMarshal.AsSpan(Find(tombstones, tenant, userId)))
            if (receivedUs <= tombstone.ReceivedUntilUs)
            {
                _seen.Add((tenant, userId));
                isCovered |= tombstone.Covers(receivedUs, occurredUs);
            }
        return isCovered;
    }

    /// <summary>Creates the command that tells erasures that their users had records waiting in Kafka.</summary>
    /// <returns>Null if no such record was checked since the last call.</returns>
    public NpgsqlBatchCommand? RecordSeenUsers()
    {
        if (_seen.Count == 0)
            return null;
        var hashes = _seen.Select(user => Hash(_key, user.Tenant, user.UserId)).ToArray();
        _seen.Clear();
        return SqlCommands.BatchCommand(
            "UPDATE control.erasures SET is_user_known = true WHERE user_hash = ANY ($1) AND is_user_known IS NOT TRUE",
            [hashes]
        );
    }

    /// <summary>Whether events of this user were ever erased.</summary>
    public bool Contains(string tenant, string userId) => Find(tenant, userId) is not null;

    /// <summary>Returns the user's hash if any of their events were erased, otherwise null.</summary>
    public byte[]? GetHashIfErased(string tenant, string userId) =>
        Contains(tenant, userId) ? Hash(_key, tenant, userId) : null;

    List<Tombstone>? Find(string tenant, string userId) => Find(_tombstones, tenant, userId);

    List<Tombstone>? Find(
        Dictionary<(string Tenant, string Hash), List<Tombstone>> tombstones,
        string tenant,
        string userId
    )
    {
        if (tombstones.Count == 0)
            return null;
        if (!_hashes.TryGetValue((tenant, userId), out var hash))
        {
            if (_hashes.Count >= MaxCachedHashes)
                _hashes.Clear();
            _hashes.Add((tenant, userId), hash = Convert.ToHexString(Hash(_key, tenant, userId)));
        }
        var found = tombstones.GetValueOrDefault((tenant, hash));
        if (ReferenceEquals(IdText.Normal(userId), userId))
            return found;
        var legacy = tombstones.GetValueOrDefault((tenant, Convert.ToHexString(HashRawId(_key, tenant, userId))));
        return found is null ? legacy
            : legacy is null ? found
            : [.. found, .. legacy];
    }
}
