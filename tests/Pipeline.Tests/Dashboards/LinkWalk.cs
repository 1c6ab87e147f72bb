using System.Web;

namespace Pipeline.Pipeline.Tests.Dashboards;

/// <summary>Follows every link of a page, and checks that the reader arrives at what they selected or clicked.</summary>
sealed class LinkWalk(Viewer viewer)
{
    readonly Dictionary<string, Page> _opened = [];

    public int CellLinks { get; private set; }

    public IEnumerable<string> Reached =>
        _opened.Values.Select(page => page.Uid).Distinct().Order(StringComparer.Ordinal);

    public async Task FromAsync(Page page)
    {
        foreach (var link in page.Links.Concat(page.Panels.SelectMany(p => p.Links)))
            await FollowAsync(page, link.Href);
        foreach (var cell in page.Panels.SelectMany(p => p.Rows).SelectMany(row => row).Where(c => c.Href is not null))
        {
            var target = await FollowAsync(page, cell.Href!);
            Assert.Equal(cell.Text, target.Variable(cell.Name == "Project" ? "project" : "person")!.Text);
            CellLinks++;
        }
    }

    async Task<Page> FollowAsync(Page page, string href)
    {
        // Most links lead to a page that another link has opened, with parameters that the dashboard ignores.
        var (path, query) = (href.Split('?')[0], HttpUtility.ParseQueryString(href.Split('?', 2)[1]));
        var names = DashboardFiles
            .Variables(DashboardFiles.All[path.Split('/')[^1]])
            .Select(v => DashboardFiles.Text(v, "name"))
            .ToList();
        var key = string.Join('\n', [path, query["from"], query["to"], .. names.Select(name => query[$"var-{name}"])]);
        if (!_opened.TryGetValue(key, out var target))
            _opened[key] = target = await viewer.FollowAsync(href);
        foreach (var kept in page.Variables.Where(v => names.Contains(v.Name) && query[$"var-{v.Name}"] is not null))
            Assert.Equal(Selected(kept), Selected(target.Variable(kept.Name)!));
        return target;
    }

    /// <summary>The placeholder of an empty list has no value, which queries also read as all.</summary>
    static string Selected(Selection variable) => variable.Value == "" ? DashboardFiles.AllValue : variable.Value;
}
