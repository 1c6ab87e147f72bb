using System.Text.Json;
using static Pipeline.Oracle.Numbers;

namespace Pipeline.Oracle;

/// <summary>
/// The data quality metrics that follow from a trace, by time of receipt. Metrics that only the pipeline knows
/// (duplicates, dead letters, rejected and dropped events) are left out.
/// </summary>
public sealed record Quality
{
    public long Received { get; init; }
    public decimal? LateShare { get; init; }
    public long Skewed { get; init; }
    public decimal? DeliveryP95Ms { get; init; }
    public long Outliers { get; init; }

    /// <summary>Covers the sessions that start in the window, because a session has no time of receipt.</summary>
    public decimal? Coverage { get; init; }

    public IReadOnlyDictionary<string, decimal?> ByJsonName() => JsonNames.Of(this);

    /// <summary>
    /// Returns a line for each metric that is missing or different in the product's response. See <see
    /// cref="JsonNames"/>.
    /// </summary>
    public IEnumerable<string> DifferencesFrom(JsonElement response) => JsonNames.Differences(ByJsonName(), response);

    const long LateUs = 5 * 60 * Times.SecondUs;

    internal static Quality Of(IReadOnlyList<OracleEvent> events, UserTimes times, Window window)
    {
        var received = events.Where(e => window.Contains(e.ReceivedAt)).ToList();
        var late = received.Count(e => e.ReceivedAt - e.At > LateUs);
        var deliveries = received
            .Where(e => e.SentAt is not null)
            .Select(e => Ms(Math.Abs(e.ReceivedAt - e.SentAt!.Value)));
        return new Quality
        {
            Received = received.Count,
            LateShare = Ratio(late, received.Count),
            Skewed = received.Count(e => e.IsCorrected),
            DeliveryP95Ms = Percentile(deliveries, 0.95m),
            Outliers = received.Count(e => e.IsOutlier),
            Coverage = Ratio(times.SessionsWithPerformance(window), times.Sessions(window)),
        };
    }
}
