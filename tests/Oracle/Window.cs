namespace Pipeline.Oracle;

/// <summary>The range [from, to). Both ends are multiples of 15 minutes, and null means unbounded.</summary>
public sealed record Window(DateTimeOffset? From, DateTimeOffset? To)
{
    public static readonly Window Open = new(null, null);

    public DateTimeOffset? From { get; } = OnGrid(From);

    public DateTimeOffset? To { get; } = OnGrid(To);

    /// <summary>From two times such as <c>2024-05-06T09:15:00Z</c>.</summary>
    public static Window Of(string from, string to) => new(Times.At(Times.Parse(from)), Times.At(Times.Parse(to)));

    internal bool Contains(long us) =>
        (From is null || us >= Times.Us(From.Value)) && (To is null || us < Times.Us(To.Value));

    static DateTimeOffset? OnGrid(DateTimeOffset? time) =>
        time is null || time.Value.UtcTicks % TimeSpan.FromMinutes(15).Ticks == 0
            ? time
            : throw new ArgumentException($"{time:O} is not a multiple of 15 minutes.", nameof(time));
}
