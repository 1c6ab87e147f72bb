using Npgsql;
using Pipeline.Support;

namespace Pipeline.Pipeline.Tests.Dashboards;

/// <summary>What stands in panels, and what does not, of days and names that are no everyday ones.</summary>
[Collection(nameof(LoadedQuarter))]
[Slow]
public sealed class PanelRowsTests(LoadedQuarter quarter)
{
    [Fact]
    public async Task What_was_stored_is_not_among_what_never_was() =>
        Assert.Equal(
            [
                ["rejected", "invalid_timestamp", 3L],
            ],
            await RowsAsync("quality", "What was never stored?")
        );

    [Fact]
    public async Task Words_of_a_day_are_there_for_some_of_its_hours() =>
        Assert.Contains(
            await RowsAsync(
                "quality",
                "Which words does nobody know?",
                Between("2026-08-05T15:00Z", "2026-08-05T21:00Z")
            ),
            row => row.Contains("paint")
        );

    [Fact]
    public async Task A_project_where_work_waits_and_nobody_works_needs_attention()
    {
        var rows = await RowsAsync(
            "efficiency",
            "Which project needs attention?",
            Between("2026-10-10T12:00Z", "2026-10-12T12:00Z")
        );
        Assert.Contains(rows, row => row.Contains(LoadedQuarter.Project));
    }

    [Fact]
    public async Task A_project_s_forecast_is_not_a_person_s_nor_another_schedule_s() =>
        Assert.Equal(
            [5, 6.5],
            (await RowsAsync("forecast", "How much will be done in the next two weeks?")).Select(row => (double)row[1]!)
        );

    /// <summary>Grafana shows one of several entries with the same text.</summary>
    [Fact]
    public async Task People_of_one_name_are_told_apart_in_the_list()
    {
        var texts = (await RowsAsync("annotator", "variable person")).Select(row => (string)row[0]!).ToList();
        Assert.Distinct(texts);
        Assert.Contains("Kim (5)", texts);
        Assert.Contains("Kim (6)", texts);
    }

    [Fact]
    public async Task A_role_s_setting_says_whose_figures_it_sees()
    {
        var role = $"grafana_{Guid.NewGuid():N}";
        await quarter.Pipeline.Database.RowsAsync(
            $"CREATE ROLE {role} LOGIN PASSWORD '{role}' IN ROLE pipeline_grafana; ALTER ROLE {role} SET pipeline.tenant = '{LoadedQuarter.OtherTenant}'",
            _ => 0
        );
        try
        {
            var settings = new NpgsqlConnectionStringBuilder(quarter.Grafana.ConnectionString)
            {
                Options = null,
                Username = role,
                Password = role,
                Pooling = false,
            };
            await using var theirs = NpgsqlDataSource.Create(settings);
            Assert.Equal(
                LoadedQuarter.TheirProject,
                Assert.Single(await RowsAsync("project", "variable project", grafana: theirs))[1]
            );
            Assert.Equal(
                [LoadedQuarter.TheirProject, 1L],
                Assert.Single(
                    await AskAsync(
                        "SELECT part, events FROM pipeline.panel_work('2026-07-01', '2026-10-01', 'window', 'UTC', '', '', 'project', '')",
                        theirs
                    )
                )
            );
        }
        finally
        {
            await quarter.Pipeline.Database.RowsAsync($"DROP ROLE {role}", _ => 0);
        }
    }

    /// <summary>Browsers report the older ones, which a server may not have, and the other way round.</summary>
    [Theory]
    [InlineData("Asia/Calcutta", "Asia/Kolkata")]
    [InlineData("Europe/Kyiv", "Europe/Kiev")]
    [InlineData("US/Pacific", "America/Los_Angeles")]
    [InlineData("", "UTC")]
    public async Task A_time_zone_is_known_by_each_of_its_names(string one, string other) =>
        Assert.Equal(await EdgesAsync(one), await EdgesAsync(other));

    [Fact]
    public async Task A_time_zone_that_nobody_knows_is_named() =>
        Assert.Contains(
            "Mars/Base",
            (await Assert.ThrowsAsync<PostgresException>(() => EdgesAsync("Mars/Base"))).MessageText,
            StringComparison.Ordinal
        );

    async Task<DateTime[]> EdgesAsync(string zone) =>
        (DateTime[])
            (await AskAsync($"SELECT pipeline.panel_edges('2026-07-01 12:00Z', '2026-07-03 12:00Z', 'day', '{zone}')"))[
                0
            ][0]!;

    static GrafanaMacros Between(string from, string to) =>
        PanelQueryTests.Quarter with
        {
            From = DateTimeOffset.Parse(from, System.Globalization.CultureInfo.InvariantCulture).UtcDateTime,
            To = DateTimeOffset.Parse(to, System.Globalization.CultureInfo.InvariantCulture).UtcDateTime,
        };

    /// <summary>Of the panel's last query.</summary>
    Task<List<object?[]>> RowsAsync(
        string board,
        string title,
        GrafanaMacros? macros = null,
        NpgsqlDataSource? grafana = null
    ) =>
        AskAsync(
            (macros ?? PanelQueryTests.Quarter).Sql(
                Boards.Queries("sql").Last(q => q.Board == $"pipeline-{board}" && q.Title == title).Text
            ),
            grafana
        );

    async Task<List<object?[]>> AskAsync(string sql, NpgsqlDataSource? grafana = null)
    {
        await using var command = (grafana ?? quarter.Grafana).CreateCommand(sql);
        await using var reader = await command.ExecuteReaderAsync(TestContext.Current.CancellationToken);
        var rows = new List<object?[]>();
        while (await reader.ReadAsync(TestContext.Current.CancellationToken))
            rows.Add([
                .. Enumerable.Range(0, reader.FieldCount).Select(i => reader.IsDBNull(i) ? null : reader.GetValue(i)),
            ]);
        return rows;
    }
}
