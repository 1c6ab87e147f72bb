namespace Pipeline.Hosting.Kafka;

/// <summary>A topic's settings, including those that it inherits from the broker.</summary>
/// <param name="Error">The error if the settings couldn't be read.</param>
sealed record TopicConfig(IReadOnlyDictionary<string, string> Values, string? Error = null)
{
    public static readonly TopicConfig Empty = new(new Dictionary<string, string>());

    public bool IsCompacted => GetText("cleanup.policy").Contains("compact", StringComparison.Ordinal);

    /// <summary>The size of the largest record batch that the topic accepts, after compression.</summary>
    public long? MaxBatchBytes => new[] { GetLimit("max.message.bytes"), GetLimit("segment.bytes") }.Min();

    public string GetText(string name) => Values.GetValueOrDefault(name) ?? "";

    /// <returns>Null if the setting is unknown or unlimited.</returns>
    public long? GetLimit(string name) =>
        long.TryParse(GetText(name), CultureInfo.InvariantCulture, out var limit) && limit >= 0 ? limit : null;
}
