using Pipeline.Operations.Advisor;
using Pipeline.Operations.Advisor.Rules;

namespace Pipeline.Features.Alerts.Sending;

/// <summary>Selects the parts of the advice that someone should act on.</summary>
static class AdviceAlerts
{
    const double CostIncreaseMin = 0.5;

    /// <param name="wasLimited">Whether there was a bottleneck a few snapshots ago. A short burst is normal.</param>
    public static IEnumerable<Alert> Of(Advice advice, bool wasLimited)
    {
        if (wasLimited && advice.Bottleneck is { } bottleneck)
            yield return new Alert(
                "Bottleneck",
                bottleneck.Summary,
                string.Join('\n', [bottleneck.Summary, .. bottleneck.Evidence, bottleneck.Change]),
                ("kind", bottleneck.Kind)
            );
        foreach (var forecast in advice.Forecasts.Where(f => f.IsUrgent))
            yield return new Alert(
                "SpaceRunsOut",
                $"{Wording.ServerName(forecast.Server)} is running out of space or retention",
                forecast.Address is null ? forecast.Summary : $"{forecast.Address}: {forecast.Summary}",
                ("kind", forecast.Kind),
                ("server", forecast.Server),
                ("address", forecast.Address)
            );
        foreach (var trend in advice.Trends.Where(t => t.Change >= CostIncreaseMin))
            yield return new Alert(
                "CostIncreased",
                trend.Summary,
                $"{trend.Summary} It rose from {trend.Before} to {trend.Now} {trend.Unit} for the roles {trend.Roles}.",
                ("metric", trend.Metric),
                ("roles", trend.Roles),
                ("against", trend.Against)
            );
    }
}
