using System.Text.Json.Serialization;
using Confluent.Kafka;

namespace Pipeline.Processors.Consuming.Polling;

/// <summary>
/// A consumer's group membership, from the Kafka client's statistics. It shows a rebalance from the start, before any
/// partition has moved.
/// </summary>
/// <param name="JoinState">
/// librdkafka's <c>cgrp.join_state</c> (see its STATISTICS.md). It is <c>steady</c> while the consumer has its
/// assignment, and <c>wait-join</c> while the group waits for its members. A dead member prolongs that wait until its
/// session expires.
/// </param>
/// <param name="Rebalances">How often partitions were assigned or revoked. One rebalance may do both.</param>
/// <param name="Assigned">The number of assigned partitions.</param>
/// <param name="Reason">The reason that the client reports for the last rebalance.</param>
sealed record GroupState(string JoinState, long Rebalances, int Assigned, string Reason)
{
    public const string Steady = "steady";

    public const int ReportIntervalMs = 2000;

    const int MaxReportsWithoutCoordinator = 120_000 / ReportIntervalMs;

    /// <summary>The state before the client's first report.</summary>
    public static GroupState Unknown { get; } = new("init", 0, 0, "");

    /// <summary>The high watermark of each partition, as last seen by the client.</summary>
    [JsonIgnore]
    public IReadOnlyDictionary<TopicPartition, long> EndOffsets { get; init; } = new Dictionary<TopicPartition, long>();

    /// <summary>Why the consumer can't join, if the broker rejects it or the group has no coordinator.</summary>
    public string? JoinError =>
        ReportsWithoutCoordinator > MaxReportsWithoutCoordinator
            ? $"no coordinator has responded for two minutes ({ErrorCode.GroupCoordinatorNotAvailable})"
            : Rejection;

    string? Rejection { get; init; }

    int ReportsWithoutCoordinator { get; init; }

    public GroupState Apply(Error error) =>
        error.Code
            is ErrorCode.InvalidSessionTimeout
                or ErrorCode.GroupAuthorizationFailed
                or ErrorCode.GroupMaxSizeReached
                or ErrorCode.InconsistentGroupProtocol
            ? this with
            {
                Rejection = $"{error.Reason} ({error.Code})",
            }
            : this;

    /// <summary>Applies a statistics report. A rejection is kept until the consumer has joined.</summary>
    public GroupState Apply(string statistics) =>
        Parse(statistics) is { } next
            ? next with
            {
                Rejection = next.IsJoining ? Rejection : null,
                ReportsWithoutCoordinator = next.ReportsWithoutCoordinator > 0 ? ReportsWithoutCoordinator + 1 : 0,
            }
            : this;

    public bool IsJoining => JoinState != Steady;

    /// <summary>Parses the client's statistics. Returns null if they contain no consumer group.</summary>
    public static GroupState? Parse(string statistics)
    {
        using var json = JsonDocument.Parse(statistics);
        return !json.RootElement.TryGetProperty("cgrp", out var group)
            ? null
            : new GroupState(
                group.GetProperty("join_state").GetString()!,
                group.GetProperty("rebalance_cnt").GetInt64(),
                group.GetProperty("assignment_size").GetInt32(),
                group.GetProperty("rebalance_reason").GetString()!
            )
            {
                EndOffsets = ParseEndOffsets(json.RootElement),
                ReportsWithoutCoordinator = group.GetProperty("state").ValueEquals("up") ? 0 : 1,
            };
    }

    static Dictionary<TopicPartition, long> ParseEndOffsets(JsonElement statistics)
    {
        var ends = new Dictionary<TopicPartition, long>();
        if (!statistics.TryGetProperty("topics", out var topics))
            return ends;
        foreach (var topic in topics.EnumerateObject())
        foreach (var partition in topic.Value.GetProperty("partitions").EnumerateObject())
            // Skip librdkafka's internal partition -1, and unknown offsets, which it reports as -1001.
            if (
                partition.Value.GetProperty("partition").GetInt32() is >= 0 and var number
                && partition.Value.GetProperty("hi_offset").GetInt64() is >= 0 and var end
            )
                ends[new TopicPartition(topic.Name, number)] = end;
        return ends;
    }
}
