using Pipeline.Features.Imports.Pending;

namespace Pipeline.Features.Imports.Publishing;

/// <summary>
/// Delivers the chunks of an import. Events that are already stored are skipped, and the others are published before
/// the next chunk is read. After a crash or a lost connection, sending the file again completes the import.
/// </summary>
sealed class ImportDelivery(
    IImportPublisher publisher,
    StoredEventIds storedIds,
    EarlierTableImports earlierTables,
    PendingBatchStore pending,
    DurationLimit durationLimit,
    TimeProvider clock
)
{
    /// <summary>
    /// A tool waits about one second for the response to a webhook. The sum of these two timeouts is below that.
    /// </summary>
    static readonly TimeSpan WebhookKafkaTimeout = TimeSpan.FromSeconds(0.5),
        WebhookPostgresTimeout = TimeSpan.FromSeconds(0.4);

    static readonly TimeSpan PostgresTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Long enough for a partition that is briefly full, or for a broker restart.</summary>
    static readonly TimeSpan FileKafkaTimeout = TimeSpan.FromMinutes(1);

    static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    /// <exception cref="DeliveryFailedException">Neither Kafka nor PostgreSQL accepted the events.</exception>
    public Task DeliverAsync(
        ImportSession session,
        IReadOnlyList<ImportedEvent> chunk,
        CancellationToken cancellationToken
    ) =>
        session is { IsWebhook: true, Upload: null }
            ? DeliverWebhookAsync(session, chunk)
            : DeliverFileAsync(session, chunk, cancellationToken);

    /// <summary>For dry runs: validates and counts the new events, and publishes nothing.</summary>
    public async Task PreviewAsync(
        ImportSession session,
        IReadOnlyList<ImportedEvent> chunk,
        CancellationToken cancellationToken
    )
    {
        chunk = await SkipStoredAsync(session, chunk, cancellationToken);
        foreach (var events in chunk.Chunk(EventLimits.BatchEventsMax))
        {
            var rejected = publisher.Validate(CreateBatch(session, events)) ?? throw NoMemory();
            Reject(session, rejected, events);
            session.Accepted += events.Length - rejected.Count;
        }
    }

    async Task DeliverWebhookAsync(ImportSession session, IReadOnlyList<ImportedEvent> chunk)
    {
        session.AlreadyKnown = null;
        // Use the longer timeout for a full chunk, because more chunks follow it and would be lost if it failed. A
        // webhook that large exceeds the tool's one-second timeout anyway.
        var postgresTimeout = chunk.Count < ImportSession.ChunkEventsMax ? WebhookPostgresTimeout : PostgresTimeout;
        var batch = CreateBatch(session, chunk);
        // 1. Report invalid events now, because there is no way to report them after the response.
        var rejected = publisher.Validate(batch);
        if (rejected is { Count: > 0 })
        {
            Reject(session, rejected, chunk);
            batch = CreateBatch(session, chunk = [.. chunk.Where((_, i) => !rejected.Any(r => r.Index == i))]);
        }
        if (chunk.Count == 0)
            return;
        batch = publisher.Redact(batch);
        session.UserIds.UnionWith(chunk.Select(e => e.UserId));
        // 2. Publish to Kafka, unless the host is out of memory. This may still succeed after the timeout.
        var publishing = rejected is null ? null : publisher.PublishAsync(batch);
        if (
            publishing is null
            || !await CompletesWithinAsync(publishing, WebhookKafkaTimeout)
            || (await publishing).Error is not null
        )
            // 3. Fall back to PostgreSQL. Events that arrive both ways are deduplicated by id.
            await StorePendingAsync(batch, postgresTimeout);
        session.Accepted += chunk.Count;
    }

    async Task StorePendingAsync(ImportBatch batch, TimeSpan timeout)
    {
        // The insert isn't canceled at the timeout: the tool won't retry, so a late success still saves the events.
        var storing = TryStorePendingAsync(batch);
        if (!await CompletesWithinAsync(storing, timeout) || await storing is not { } isStored)
            throw new DeliveryFailedException("Neither Kafka nor PostgreSQL responded in time.");
        if (!isStored)
            throw new DeliveryFailedException(
                $"Kafka is unavailable, and {PendingBatchStore.BatchesMax} batches are already waiting for it."
            );
    }

    /// <returns>False if the store is full, and null if PostgreSQL is unavailable.</returns>
    async Task<bool?> TryStorePendingAsync(ImportBatch batch)
    {
        try
        {
            using var timeout = new CancellationTokenSource(PostgresTimeout, clock);
            return await pending.AddAsync(batch, timeout.Token);
        }
        catch (Exception e) when (StoreErrors.TryLog(e) || e is OperationCanceledException)
        {
            return null;
        }
    }

    async Task<bool> CompletesWithinAsync(Task task, TimeSpan timeout) =>
        await Task.WhenAny(task, Task.Delay(timeout, clock, CancellationToken.None)) == task;

    async Task DeliverFileAsync(
        ImportSession session,
        IReadOnlyList<ImportedEvent> chunk,
        CancellationToken cancellationToken
    )
    {
        chunk = await SkipStoredAsync(session, chunk, cancellationToken);
        session.UserIds.UnionWith(chunk.Select(e => e.UserId));
        var batches = chunk.Chunk(EventLimits.BatchEventsMax).ToList();
        var results = await Task.WhenAll(batches.Select(events => PublishAsync(session, events, cancellationToken)));
        foreach (var (events, result) in batches.Zip(results))
        {
            session.Accepted += result.Accepted;
            Reject(session, result.Rejected, events);
        }
    }

    async Task<PublishResult> PublishAsync(
        ImportSession session,
        ImportedEvent[] events,
        CancellationToken cancellationToken
    )
    {
        var batch = CreateBatch(session, events);
        if (session.ApiKeyName is { } key)
            await publisher.WaitForRateLimitAsync(key, events.Length, batch.Json.Length, cancellationToken);
        for (var started = clock.GetTimestamp(); ; await Task.Delay(RetryDelay, clock, cancellationToken))
        {
            var result = await publisher.PublishAsync(batch);
            if (result.Error is null)
                return result;
            if (clock.GetElapsedTime(started) > FileKafkaTimeout)
                throw new DeliveryFailedException(result.Error);
        }
    }

    async Task<IReadOnlyList<ImportedEvent>> SkipStoredAsync(
        ImportSession session,
        IReadOnlyList<ImportedEvent> chunk,
        CancellationToken cancellationToken
    )
    {
        if (session.Upload is { } upload)
            await upload.AddEventsAsync(chunk, cancellationToken);
        // After one failure, the rest of the file doesn't wait for PostgreSQL.
        if (session.AlreadyKnown is null)
            return [.. chunk.Where(e => !e.IsKnown)];
        try
        {
            var ids = chunk.Select(e => ImportBatchWriter.IdsOf(session.Source, e)).ToArray();
            var stored = await storedIds.FindAsync(session.Tenant, [.. ids.SelectMany(i => i)], cancellationToken);
            session.Upload?.RemoveFreed(stored);
            List<ImportedEvent> remaining = [.. chunk.Where((e, i) => !e.IsKnown && !ids[i].Any(stored.Contains))];
            await SkipTableCopiesAsync(session, remaining, cancellationToken);
            session.Account.LongestDuration ??= await durationLimit.ReadAsync(cancellationToken);
            session.MarkNew(chunk, remaining);
            session.Upload?.ClosedMonths.Add(remaining);
            return remaining;
        }
        catch (Exception e) when (StoreErrors.TryLog(e))
        {
            session.AlreadyKnown = null;
            return [.. chunk.Where(e => !e.IsKnown)];
        }
    }

    async Task SkipTableCopiesAsync(
        ImportSession session,
        List<ImportedEvent> events,
        CancellationToken cancellationToken
    )
    {
        var source = ImporterCatalog.All.Any(i => i.Name == session.Source)
            ? ImporterCatalog.Table.Name
            : session.Source;
        var copies = events.Select(e => e.TableCopy).OfType<TableCopy>();
        var stored = await earlierTables.FindAsync(session.Tenant, source, copies, cancellationToken);
        if (events.RemoveAll(e => e.TableCopy is { } copy && stored.ContainsKey(copy)) == 0)
            return;
        // Record the table's events as part of this upload too, so that undoing the table import keeps them.
        if (session.Upload is { } upload)
            await upload.AddIdsAsync(
                [.. stored.Values.SelectMany(ids => ids)],
                stored.Keys.SelectMany(copy => new[] { copy.Created, copy.Updated }),
                cancellationToken
            );
        session.Warn(
            "imported_as_table",
            "Some annotations were imported as rows of a table before. They are skipped, including their later edits, "
                + "and stay under the table's user and project ids."
        );
    }

    public static DeliveryFailedException NoMemory() => new("Ingest has no memory for the events right now.");

    public static void Reject(
        ImportSession session,
        IEnumerable<RejectedEvent> rejected,
        IReadOnlyList<ImportedEvent> chunk
    )
    {
        foreach (var (index, reason, detail) in rejected)
            session.Reject(chunk[index], reason, detail);
    }

    public static ImportBatch CreateBatch(ImportSession session, IReadOnlyList<ImportedEvent> chunk) =>
        new(
            session.Tenant,
            ImportBatchWriter.Write(session.Source, chunk),
            session.ReceivedAt,
            chunk.Any(e => e.TotalMs is not null) ? session.Source : null
        )
        {
            KeepsPseudonyms = chunk.Any(e => e.MayHavePseudonym),
        };
}

/// <summary>The events weren't stored anywhere, so the sender must send them again.</summary>
sealed class DeliveryFailedException(string message) : Exception(message);
