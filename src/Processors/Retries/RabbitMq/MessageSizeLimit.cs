using System.Text.RegularExpressions;

namespace Pipeline.Processors.Retries.RabbitMq;

/// <summary>
/// Caches RabbitMQ's <c>max_message_size</c>. The server reports this limit only when it closes a channel because of an
/// oversized message. That publish fails, and the caller checks <see cref="RabbitMqPublisher.Fits"/> on its retry.
/// </summary>
sealed partial class MessageSizeLimit(TimeProvider clock)
{
    /// <summary>The cached limit expires, because an operator may raise the server's limit.</summary>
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
