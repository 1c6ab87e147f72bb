using Pipeline.Contracts.Analysis;
using Pipeline.Hosting.Http.Queries;

namespace Pipeline.Processors.Mapping;

/// <summary>A topic of your own, whose records a transform turns into events.</summary>
sealed class MappedTopicOptions
{
    /// <summary>The topic, on the same cluster. Pipeline never creates or trims it. Required.</summary>
    public string Name { get; set; } = "";

    /// <summary>The name of a file in <c>Pipeline:Analysis:PythonAlgorithms</c>, without <c>.py</c>. Required.</summary>
    public string Transform { get; set; } = "";

    /// <summary>The tenant of its events. Default <c>default</c>.</summary>
    public string Tenant { get; set; } = Topics.DefaultTenant;

    /// <summary>
    /// Where a partition is first read: an RFC 3339 time, such as <c>2027-01-01T00:00:00Z</c>. It has no effect on
    /// partitions that were read before. Default: the oldest record.
    /// </summary>
    public string StartAt { get; set; } = "";

    internal DateTime? StartTime => Instant.TryParse(StartAt, out var time) ? time.Utc : null;

    /// <param name="kafka">The settings that list this topic.</param>
    internal IEnumerable<string> GetErrors(KafkaOptions kafka)
    {
        if (Name.Length == 0)
            yield return "Every mapped topic needs a Name.";
        else if (kafka.MappedTopics.Count(t => t.Name == Name) > 1)
            yield return $"{Name} is listed twice. One transform can return several events.";
        if (kafka.Events.Concat(kafka.Requests).Any(t => t.Name == Name) || Name == kafka.ResultsTopic)
            yield return $"{Name} is one of Pipeline's own topics, and can't also be mapped.";
        if (!TransformName.IsValid(Transform))
            yield return $"The Transform of {Name} {TransformName.Requirement}";
        if (
            !IngestHeader.TryParse(IngestHeader.ForMapped(0, Tenant).Encode(), out var header)
            || header!.Tenant != Tenant
        )
            yield return $"The Tenant of {Name} must have 1 to {EventLimits.KeyCharactersMax} characters, and no control characters.";
        if (StartAt.Length > 0 && StartTime is null)
            yield return $"The StartAt of {Name} must be an RFC 3339 time, such as 2027-01-01T00:00:00Z.";
    }
}
