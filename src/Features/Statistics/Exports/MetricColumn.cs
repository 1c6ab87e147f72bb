using Pipeline.Features.Common.Downloads;

namespace Pipeline.Features.Statistics.Exports;

static class MetricColumn
{
    /// <summary>Spreadsheets show ratios to 0.01 %, hourly rates to hundredths, and everything else to tenths.</summary>
    public static TableColumn ToColumn(this MetricDefinition metric) =>
        new(
            metric.Name,
            metric.Unit switch
            {
                MetricUnits.Ratio => 4,
                MetricUnits.PerHour => 2,
                _ => 1,
            }
        );
}
