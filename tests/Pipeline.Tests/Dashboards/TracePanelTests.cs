using Pipeline.Pipeline.Tests.EventPath;
using Pipeline.Support.Oracle;

namespace Pipeline.Pipeline.Tests.Dashboards;

/// <summary>
/// Runs the panels on all years of the commit trace, which has many more people and projects than one team.
/// </summary>
[Release]
[Collection(nameof(LoadedTrace))]
public sealed class TracePanelTests(LoadedTrace trace)
{
    /// <summary>A quarter.</summary>
    const int Days = 92;

    [Fact]
    public async Task Every_SQL_query_succeeds_on_the_whole_real_trace()
    {
        var (pipeline, _) = await trace.GetAsync();
        var last = RealEvents.All.Max(e => e.Timestamp);
        var viewer = new Viewer(pipeline.Database.Uri) { From = last.AddDays(-Days), To = last };
        foreach (var project in (string[])[Busiest(e => e.ProjectId), DashboardFiles.AllValue])
        {
            var pages = new List<Page>();
            foreach (var uid in DashboardFiles.All.Keys)
                pages.Add(
                    await viewer.OpenAsync(
                        uid,
                        ("project", project),
                        ("person", Busiest(e => e.UserId)),
                        ("bucket", "week")
                    )
                );
            QueryTimes.Log(pages, $"{Days} days of {project}");
            // The trace has no annotation tasks and no tool measurements.
            Assert.NotEmpty(pages.Single(p => p.Uid == "pipeline-people")["How is each person doing?"].Rows);
        }
    }

    static string Busiest(Func<RawEvent, string> of) => RealEvents.All.CountBy(of).MaxBy(c => c.Value).Key;
}
