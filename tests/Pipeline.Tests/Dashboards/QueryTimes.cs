namespace Pipeline.Pipeline.Tests.Dashboards;

/// <summary>How long panels' queries took, to be read in a test's output.</summary>
static class QueryTimes
{
    const int Shown = 10;

    /// <param name="what">The queries are about.</param>
    public static void Say(IEnumerable<Page> pages, string what)
    {
        Seeds.Say($"slowest panels about {what}:");
        var panels = pages.SelectMany(page => page.Panels.Select(p => (page.Uid, p.Title, p.DurationMs)));
        foreach (var (uid, title, ms) in panels.OrderByDescending(p => p.DurationMs).Take(Shown))
            Seeds.Say($"{ms, 6:F0} ms  {uid}: {title}");
    }
}
