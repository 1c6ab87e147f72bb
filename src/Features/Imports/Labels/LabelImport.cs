using Pipeline.Contracts.Labels;
using Pipeline.Features.Imports.Accounting;
using Pipeline.Features.Imports.Labels.LabelStudio;
using Pipeline.Features.Imports.Publishing;

namespace Pipeline.Features.Imports.Labels;

/// <summary>Validates, delivers and counts the labels of one import, separately from its work.</summary>
/// <param name="history">Null if nothing is remembered between imports, as in unit tests.</param>
sealed class LabelImport(ImportSession session, ChunkHandler deliver, LabelHistory? history)
{
    const int WarningsMax = 10,
        UnorderedChunkEventsMax = 10_000,
        ChunkBytesMax = 1024 * 1024;

    /// <summary>Leaves room for the event's other fields.</summary>
    const int LabelBytesMax = EventLimits.EventBytesMax - (8 * 1024);

    readonly OrderedDictionary<string, (ImportedEvent Event, DateTimeOffset? AnsweredAt, int Bytes)> _pending = [];
    readonly Dictionary<(string ProjectId, string TaskId), TaskSnapshot> _snapshots = [];
    readonly List<(Guid Id, string UserId, DateTimeOffset At)> _stored = [];
    readonly LeftOutList _leftOut = new();
    Task<ImportSession>? _delivery;
    int? _alreadyKnown = 0;
    int _accepted,
        _rejected,
        _erased,
        _bytes;
    bool _hasWaited,
        _isUnordered,
        _isUnavailable;

    public LabelCounts Counts =>
        new(_accepted, _alreadyKnown, _rejected, _erased)
        {
            InFile = InFile,
            LeftOut =
            [
                .. _leftOut.Entries.Select(e => new LeftOutLabels(
                    e.Reason,
                    e.Detail,
                    e.Rows,
                    e.Where,
                    e.NeedsAttention
                )),
            ],
        };

    /// <inheritdoc cref="LabelCounts.InFile"/>
    public int? InFile { get; set; }

    /// <summary>
    /// Whether the request has <c>labels_only=true</c>, which allows a file with only labels to replace an import that
    /// has work.
    /// </summary>
    public bool IsRequestedWithoutWork { get; set; }

    /// <summary>Whether it is time to call <see cref="DeliverAsync"/>.</summary>
    public bool IsFull =>
        _bytes >= ChunkBytesMax || Math.Max(_pending.Count, _snapshots.Count + _stored.Count) >= ChunkEventsMax;

    int ChunkEventsMax => _isUnordered ? UnorderedChunkEventsMax : ImportSession.ChunkEventsMax;

    public void Add(ImportedLabel label)
    {
        var (key, json) = ($"label:{label.Key}", label.Label.ToUtf8());
        var error =
            json.Length > LabelBytesMax
                ? $"It has {json.Length} bytes, but the limit is {LabelBytesMax}."
                : LabelReader.Check(json);
        var e = new ImportedEvent(key, EventType.Label, label.At, label.UserId, label.ProjectId, Data: null)
        {
            Encoded = (EventIdentity.OfSource(session.Source, key), json),
            Location = label.Location,
        };
        if (error is not null)
            Reject(label.Location, error);
        else if (_pending.TryAdd(label.Key, (e, label.AnsweredAt, json.Length)))
            _bytes += json.Length;
    }

    /// <summary>Withdraws the stored labels that the task no longer has.</summary>
    public void Add(TaskSnapshot task) => _snapshots[(task.ProjectId, task.TaskId)] = task;

    /// <summary>
    /// Records that this file also contains a label that is already stored, so that undoing another file keeps the
    /// label.
    /// </summary>
    public void AddStored(Guid eventId, string userId, DateTimeOffset at) => _stored.Add((eventId, userId, at));

    public void Reject(string location, string detail)
    {
        if (++_rejected <= WarningsMax)
            session.Warn("invalid_label", $"The label at {location} was left out. {detail}");
    }

    /// <summary>Accounts for a well-formed answer that isn't stored.</summary>
    public void LeaveOut(string location, LeftOutReason reason) => _leftOut.Add(new(location), reason, new(1, 0, 0));

    /// <summary>Runs a comparison with the stored labels.</summary>
    public Task CompareAsync(Func<LabelHistory, Task> compare, CancellationToken cancellationToken) =>
        history is null
            ? Task.CompletedTask
            : TryAsync(async () =>
            {
                if (!_hasWaited)
                    await history.WaitForEarlierFilesAsync(session, cancellationToken);
                _hasWaited = true;
                await compare(history);
            });

    /// <summary>
    /// Runs a reader whose labels don't replace each other. A chunk then holds several batches, which share their
    /// queries and are published concurrently, while the next chunk is read.
    /// </summary>
    /// <param name="read">Must not use the session's upload, which isn't thread-safe.</param>
    public async Task AddUnorderedAsync(Func<Task> read)
    {
        _isUnordered = true;
        try
        {
            await read();
        }
        finally
        {
            _isUnordered = false;
            await TryAsync(FinishDeliveryAsync);
        }
    }

