namespace Pipeline.Pipeline.Tests.Dashboards;

/// <summary>Writes the durations of the slowest panel queries to the test output.</summary>
static class QueryTimes
{
    const int Shown = 10;

    /// <param name="what">Describes the data that was queried.</param>
    public static void Log(IEnumerable<Page> pages, string what)
    {
        CurrentTest.Log($"slowest panels about {what}:");
        var panels = pages.SelectMany(page => page.Panels.Select(p => (page.Uid, p.Title, p.DurationMs)));
        foreach (var (uid, title, ms) in panels.OrderByDescending(p => p.DurationMs).Take(Shown))
            CurrentTest.Log($"{ms, 6:F0} ms  {uid}: {title}");
    }
}
