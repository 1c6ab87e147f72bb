using Pipeline.Sinks.Offsets;

namespace Pipeline.Analysis.Replays;

/// <summary>The replay can't run, and a retry won't help.</summary>
sealed class JobReplayRejectedException(string message) : Exception(message);

/// <summary>This process can't start the replay at the moment.</summary>
sealed class JobReplayPostponedException(string message) : Exception(message);

/// <summary>Finds the offsets that a replay must read from each partition.</summary>
sealed class JobReplayPlanner(IJobTopics topics, ITopicCatalog catalog, JobReplayEngine engine)
{
    /// <returns>The ranges, and a warning if Kafka may have deleted some of the requested records.</returns>
    /// <exception cref="JobReplayRejectedException"/>
    /// <exception cref="JobReplayPostponedException"/>
    public async Task<(IReadOnlyList<JobReplayRange> Ranges, string? Warning)> PlanAsync(
        JobReplay replay,
        CancellationToken cancellationToken
    )
    {
        await CheckAlgorithmAsync(replay.AsAlgorithm ?? replay.Algorithm, cancellationToken);
        var ranges = new List<JobReplayRange>();
        DateTime? earliest = null;
        var mayBeIncomplete = false;
        foreach (var topic in topics.Names)
        {
            var id = await catalog.ReadIdAsync(topic);
            foreach (var partition in Enumerable.Range(0, await catalog.CountPartitionsAsync(topic)))
            {
                var extent = await catalog.ReadExtentAsync(topic, partition);
                var firstTimestamp = (await catalog.FindOffsetAsync(topic, partition, DateTime.UnixEpoch))?.Timestamp;
                if (firstTimestamp is not null && !(earliest < firstTimestamp))
                    earliest = firstTimestamp;
                // A partition that starts at offset 0 has never lost a record.
                mayBeIncomplete |= extent.Start > 0 && !(replay.LoggedFrom >= firstTimestamp);
                var start = replay.LoggedFrom is { } from ? await OffsetAtAsync(from) : extent.Start;
                var end = replay.LoggedTo is { } to ? await OffsetAtAsync(to) : extent.End;
                if (start < end)
                    ranges.Add(new JobReplayRange(topic, id, partition, start, end));

                async Task<long> OffsetAtAsync(DateTime time) =>
                    (await catalog.FindOffsetAsync(topic, partition, time))?.Offset ?? extent.End;
            }
        }
        var oldestJobMessage = earliest is null
            ? "Kafka has no jobs."
            : $"The oldest job in Kafka was written at {earliest:yyyy-MM-ddTHH:mm:ss.fffZ}.";
        if (ranges.Count == 0)
            throw new JobReplayRejectedException(
                mayBeIncomplete
                    ? $"Retention may have removed the jobs of that time range. {oldestJobMessage}"
                    : $"No job was submitted in that time range. {oldestJobMessage}"
            );
        var isStartMissing = mayBeIncomplete && replay.LoggedFrom is not null;
        return (ranges, isStartMissing ? $"The start of the time range may be missing. {oldestJobMessage}" : null);
    }

    async Task CheckAlgorithmAsync(string? algorithm, CancellationToken cancellationToken)
    {
        await engine.WaitUntilReadyAsync(cancellationToken);
        if (algorithm is null || engine.ValidateAlgorithm(algorithm) is not { } fault)
            return;
        // While Python is unavailable, an unknown name may still be a Python algorithm.
        throw fault.Reason == AnalysisFaultCode.Unavailable
            ? new JobReplayPostponedException(fault.Message)
            : new JobReplayRejectedException(fault.Message);
    }
}
