using System.Text.RegularExpressions;

namespace Pipeline.Processors.Retries.RabbitMq;

/// <summary>
/// RabbitMQ's <c>max_message_size</c>. The server reveals it only when it closes a channel because of a larger message.
/// That publish fails, and its caller checks <see cref="RabbitMqPublisher.Fits"/> when it retries.
/// </summary>
sealed partial class MessageSizeLimit(TimeProvider clock)
{
    /// <summary>The limit is forgotten after this time, because it may have been raised.</summary>
    static readonly TimeSpan CacheDuration = TimeSpan.FromMinutes(10);

    volatile ObservedLimit? _observed;

    public long? Bytes =>
        _observed is { } observed && clock.GetElapsedTime(observed.At) < CacheDuration ? observed.Bytes : null;

    public void UpdateFromCloseReason(string? closeReason)
    {
        if (Rejection().Match(closeReason ?? "") is { Success: true } match)
            _observed = new(long.Parse(match.Groups[1].ValueSpan, CultureInfo.InvariantCulture), clock.GetTimestamp());
    }

    [GeneratedRegex("is larger than (?:configured )?max size ([0-9]{1,18})")]
    private static partial Regex Rejection();

    sealed record ObservedLimit(long Bytes, long At);
}
