using Pipeline.Hosting.Privacy;
using Pipeline.Sinks.Redaction;

namespace Pipeline.Sinks.EventBlocks;

/// <summary>Replaces the blocks that an erasure or an undo changes, in the revision of the session's search path.</summary>
sealed class BlockEditor(NpgsqlConnection session)
{
    enum Commit
    {
        Never,
        EachBlock,
        ByCaller,
    }

    const string DurationKey = "data.duration";

    /// <summary>The keys that hold user ids, as a regular expression.</summary>
    static readonly string IdKeys = $@"^user_id$|^data\.(.*\.)?({string.Join('|', PersonFields.IdNames)})$";

    /// <summary>Whether <see cref="ErasureRequest.CoversOtherTexts"/> applies to a field.</summary>
    public static bool IsOtherText(string name, FieldValue value) =>
        value.Kind == JsonTokenType.String
        && name.Contains('.')
        && value.Text.AsSpan().ContainsAnyExceptInRange('0', '9');

    /// <summary>Selects each block's id with each text that the request could cover, whichever user it has.</summary>
    /// <remarks>The texts are stored as they were sent, and percent-encoded if the database isn't UTF-8.</remarks>
    /// <param name="schema">A revision and a dot, or nothing.</param>
    public static NpgsqlCommand SelectUserIds(NpgsqlConnection session, string schema, ErasureRequest request) =>
        session.Command(
            $"""
            SELECT b.id, v.text FROM {schema}event_blocks b, LATERAL (
                SELECT unnest(texts) FROM {schema}event_columns WHERE block_id = b.id AND key ~ $5
                UNION SELECT upper(number::text) FROM {schema}event_columns, unnest(numbers) AS number
                WHERE block_id = b.id AND key ~ $4 AND number <> 'NaN'
                UNION SELECT e.value FROM json_each(b.rare) AS f, json_each_text(f.value) AS e WHERE f.key ~ $5) AS v (text)
            WHERE b.tenant = $1 AND b.last_at >= $2 AND b.first_at < $3 AND v.text IS NOT NULL
            """,
            request.Tenant,
            request.OccurredFrom,
            request.OccurredTo,
            IdKeys,
            request.CoversOtherTexts ? $@"{IdKeys}|^data\..*\." : IdKeys
        );

    /// <summary>
    /// Removes the user's events, and the user's id from other people's fields, with one transaction per block. First
    /// wait until all batches that started before the tombstone have committed. Later ones apply it themselves.
    /// </summary>
    /// <param name="isDryRun">Whether to change nothing, for the verification.</param>
    /// <returns>The number of blocks that had the user.</returns>
    public Task<int> EraseAsync(ErasureRequest request, bool isDryRun, CancellationToken cancellationToken)
    {
        var user = IdText.Normal(request.UserId);
        var tombstone = new Tombstone(
            request.ReceivedUntil.ToUnixUs(),
            request.OccurredFrom.ToUnixUs(),
            request.OccurredTo.ToUnixUs(),
            request.CoversOtherTexts
        );
        return EditAsync(
            () =>
                SelectUserIds(session, "", request)
                    .StreamAsync<(Guid Block, string Text)>(cancellationToken)
                    .Where(found => IsUser(found.Text))
                    .Select(found => found.Block),
            Erase,
            isDryRun ? Commit.Never : Commit.EachBlock,
            cancellationToken
        );

        bool IsUser(string? id) =>
            id is not null && (IdText.Normal(id) == user || IdText.Normal(Uri.UnescapeDataString(id)) == user);

        Block? Erase(Block block)
        {
            var erased = block
                .Columns["user_id"]
                .Where(value => value.Text == request.UserId && IsCovered(value))
                .Select(value => value.Position)
                .ToHashSet();
            var mentions = 0;
            foreach (var (key, values) in block.Columns)
                if (key.StartsWith(Block.FieldPrefix, StringComparison.Ordinal))
                {
                    var name = key[Block.FieldPrefix.Length..];
                    var holdsId = PersonFields.HoldsId(name);
                    if (holdsId || request.CoversOtherTexts)
                        mentions += values.RemoveAll(value =>
                            (holdsId || IsOtherText(name, value)) && IsCovered(value) && IsUser(value.Label)
                        );
                }
            return erased.Count + mentions == 0 ? null : Block.Combine([block], row => !erased.Contains(row));

            bool IsCovered(FieldValue value) =>
                tombstone.Covers(block.Places[value.Position].ReceivedUs, block.Places[value.Position].OccurredUs);
        }
    }

