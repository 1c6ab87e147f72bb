using System.Text.RegularExpressions;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Monitoring;

/// <summary>How many series a host shows: none may come of users, projects, ids or whatever a client sends.</summary>
static partial class SeriesCount
{
    /// <summary>Far above what closed lists give, and far below what a label of users would.</summary>
    const int SeriesMax = 3000,
        ValuesMax = 60;

    public static async Task AssertBoundedAsync(HostProcess host)
    {
        // Paths that do not exist have no series of their own.
        for (var i = 0; i < 2 * ValuesMax; i++)
            using (await PipelineUnderTest.Http.GetAsync(new Uri(host.Url, $"api/v1/nowhere-{i}")))
            {
                // Only that it was asked.
            }
        var series = (await PipelineUnderTest.Http.GetStringAsync(new Uri(host.Url, "metrics")))
            .Split('\n')
            .Where(l => l.Length > 0 && l[0] != '#')
            .ToList();
        var values = series
            .SelectMany(s => Label().Matches(s.Split('{', 2)[^1]))
            .GroupBy(l => l.Groups[1].Value, l => l.Groups[2].Value)
            .Where(l => l.Key != "le")
            .ToDictionary(l => l.Key, l => l.Distinct().Count());
        var most = values.MaxBy(v => v.Value);
        Seeds.Say($"{host.Name}: {series.Count} series; the label with most values is {most.Key} with {most.Value}");
        Assert.InRange(series.Count, 20, SeriesMax);
        Assert.All(values, v => Assert.InRange(v.Value, 1, ValuesMax));
    }

    [GeneratedRegex(@"(\w+)=""((?:[^""\\]|\\.)*)""")]
    private static partial Regex Label();
}
