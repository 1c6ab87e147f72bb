using Pipeline.Features.Statistics.Reports;

namespace Pipeline.Features.Statistics.Insights;

/// <summary>Ranks one user among a project's members on every metric. Inactive members are left out.</summary>
sealed class PeerComparison(string userId)
{
    /// <summary>The most projects that one response compares.</summary>
    public const int ProjectsMax = 20;

    readonly List<double>[] _values = [.. MetricCatalog.All.Select(_ => new List<double>())];
    MetricValues? _user;
    int _members;

    public void Add(MemberRow row)
    {
        if (row.IsEmpty)
            return;
        _members++;
        if (row.UserId == userId)
            _user = row.Values;
        foreach (var (i, metric) in MetricCatalog.All.Index())
            if (metric.Of(row.Values) is { } value)
                _values[i].Add(value);
    }

    public ProjectComparison ToResult(string projectId) =>
        new(
            projectId,
            _members,
            [.. MetricCatalog.All.Select((metric, i) => Compare(metric, [.. _values[i].Order()]))]
        );

    ComparedMetric Compare(MetricDefinition metric, double[] sorted)
    {
        var value = _user is null ? null : metric.Of(_user);
        return new ComparedMetric(
            metric.Name,
            metric.Unit,
            value,
            sorted.Length,
            RobustTrend.Percentile(sorted, 0.25),
            RobustTrend.Percentile(sorted, 0.5),
            RobustTrend.Percentile(sorted, 0.75),
            value is null
                ? null
                : 100 * (sorted.Count(v => v < value) + (sorted.Count(v => v == value) / 2.0)) / sorted.Length
        );
    }
}