    /// <summary>Removes events, and gives others their new durations, in the session's transaction.</summary>
    public async Task UndoAsync(
        string tenant,
        IReadOnlyCollection<StoredEvent> removed,
        IReadOnlyCollection<StoredEvent> regrown,
        CancellationToken cancellationToken
    )
    {
        var gone = removed.Select(e => (e.LogId, e.Row.Offset)).ToHashSet();
        var durations = regrown.ToDictionary(e => (e.LogId, e.Row.Offset), e => e.Row.DurationMs);
        var ranges = removed
            .Concat(regrown)
            .GroupBy(e => (e.Row.Type, Week: BlockKey.GetWeekUs(e.Row.LoggedAtUs)), e => e.Row.OccurredAtUs)
            .ToList();
        const string Select = """
            SELECT b.id, b.times, b.places FROM event_blocks b
                JOIN unnest($2::int[], $3::timestamptz[], $4::timestamptz[], $5::timestamptz[]) AS r (type, week, first, last)
                ON b.tenant = $1 AND b.event_type = r.type AND b.week = r.week AND b.last_at >= r.first AND b.first_at <= r.last
            """;
        await EditAsync(
            () =>
                session
                    .Command(
                        Select,
                        tenant,
                        ranges.Select(range => (int)range.Key.Type).ToArray(),
                        ranges.Select(range => UnixTime.FromUs(range.Key.Week)).ToArray(),
                        ranges.Select(range => UnixTime.FromUs(range.Min())).ToArray(),
                        ranges.Select(range => UnixTime.FromUs(range.Max())).ToArray()
                    )
                    .StreamAsync<(Guid Id, byte[] Times, byte[] Places)>(cancellationToken)
                    .Where(block =>
                        BlockFormat
                            .ReadPlaces(block.Times, block.Places)
                            .Select(GetKey)
                            .Any(key => gone.Contains(key) || durations.ContainsKey(key))
                    )
                    .Select(block => block.Id),
            Undo,
            Commit.ByCaller,
            cancellationToken
        );

        static (int, long) GetKey(EventPlace place) => (place.LogId, place.Offset);

        Block Undo(Block block)
        {
            var values = block.GetColumn(DurationKey);
            values.RemoveAll(value => durations.ContainsKey(GetKey(block.Places[value.Position])));
            foreach (var (row, place) in block.Places.Index())
                if (FieldValue.Of(durations.GetValueOrDefault(GetKey(place), double.NaN), row) is { } duration)
                    values.Add(duration);
            return Block.Combine([block], row => !gone.Contains(GetKey(block.Places[row])));
        }
    }

    /// <param name="list">Lists the blocks that may change, in one statement.</param>
    /// <param name="edit">Returns a new block, or null if nothing changes.</param>
    async Task<int> EditAsync(
        Func<IAsyncEnumerable<Guid>> list,
        Func<Block, Block?> edit,
        Commit commit,
        CancellationToken cancellationToken
    )
    {
        HashSet<Guid> done = [];
        var replaced = 0;
        // A block that is gone was merged, or replaced by another erasure. The next round finds its successor.
        for (var wasAnyGone = true; wasAnyGone; )
        {
            wasAnyGone = false;
            foreach (var id in await list().Where(done.Add).ToListAsync(cancellationToken))
            {
                await using var transaction =
                    commit == Commit.ByCaller ? null : await session.BeginTransactionAsync(cancellationToken);
                var locked = await BlockTable.LockAsync(session, [id], skipsLocked: false, cancellationToken);
                wasAnyGone |= locked.Count == 0;
                if (locked.Count == 0 || edit(locked[id]) is not { } replacement)
                    continue;
                replaced++;
                if (commit == Commit.Never)
                    continue;
                await BlockTable.ReplaceAsync(session, [id], [replacement], cancellationToken);
                if (transaction is not null)
                    await transaction.CommitAsync(cancellationToken);
                done.Add(replacement.Id);
            }
        }
        return replaced;
    }
}