    public async Task DeliverAsync(CancellationToken cancellationToken)
    {
        if (!session.IsWebhook)
            session.ClientDisconnected.ThrowIfCancellationRequested();
        if (_snapshots.Count > 0)
            await CompareAsync(stored => WithdrawAsync(stored, cancellationToken), cancellationToken);
        await TryAsync(() => DeliverPendingAsync(cancellationToken));
        _snapshots.Clear();
        _pending.Clear();
        _stored.Clear();
        _bytes = 0;
    }

    /// <summary>Call it after all work is delivered.</summary>
    /// <exception cref="DeliveryFailedException">Some labels weren't delivered.</exception>
    public async Task CompleteAsync(CancellationToken cancellationToken)
    {
        await DeliverAsync(cancellationToken);
        if (_isUnavailable)
            throw new DeliveryFailedException("Labels can't be imported while PostgreSQL is unavailable.");
    }

    /// <summary>
    /// Runs the action unless PostgreSQL has already failed. A file's work can be imported without PostgreSQL, so the
    /// failure is reported only by <see cref="CompleteAsync"/>.
    /// </summary>
    async Task TryAsync(Func<Task> action)
    {
        try
        {
            if (!_isUnavailable)
                await action();
        }
        catch (Exception e) when (StoreErrors.TryLog(e))
        {
            _isUnavailable = true;
        }
    }

    async Task WithdrawAsync(LabelHistory stored, CancellationToken cancellationToken)
    {
        foreach (
            var submission in await stored.FindSubmissionsAsync(session.Tenant, _snapshots.Keys, cancellationToken)
        )
            if (_snapshots[(submission.ProjectId, submission.TaskId)].DeletedAt(submission) is { } at)
                LabelStudioLabels.Withdraw(
                    session,
                    submission.ProjectId,
                    submission.TaskId,
                    submission.SubmissionId,
                    at
                );
    }

    async Task DeliverPendingAsync(CancellationToken cancellationToken)
    {
        await FinishDeliveryAsync();
        if (session.Upload is { } upload)
            await upload.AddLabelsAsync(_stored, cancellationToken);
        _alreadyKnown += _stored.Count;
        // Look up past erasures. The ledger blocks only the ids that it has seen, and an erased person's labels may
        // never have been imported before.
        var erasures = history is null
            ? null
            : await history.FindErasuresAsync(
                session,
                [.. _pending.Values.Select(p => p.Event.UserId)],
                cancellationToken
            );
        var (chunk, chunkBytes) = (new List<ImportedEvent>(), 0);
        foreach (var (e, answeredAt, bytes) in _pending.Values)
        {
            if (erasures?[e.UserId].Any(erasure => answeredAt is not { } at || erasure.Covers(at)) == true)
            {
                await FinishDeliveryAsync();
                if (++_erased == 1 && session.Upload is not null)
                    await session.Upload.RemoveNameAsync(cancellationToken);
                continue;
            }
            chunk.Add(e);
            if ((chunkBytes += bytes) < ChunkBytesMax && chunk.Count < ChunkEventsMax)
                continue;
            await DeliverChunkAsync(chunk, cancellationToken);
            (chunk, chunkBytes) = ([], 0);
        }
        if (chunk.Count > 0)
            await DeliverChunkAsync(chunk, cancellationToken);
    }

    /// <summary>
    /// Delivers the chunk in a separate session, which keeps labels out of the totals and the reconciliation of the
    /// work.
    /// </summary>
    async Task DeliverChunkAsync(List<ImportedEvent> chunk, CancellationToken cancellationToken)
    {
        var own = new ImportSession(session.Tenant, session.Source, deliver)
        {
            IsWebhook = session.IsWebhook,
            ApiKeyName = session.ApiKeyName,
            ReceivedAt = session.ReceivedAt,
            Upload = session.Upload,
        };
        await FinishDeliveryAsync();
        _delivery = RunAsync();
        if (!_isUnordered)
            await FinishDeliveryAsync();

        async Task<ImportSession> RunAsync()
        {
            await deliver(own, chunk, cancellationToken);
            return own;
        }
    }

    /// <summary>Waits for the chunk that is being delivered, if any, and counts its labels.</summary>
    async Task FinishDeliveryAsync()
    {
        if (_delivery is not { } delivery)
            return;
        _delivery = null;
        var own = await delivery;
        _accepted += own.Accepted;
        _alreadyKnown += own.AlreadyKnown;
        foreach (var rejection in own.Rejections)
            Reject(rejection.Where, rejection.Detail);
        _rejected += own.Rejected - own.Rejections.Count;
    }
}
