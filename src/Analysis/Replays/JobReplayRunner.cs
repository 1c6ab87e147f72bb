using Pipeline.Sinks.AnalysisJobs;
using Pipeline.Sinks.Offsets;

namespace Pipeline.Analysis.Replays;

/// <summary>Runs the jobs of a replay one at a time, starting at the first record without an outcome.</summary>
sealed class JobReplayRunner(
    IJobTopics topics,
    ITopicCatalog catalog,
    JobReplayEngine engine,
    JobReplayClaims claims,
    ReplayedJobStore store,
    AnalysisSettings settings,
    TimeProvider clock
)
{
    /// <summary>Progress is saved after this many skipped records.</summary>
    const int CheckpointRecords = 1000;

    /// <summary>
    /// The number of crashes after which a job is skipped. A single crash isn't enough, because an operator may have
    /// killed the process.
    /// </summary>
    const int MaxAttempts = 2;

    const string CrashErrorCode = "killed_processor";

    static readonly ReplayedResult CrashResult = new(
        null,
        $"{CrashErrorCode}: Processors crashed while running this job.",
        null,
        null
    );

    /// <summary>The earliest start of the next job, if the replay has a rate limit.</summary>
    DateTimeOffset _nextStart;

    /// <returns>The reason why the replay is incomplete, or null if it is complete.</returns>
    public async Task<string?> RunAsync(JobReplay replay, CancellationToken cancellationToken)
    {
        if (await SkipDeletedAsync(replay.Name, cancellationToken) is { } stopReason)
            return stopReason;
        var ranges = await claims.GetRangesAsync(replay.Name, cancellationToken);
        using var reader = await topics.OpenAsync(ranges, cancellationToken);
        var (executed, storedBytes) = (replay.Executed, replay.KeptBytes);
        _nextStart = default;
        for (var skipped = 0; executed < replay.RequestsMax; )
        {
            if (storedBytes >= JobReplay.MaxStoredBytes)
                return $"The replay stopped at its limit of {JobReplay.MaxStoredBytes >> 30} GiB of differing results.";
            var record = await reader.ReadAsync(cancellationToken);
            if (record is not null && await ReplayAsync(replay, record, cancellationToken) is { } job)
                (executed, storedBytes, skipped) = (executed + 1, storedBytes + job.StoredBytes, 0);
            else if (record is null || ++skipped % CheckpointRecords == 0)
                await claims.AdvanceAsync(replay.Name, reader.Positions, cancellationToken);
            if (record is null)
                return executed == 0 ? "No job in that time range matches the replay's filters." : null;
        }
        return $"The replay stopped at its limit of {executed} jobs (`--max`).";
    }

    /// <summary>Skips the records that Kafka deleted while the replay wasn't running.</summary>
    /// <returns>
    /// The reason why the replay can't continue, or null if it can. In a recreated topic, for example, the same offsets
    /// hold different records.
    /// </returns>
    async Task<string?> SkipDeletedAsync(string name, CancellationToken cancellationToken)
    {
        foreach (var range in (await claims.GetRangesAsync(name, cancellationToken)).Where(r => r.Next < r.End))
        {
            if (await catalog.ReadIdAsync(range.Topic) != range.TopicId)
                return $"The topic {range.Topic} was recreated, so the remaining jobs can't be replayed.";
            var extent = await catalog.ReadExtentAsync(range.Topic, range.Partition);
            if (extent.End < range.End)
                return $"Kafka has lost records of {range.Topic}[{range.Partition}], so the remaining jobs can't be replayed.";
            var next = Math.Min(extent.Start, range.End);
            if (next <= range.Next)
                continue;
            await claims.SetNoteAsync(
                name,
                $"Retention removed {next - range.Next} records of {range.Topic}[{range.Partition}] before they were replayed.",
                cancellationToken
            );
            await claims.AdvanceAsync(name, [range with { Next = next }], cancellationToken);
        }
        return null;
    }

    /// <returns>Null if the record was skipped.</returns>
    async Task<ReplayedJob?> ReplayAsync(JobReplay replay, JobReplayRecord record, CancellationToken cancellationToken)
    {
        if (record is not { Job: { } job, Request: not null, Position: var position } || !IsInScope(replay, job))
            return null;
        var original = await store.FindAsync(replay.Name, job.Key, job.Digest, cancellationToken);
        if (original.ShouldSkip)
            return null;
        // Cap the timestamp in case the producer's clock is ahead, so that a later erasure still covers the job.
        var loggedAt = record.Timestamp < original.ReadAt ? record.Timestamp : original.ReadAt;
        await ThrottleAsync(replay.RateMax, cancellationToken);
        // 1. Record the attempt. The job is retried after one crash, but not after two.
        var attempts = await claims.RecordAttemptAsync(
            replay.Name,
            $"{position.TopicId}/{position.Partition}/{position.Next}",
            cancellationToken
        );
        // 2. Run the job, unless it is known to crash processes. Running it twice after a crash is harmless.
        var isPoison =
            attempts > MaxAttempts
            || original.Result?.Error?.StartsWith(CrashErrorCode, StringComparison.Ordinal) == true;
        var result = isPoison ? CrashResult : await ExecuteAsync(record, replay.AsAlgorithm, cancellationToken);
        // 3. Store the outcome, which also moves the replay past the record.
        try
        {
            return await StoreAsync(result);
        }
        catch (Exception e) when (PostgresFaults.Classify(e) == StoreFault.Rejected)
        {
            return await StoreAsync(
                result with
                {
                    Result = null,
                    Error = "store_refused: PostgreSQL rejected the result as invalid data.",
                }
            );
        }

        async Task<ReplayedJob> StoreAsync(ReplayedResult replayed)
        {
            var outcome = Compare(job, loggedAt, original.Result, replayed);
            await store.WriteAsync(replay.Name, claims.Owner, position, outcome, cancellationToken);
            return outcome;
        }
    }

    static bool IsInScope(JobReplay replay, NewJob job) =>
        (replay.Algorithm ?? job.Algorithm) == job.Algorithm && (replay.Tenant ?? job.Key.Tenant) == job.Key.Tenant;

    Task ThrottleAsync(int? perSecond, CancellationToken cancellationToken)
    {
        if (perSecond is not { } rate)
            return Task.CompletedTask;
        var now = clock.GetUtcNow();
        var start = _nextStart > now ? _nextStart : now;
        _nextStart = start + TimeSpan.FromSeconds(1.0 / rate);
        return Task.Delay(start - now, clock, cancellationToken);
    }

    async Task<ReplayedResult> ExecuteAsync(
        JobReplayRecord record,
        string? substitute,
        CancellationToken cancellationToken
    )
    {
        topics.HitFailpoint(record.Value);
        var request = record.Request!;
        var options = request.Options with
        {
            TimeoutMs = Math.Min(request.Options.TimeoutMs, (int)settings.JobTimeoutMax.TotalMilliseconds),
            // The client's AllowPython applies only to the original algorithm.
            AllowPython = request.Options.AllowPython || substitute is not null,
        };
        var started = clock.GetTimestamp();
        var outcome = await engine.ExecuteAsync(
            request with
            {
                Tenant = record.Job!.Key.Tenant,
                Algorithm = substitute ?? request.Algorithm,
                Options = options,
            },
            cancellationToken
        );
        var user = Jobs.JobErasureFilter.GetUser(request);
        return new ReplayedResult(
            outcome.Fault is null ? Encoding.UTF8.GetString(outcome.Result.Span) : null,
            outcome.Fault is { } fault ? $"{fault.Code}: {fault.Message}" : null,
            outcome.Metadata?.AlgorithmVersion,
            Math.Round((outcome.Metadata?.Duration ?? clock.GetElapsedTime(started)).TotalMilliseconds, 3)
        )
        {
            Users = [.. (outcome.Metadata?.Events?.Users ?? []).Concat(user is null ? [] : [user])],
        };
    }

    static ReplayedJob Compare(NewJob job, DateTime loggedAt, ReplayedResult? original, ReplayedResult replayed)
    {
        var (outcome, difference) = (original, replayed) switch
        {
            (null, _) => (JobReplayOutcome.NoOriginal, (ResultDifference?)null),
            ({ Result: { } originalJson }, { Result: { } replayedJson }) => (
                JobReplayOutcome.Compared,
                ResultComparison.Compare(originalJson, replayedJson)
            ),
            ({ Result: not null }, _) => (JobReplayOutcome.FailedNow, CompareErrors(null, replayed.Error)),
            (_, { Result: not null }) => (JobReplayOutcome.FailedBefore, CompareErrors(original.Error, null)),
            _ => (JobReplayOutcome.FailedBoth, CompareErrors(original.Error, replayed.Error)),
        };
        return new ReplayedJob(job.Key, job.Algorithm, loggedAt, outcome, difference, original, replayed);
    }

    /// <summary>Compares only the codes, because messages may contain times or process ids.</summary>
    static ResultDifference CompareErrors(string? original, string? replayed) =>
        new(
            original?.Split(':')[0] == replayed?.Split(':')[0] ? 0 : double.PositiveInfinity,
            "",
            original is null ? null : ResultComparison.Truncate(original),
            replayed is null ? null : ResultComparison.Truncate(replayed)
        );
}
