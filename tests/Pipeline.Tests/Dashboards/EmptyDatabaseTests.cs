using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Dashboards;

/// <summary>The dashboards of a new installation that has no data yet.</summary>
public sealed class EmptyDatabaseTests
{
    [Fact]
    public async Task Every_dashboard_and_link_opens_without_an_error_or_a_signal_color()
    {
        await using var database = await TestDatabase.CreateAsync(
            $"t{Guid.NewGuid():N}",
            options: await MigratedTemplate.OptionsAsync()
        );
        var viewer = new Viewer(database.Uri);
        var walk = new LinkWalk(viewer);
        foreach (var uid in DashboardFiles.All.Keys)
        {
            var page = await viewer.OpenAsync(uid);
            await walk.FromAsync(page);
            Assert.All(page.Panels.Where(p => p.Type == "table"), table => Assert.Empty(table.Rows));
            if (DashboardFiles.Efficiency.Contains(uid))
                Assert.All(page.Panels.Where(p => p.Type == "stat").SelectMany(p => p.Rows[0]), cell =>
                    Assert.Equal("neutral", cell.Color)
                );
        }
        Assert.Equal(DashboardFiles.All.Keys.Order(StringComparer.Ordinal), walk.Reached);
    }

    [Theory]
    [InlineData("pipeline-overview", "Pipeline", "pipeline")]
    [InlineData("pipeline-efficiency", "Efficiency", "efficiency")]
    public async Task A_menu_lists_the_other_dashboards_of_its_folder(string uid, string menu, string folder) =>
        Assert.Equal(
            DashboardFiles.In(folder).Except([uid]).Order(StringComparer.Ordinal),
            (await new Viewer(null).OpenAsync(uid))
                .Links.Where(link => link.Title == menu || link.Title is "Forecast" or "Scheduled analyses")
                .Select(link => link.Href.Split('?')[0][Viewer.Dashboards.Length..])
                .Order(StringComparer.Ordinal)
        );
}
