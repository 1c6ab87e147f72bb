using Pipeline.Hosting.Health;
using Pipeline.Operations.Advisor.Snapshots;
using static Pipeline.Operations.Advisor.Rules.Wording;

namespace Pipeline.Operations.Advisor.Rules;

/// <summary>Extends a straight line through what is left of each disk and of Kafka's retention.</summary>
static class Forecasts
{
    const double Day = 86_400,
        HorizonS = 3650 * Day;

    /// <summary>A new installation allocates tables and files in its first minutes, which isn't growth.</summary>
    const double DiskHistoryMinS = 3600;

    /// <param name="postgresDiskBytes">How large the database may become, if that is known.</param>
    public static List<SpaceForecast> Of(SnapshotHistory history, long? postgresDiskBytes)
    {
        // Retention matters only while there is a backlog, whose growth changes within minutes.
        var hasBacklog = history.Current.Exists(s => s.Ingest is { HasOldBacklog: true });
        var points = history
            .LastWeek.SelectMany(s => s.Reserves, (s, reserve) => (AgeS: (history.At - s.At).TotalSeconds, reserve))
            .Where(p => p.reserve.Kind == Reserve.DiskBytes || p.AgeS <= 900)
            .ToLookup(p => KeyOf(p.reserve), p => (X: -p.AgeS, Y: p.reserve.Left ?? -p.reserve.Used ?? 0));
        return
        [
            .. from reserve in history.Current.SelectMany(s => s.Reserves).DistinctBy(KeyOf)
            where reserve.Kind == Reserve.DiskBytes || hasBacklog
            let left = reserve.Left ?? postgresDiskBytes - reserve.Used
            orderby reserve.Kind descending, reserve.Server
            select Predict(reserve, left, [.. points[KeyOf(reserve)]], history.At),
        ];
    }

    static (string, string, string?) KeyOf(Reserve reserve) => (reserve.Kind, reserve.Server, reserve.Address);

    static SpaceForecast Predict(Reserve reserve, double? left, List<(double X, double Y)> points, DateTime now)
    {
        var spanS = points.Count == 0 ? 0 : points.Max(p => p.X) - points.Min(p => p.X);
        var isTooEarly = reserve.Kind == Reserve.DiskBytes && spanS < DiskHistoryMinS;
        double? shrinksPerS = points.Count >= 5 && spanS > 0 && !isTooEarly ? -Slope(points) : null;
        var lastsS =
            left <= 0 ? 0
            : shrinksPerS > 0 && left / shrinksPerS < HorizonS ? left / shrinksPerS
            : null;
        var outlook = (lastsS, shrinksPerS) switch
        {
            (0, _) => "It has run out.",
            ({ } seconds, _) => $"At the rate of the last {Duration(spanS)}, it runs out in {Duration(seconds)}.",
            _ when isTooEarly => "A forecast needs an hour of snapshots.",
            (_, null) => "A forecast needs more snapshots.",
            (_, > 0) when left is null => $"It grows by {Bytes(shrinksPerS.Value * Day)} a day. Set "
                + $"{AdvisorOptions.Section}:{nameof(AdvisorOptions.PostgresDiskBytes)} to see when it runs out.",
            _ => $"At the rate of the last {Duration(spanS)}, it won't run out.",
        };
        return new SpaceForecast(
            reserve.Kind,
            reserve.Server,
            reserve.Address,
            lastsS is { } s ? now.AddSeconds(s) : null,
            lastsS < 7 * Day,
            $"{Describe(reserve, left is { } known ? Math.Max(0, known) : null)} {outlook}"
        );
    }

    static string Describe(Reserve reserve, double? left) =>
        (reserve.Kind, left) switch
        {
            (Reserve.RetentionSeconds, { } seconds) =>
                $"Kafka's retention time leaves {Duration(seconds)} to store the oldest waiting event.",
            (Reserve.RetentionBytes, { } bytes) =>
                $"Kafka's retention size leaves {Bytes(bytes)} for the backlog of the fullest partition.",
            (_, { } bytes) => $"The disk of {ServerName(reserve.Server)} has {Bytes(bytes)} left.",
            _ => $"The database in {ServerName(Dependencies.Postgres)} takes {Bytes(reserve.Used ?? 0)}.",
        };

    /// <summary>The slope of the least-squares line.</summary>
    static double Slope(List<(double X, double Y)> points)
    {
        var (x, y) = (points.Average(p => p.X), points.Average(p => p.Y));
        return points.Sum(p => (p.X - x) * (p.Y - y)) / points.Sum(p => (p.X - x) * (p.X - x));
    }
}
