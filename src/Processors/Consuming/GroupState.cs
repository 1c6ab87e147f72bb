using System.Text.Json;
using System.Text.Json.Serialization;
using Confluent.Kafka;

namespace Pipeline.Processors.Consuming;

/// <summary>
/// A consumer's place in its group, as the client tells it: a rebalance is seen where it begins, and not only by what
/// it moved.
/// </summary>
/// <param name="JoinState">
/// librdkafka's word (STATISTICS.md, <c>cgrp.join_state</c>): <c>steady</c> while it has its assignment;
/// <c>wait-join</c> while the group waits for its members, which a dead one holds until its session ends.
/// </param>
/// <param name="Rebalances">How often partitions were assigned or revoked; one rebalance may do both.</param>
/// <param name="Assigned">Partitions that it has.</param>
/// <param name="Reason">Why it joined anew last, in the client's words.</param>
sealed record GroupState(string JoinState, long Rebalances, int Assigned, string Reason)
{
    public const string Steady = "steady";

    /// <summary>The client reports its statistics twice a second.</summary>
    const int ReportsWithoutCoordinatorMax = 240;

    /// <summary>Before the client has said anything.</summary>
    public static GroupState Unknown { get; } = new("init", 0, 0, "");

    /// <summary>One past the last record of each partition's log, as the client knows it.</summary>
    [JsonIgnore]
    public IReadOnlyDictionary<TopicPartition, long> LogEnds { get; init; } = new Dictionary<TopicPartition, long>();

    /// <summary>Why the consumer can't join, if the broker rejects it or the group has no coordinator.</summary>
    public string? JoinError =>
        ReportsWithoutCoordinator > ReportsWithoutCoordinatorMax
            ? $"no coordinator has responded for two minutes ({ErrorCode.GroupCoordinatorNotAvailable})"
            : Rejection;

    string? Rejection { get; init; }

    int ReportsWithoutCoordinator { get; init; }

    public GroupState After(Error error) =>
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

    /// <summary>Keeps a rejection until the consumer has joined.</summary>
    public GroupState After(string statistics) =>
        Read(statistics) is { } next
            ? next with
            {
                Rejection = next.IsJoining ? Rejection : null,
                ReportsWithoutCoordinator = next.ReportsWithoutCoordinator > 0 ? ReportsWithoutCoordinator + 1 : 0,
            }
            : this;

    public bool IsJoining => JoinState != Steady;

    /// <summary>Reads the client's statistics; what has no group in it tells nothing new.</summary>
    public static GroupState? Read(string statistics)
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
                LogEnds = ReadEnds(json.RootElement),
                ReportsWithoutCoordinator = group.GetProperty("state").ValueEquals("up") ? 0 : 1,
            };
    }

    static Dictionary<TopicPartition, long> ReadEnds(JsonElement statistics)
    {
        var ends = new Dictionary<TopicPartition, long>();
        if (!statistics.TryGetProperty("topics", out var topics))
            return ends;
        foreach (var topic in topics.EnumerateObject())
        foreach (var partition in topic.Value.GetProperty("partitions").EnumerateObject())
            // −1001 where the client has not heard of it; −1 stands for no partition.
            if (
                partition.Value.GetProperty("partition").GetInt32() is >= 0 and var number
                && partition.Value.GetProperty("hi_offset").GetInt64() is >= 0 and var end
            )
                ends[new TopicPartition(topic.Name, number)] = end;
        return ends;
    }
}
