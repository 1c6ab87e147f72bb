using System.Text.RegularExpressions;
using Pipeline.Features.Statistics.Quality;
using Pipeline.Metrics;

namespace Pipeline.Unit.Tests.Metrics;

public sealed partial class MetricCatalogTests
{
    [Fact]
    public void Every_property_of_the_values_is_a_metric() =>
        Assert.Equal(typeof(MetricValues).GetProperties(), MetricCatalog.All.Select(m => m.Property));

    [Fact]
    public void Only_the_metrics_that_need_time_depend_on_it()
    {
        var work = new WorkSums();
        foreach (var sum in SumColumn.Work)
            sum.Add(work, 1);
        foreach (var histogram in SumColumn.Histograms)
            histogram.Get(work).Add(1);
        // A query without time reads no task times either.
        var withoutTime = new MetricValues(work, null);
        Assert.All(MetricCatalog.All, m => Assert.Equal((m.Name, m.NeedsTime), (m.Name, m.Of(withoutTime) is null)));
    }

    [Theory]
    [InlineData("active_time", "active_time_s")]
    [InlineData("sucess_rate", "success_rate")]
    [InlineData("fps", "fps_p5")]
    [InlineData("", "items")]
    public void A_misspelled_metric_name_suggests_the_intended_one(string written, string meant) =>
        Assert.Equal(meant, MetricCatalog.Nearest(written).First());

    [Fact]
    [Lint]
    public void The_reference_page_lists_the_declared_metrics()
    {
        const string Page = "docs/reference/work-metrics.md";
        var page = File.ReadAllText(Repository.PathOf(Page));
        Assert.Equal(Enum.GetNames<MetricGroup>(), GeneratedTable().Matches(page).Select(m => m.Groups["group"].Value));
        var expected = GeneratedTable()
            .Replace(page, m => m.Groups["mark"].Value + Table(Enum.Parse<MetricGroup>(m.Groups["group"].Value)));
        GeneratedFile.AssertCurrent(Page, expected, "MetricCatalog");
    }

    static string Table(MetricGroup group) =>
        "| Name | Unit | Definition | Formula | Without data |\n| --- | --- | --- | --- | --- |\n"
        + string.Concat(
            from m in MetricCatalog.All.Concat(QualityMetrics.Catalog)
            where m.Group == @group
            let withoutData = m.OverNothing is null ? "null" : $"{m.OverNothing}"
            select $"| `{m.Name}` | {m.Unit} | {m.Text} | {m.Formula} | {withoutData} |\n"
        );

    [GeneratedRegex(@"(?<mark><!-- generated: (?<group>\w+) -->\n)(\|.*\n)*")]
    private static partial Regex GeneratedTable();
}
