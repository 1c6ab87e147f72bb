namespace Pipeline.Operations.Replays;

/// <summary>An offset in a partition, written as <c>efficiency.events/3/42</c>.</summary>
readonly record struct TopicOffset(string Topic, int Partition, long Offset)
{
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Topic}/{Partition}/{Offset}");

    /// <param name="text">A comma-separated list with at most one offset per partition.</param>
    public static bool TryParseList(string text, out IReadOnlyList<TopicOffset> offsets)
    {
        var parsed = new List<TopicOffset>();
        offsets = parsed;
        foreach (var part in text.Split(',', StringSplitOptions.TrimEntries))
        {
            if (
                part.Split('/') is not [{ Length: > 0 } topic, var partition, var offset]
                || !int.TryParse(partition, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
                || !long.TryParse(offset, NumberStyles.None, CultureInfo.InvariantCulture, out var at)
                || parsed.Exists(p => p.Topic == topic && p.Partition == number)
            )
                return false;
            parsed.Add(new TopicOffset(topic, number, at));
        }
        return true;
    }
}
