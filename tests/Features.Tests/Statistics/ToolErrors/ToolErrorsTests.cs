using Pipeline.Features.Statistics.ToolErrors;
using Pipeline.Features.Tests.People.Team;
using Pipeline.Features.Tests.Progress.Attention;
using Pipeline.Sinks.Queries;
using Pipeline.Support;
using static Pipeline.Features.Tests.Progress.Attention.SteadyTeam;

namespace Pipeline.Features.Tests.Statistics.ToolErrors;

[Collection(nameof(TeamHost))]
public sealed class ToolErrorsTests(TeamHost host)
{
    const string Route = "ops/tool-errors?from=2025-03-03&to=2025-03-05";

    static async Task<string> ListAsync(TeamClient team, string filters = "")
    {
        var list = await team.GetAsync(Route + filters);
        var messages = list.GetProperty("messages")
            .EnumerateArray()
            .Select(m => $"{m.GetProperty("count")} {m.GetProperty("message")}, ");
        return $"{string.Concat(messages)}{list.GetProperty("unlisted")} of {list.GetProperty("errors")} unlisted";
    }

    [Fact, Smoke]
    public async Task Errors_are_listed_by_message_for_a_tool_a_project_and_a_window()
    {
        await host.AddTeamAsync(Error(March(4, 9), "ann", "of another tenant"));
        var team = await host.AddTeamAsync(
            Error(March(2, 9), "ann", "too early"),
            Error(March(3, 9), "ann", "Timeout"),
            Error(March(3, 9), "ben", "Timeout"),
            Error(March(3, 9), "ben", new string('x', 70_000)),
            Error(March(4, 9), "ann", "Timeout") with
            {
                Tool = "viewer",
            },
            Error(March(4, 9), "ann", "Crash") with
            {
                Tool = null,
                ProjectId = "fields",
            },
            Error(March(6, 9), "ann", "too late")
        );

        Assert.Equal("3 Timeout, 1 Crash, 1 of 5 unlisted", await ListAsync(team));
        Assert.Equal("2 Timeout, 1 of 3 unlisted", await ListAsync(team, "&tool=editor"));
        Assert.Equal("1 Crash, 0 of 1 unlisted", await ListAsync(team, "&tool="));
        Assert.Equal("1 Crash, 0 of 1 unlisted", await ListAsync(team, "&project_id=fields"));
        Assert.Equal("0 of 0 unlisted", await ListAsync(team, "&tool=none"));
        var timeout = (await team.GetAsync(Route)).GetProperty("messages")[0];
        Assert.Equal(March(4, 9), timeout.GetProperty("last_at").GetDateTime());
        Assert.Equal("""["editor","viewer"]""", timeout.GetProperty("tools").GetRawText());
        (await team.SendAsync("GET", $"{Route}&tool=%00")).AssertProblem(400, "invalid_parameter");
        (await (await team.AsReaderAsync("")).SendAsync("GET", Route)).AssertProblem(403, "scope_missing");
    }

    [Fact]
    public async Task A_message_that_is_cut_ends_with_an_ellipsis()
    {
        var (whole, cut) = (new string('a', 200), new string('b', 200));
        var team = await host.AddTeamAsync(Error(March(3, 9), "ann", whole), Error(March(3, 9), "ann", $"{cut}b"));

        Assert.Equal($"1 {whole}, 1 {cut}…, 0 of 2 unlisted", await ListAsync(team));
    }

    [Fact]
    public async Task Only_the_latest_errors_are_read_and_none_from_before_the_retention_period()
    {
        await using var store = new AttentionStore();
        var tenant = await store.AddTeamAsync(
            Repeat(9, n => Error(March(3 + (n / 3), 9), "ann", $"day {3 + (n / 3)}"))
        );
        var reader = new ErrorMessageReader(store.Database) { EventsMax = 4 };

        Assert.Equal("9: 3 day 5, 1 day 4", await ReadAsync());
        await store.Store.ExecuteAsync(
            "INSERT INTO control.retention (revision, rows_from) VALUES ('rev_1', '2025-03-05 00:00Z')"
        );
        Assert.Equal("9: 3 day 5", await ReadAsync());

        async Task<string> ReadAsync()
        {
            var query = MetricsQuery.For(tenant, null, null);
            var (errors, messages) = await reader.ReadAsync(query, null, TestContext.Current.CancellationToken);
            return $"{errors}: {string.Join(", ", messages.Select(m => $"{m.Count} {m.Message}"))}";
        }
    }
}
