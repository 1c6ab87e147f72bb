namespace Pipeline.Operations.Tail;

/// <summary>
/// The next offset to read in each partition. It holds Kafka's positions and not <c>log_id</c>, so it stays valid when
/// a replay is promoted. It grants nothing: the tenant and the filters come from each request.
/// </summary>
/// <param name="Offsets">Topics are identified by a hash of their id, because they may be another tenant's.</param>
sealed record TailCursor(Dictionary<(string Topic, long Partition), long> Offsets) : IPageKey<TailCursor>
{
    /// <summary>Also keeps the cursor of an empty database from being an empty string.</summary>
    const string Version = "1";

    public static int MaxParts => int.MaxValue;

    public object[] ToParts() =>
        [
            Version,
            .. Offsets
                .GroupBy(o => o.Key.Topic, o => FormattableString.Invariant($" {o.Key.Partition}:{o.Value}"))
                .Select(topic => topic.Key + string.Concat(topic)),
        ];

    public static TailCursor? FromParts(string[] parts)
    {
        var cursor = new TailCursor([]);
        foreach (var words in parts.Skip(1).Select(part => part.Split(' ')))
        foreach (var pair in words.Skip(1))
            if (pair.Split(':').Select(Pager.ParseNumber).ToArray() is [{ } partition, >= 0 and { } offset])
                cursor.Offsets[(words[0], partition)] = offset;
            else
                return null;
        return parts[0] == Version ? cursor : null;
    }
}
