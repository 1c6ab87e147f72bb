namespace Pipeline.Features.Statistics.Windows;

/// <summary>The window that a response covers, in UTC. An open end is null.</summary>
sealed record ReportWindow(DateTime? From, DateTime? To)
{
    internal static ReportWindow Of(MetricsQuery query) => new(NullIfOpen(query.Edges[0]), NullIfOpen(query.Edges[^1]));

    internal static DateTime? NullIfOpen(DateTime edge) =>
        edge == TimeLimits.Beginning || edge == TimeLimits.End ? null : edge;
}
