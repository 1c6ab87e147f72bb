using System.Text.RegularExpressions;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Monitoring;

/// <summary>
/// Checks a host's metric cardinality. Users, projects, ids and other client input must not create series.
/// </summary>
static partial class SeriesCount
{
    /// <summary>
    /// These limits are far above what fixed label values produce, and far below what a user label would.
    /// </summary>
    const int SeriesMax = 3000,
        ValuesMax = 60;

    public static async Task AssertBoundedAsync(HostProcess host)
    {
        // Requests for unknown paths must not create series.
        for (var i = 0; i < 2 * ValuesMax; i++)
            using (await PipelineUnderTest.Http.GetAsync(new Uri(host.Url, $"api/v1/nowhere-{i}")))
            {
                // The response doesn't matter.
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
        CurrentTest.Log(
            $"{host.Name}: {series.Count} series; the label with most values is {most.Key} with {most.Value}"
        );
        Assert.InRange(series.Count, 20, SeriesMax);
        Assert.All(values, v => Assert.InRange(v.Value, 1, ValuesMax));
    }

    [GeneratedRegex(@"(\w+)=""((?:[^""\\]|\\.)*)""")]
    private static partial Regex Label();
}
