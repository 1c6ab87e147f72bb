using Pipeline.Features.Transforms;
using Pipeline.Ingest.Backlog;
using Pipeline.Ingest.Status;
using Pipeline.Sinks.DeadLetters;

namespace Pipeline.Ingest.Transforms;

/// <summary>How far a mapped topic is mapped.</summary>
/// <param name="Partitions">Empty if the topic can't be read. <paramref name="Error"/> then says why.</param>
/// <param name="Oldest">The time of the oldest record that isn't mapped yet.</param>
sealed record MappedLag(
    MappedTopic Topic,
    string TopicId,
    IReadOnlyList<SeenLog> Partitions,
    DateTimeOffset? Oldest,
    string? Error = null
)
{
    public long? Lag => Error is null ? Partitions.Sum(p => p.Lag) : null;

    /// <summary>Counts the records that wait for their transform as events that aren't stored yet.</summary>
    /// <param name="topics">Null if they couldn't be read.</param>
    public static PipelineStatus AddTo(PipelineStatus status, List<MappedLag>? topics)
    {
        if (topics is null && status is { Cause: null, EventsBehind: 0 })
            return status with
            {
                State = StatusBuilder.GetState(null, null, null),

                EventsBehind = null,
            };
        if (topics is null or [])
            return status;
        var (lag, isKnown) = (topics.Sum(t => t.Lag ?? 0), topics.TrueForAll(t => t.Error is null));
        var consumer = status.Consumers.FirstOrDefault(c => c.Consumer == MappedDeadLetters.Consumer)
            ?? new(MappedDeadLetters.Consumer, "not_running", 0, null, null, null);
        var cause = status.Cause ?? (!isKnown || lag > 0 && consumer.State != "running" ? "mapping_waiting" : null);
        var behind = status.EventsBehind + lag is 0 && !isKnown ? null : status.EventsBehind + lag;
        var since = topics.Select(t => t.Oldest).Append(status.BehindSince).Min();
        return status with
        {
            State = StatusBuilder.GetState(behind, cause, status.At - since),
            Cause = cause,
            EventsBehind = behind,
            BehindSince = behind > 0 ? since : null,
            Topics =
            [
                .. status.Topics.Where(t => !topics.Exists(m => m.Topic.Topic == t.Topic)),
                .. topics.Select(m => new TopicStatus(
                    m.Topic.Topic,
                    m.Error is null ? m.Partitions.Count : null,
                    status.Topics.FirstOrDefault(t => t.Topic == m.Topic.Topic)?.RatePerS,
                    m.Lag
                )),
            ],
            Consumers = [.. status.Consumers.Where(c => c != consumer), consumer with { Lag = isKnown ? lag : null }],
        };
    }
}
