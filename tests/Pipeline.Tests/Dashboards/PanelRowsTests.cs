using Npgsql;

namespace Pipeline.Pipeline.Tests.Dashboards;

/// <summary>Which rows the panels show and omit for edge cases of dates and names.</summary>
[Collection(nameof(LoadedQuarter))]
[Slow]
public sealed class PanelRowsTests(LoadedQuarter quarter)
{
    [Fact]
    public async Task The_never_stored_panel_excludes_events_that_were_stored() =>
        Assert.Equal(
            ["rejected", "invalid_timestamp", "3"],
            Assert
                .Single((await quarter.Viewer.OpenAsync("pipeline-quality"))["What was never stored?"].Rows)
                .Select(c => c.Text)
        );

    [Fact]
    public async Task Unrecognized_values_are_shown_when_the_range_covers_only_part_of_their_day()
    {
        var page = await quarter.Viewer.Between("2026-08-05T15:00Z", "2026-08-05T21:00Z").OpenAsync("pipeline-quality");
        Assert.Contains(page["Which field values are unrecognized?"].Column("Value"), cell => cell.Text == "paint");
    }

    [Fact]
    public async Task An_inactive_project_with_waiting_tasks_needs_attention()
    {
        var page = await quarter
            .Viewer.Between("2026-10-10T12:00Z", "2026-10-12T12:00Z")
            .OpenAsync("pipeline-efficiency");
        Assert.Contains(page["Which project needs attention?"].Column("Project"), c => c.Text == LoadedQuarter.Project);
    }

    [Fact]
    public async Task The_project_forecast_ignores_forecasts_for_a_person_or_from_another_schedule()
    {
        var chart = (await quarter.Viewer.OpenAsync("pipeline-forecast"))[
            "How much will be done in the next two weeks?"
        ];
        Assert.Equal([5, 6.5], chart.Fields.Single(f => f.Name == "Forecast").Values.Select(v => v.GetDouble()));
        // Weekends must be 0, or the line would be drawn across them.
        Assert.Equal(92, chart.Fields.Single(f => f.Name == "Done").Values.Length);
    }

    [Fact]
    public async Task A_forecast_uses_the_buckets_of_its_result_and_defaults_to_days() =>
        Assert.Equal(
            ["throughput-forecast 08-05", "throughput-forecast 08-06", "weeks-ahead 08-03"],
            await quarter.Pipeline.Database.RowsAsync(
                "SELECT schedule || to_char(starts AT TIME ZONE 'UTC', ' MM-DD') FROM pipeline.panel_forecasts ORDER BY 1",
                r => r.GetString(0)
            )
        );

    [Theory]
    [InlineData("America/New_York")]
    [InlineData("Pacific/Auckland")]
    public async Task An_unusual_day_has_its_date_in_every_time_zone_and_links_to_the_person(string zone)
    {
        var days = (await (quarter.Viewer with { Zone = zone }).OpenAsync("pipeline-forecast"))[
            "Which days were unusual?"
        ];
        Assert.Equal("2026-08-04", Assert.Single(days.Column("Day")).Text);
        Assert.EndsWith("&var-person=5", Assert.Single(days.Column("Person")).Href, StringComparison.Ordinal);
    }

    /// <summary>Grafana derives the width of all bars from the two closest points.</summary>
    [Theory]
    [InlineData("month", "2026-08-31T21:00Z", "2026-09-30T12:00Z", 2, 14 * 24)]
    [InlineData("month", "2026-08-10T12:00Z", "2026-08-12T12:00Z", 1, 0)]
    [InlineData("day", "2026-08-10T21:59Z", "2026-08-12T22:01Z", 4, 12)]
    public async Task A_partial_bucket_is_drawn_within_the_axis_and_apart_from_its_neighbor(
        string bucket,
        string from,
        string to,
        int buckets,
        int hoursApart
    )
    {
        var page = await quarter.Viewer.Between(from, to).OpenAsync("pipeline-project", ("bucket", bucket));
        var times = page["How many tasks were finished?"].Fields.First().Values.Select(v => v.GetInt64()).ToList();
        Assert.Equal(buckets, times.Count);
        Assert.All(times, time => Assert.InRange(time, page.From, page.To));
        Assert.All(times.Zip(times.Skip(1)), pair => Assert.True(pair.Second - pair.First >= hoursApart * 3_600_000L));
    }

    /// <summary>Grafana shows only one of several options with the same text.</summary>
    [Fact]
    public async Task People_with_the_same_name_get_distinct_options_in_the_list()
    {
        var texts = (await quarter.Viewer.OpenAsync("pipeline-annotator")).Variable("person")!.Options;
        Assert.Distinct(texts);
        Assert.Contains("Kim (5)", texts);
        Assert.Contains("Kim (6)", texts);
    }

    [Fact]
    public async Task The_tenant_setting_of_a_role_selects_the_data_that_it_sees()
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
            await using var tenantDataSource = NpgsqlDataSource.Create(settings);
            var address = new UriBuilder(quarter.Pipeline.Database.Uri) { UserName = role, Password = role };
            var page = await new Viewer(address.Uri.AbsoluteUri).OpenAsync("pipeline-project");
            Assert.Equal([LoadedQuarter.TheirProject], page.Variable("project")!.Options);
            Assert.Equal(
                [LoadedQuarter.TheirProject, 1L],
                Assert.Single(
                    await QueryAsync(
                        "SELECT part, events FROM pipeline.panel_work('2026-07-01', '2026-10-01', 'window', 'UTC', '', '', 'project', '')",
                        tenantDataSource
                    )
                )
            );
        }
        finally
        {
            await quarter.Pipeline.Database.RowsAsync($"DROP ROLE {role}", _ => 0);
        }
    }

    /// <summary>Browsers report the older names, which a server may not know, and vice versa.</summary>
    [Theory]
    [InlineData("Asia/Calcutta", "Asia/Kolkata")]
    [InlineData("Europe/Kyiv", "Europe/Kiev")]
    [InlineData("US/Pacific", "America/Los_Angeles")]
    [InlineData("", "UTC")]
    public async Task Aliases_of_a_time_zone_give_the_same_buckets(string one, string other) =>
        Assert.Equal(await EdgesAsync(one), await EdgesAsync(other));

    [Fact]
    public async Task The_error_for_an_unknown_time_zone_names_it() =>
        Assert.Contains(
            "Mars/Base",
            (await Assert.ThrowsAsync<PostgresException>(() => EdgesAsync("Mars/Base"))).MessageText,
            StringComparison.Ordinal
        );

    async Task<DateTime[]> EdgesAsync(string zone) =>
        (DateTime[])
            (
                await QueryAsync(
                    $"SELECT pipeline.panel_edges('2026-07-01 12:00Z', '2026-07-03 12:00Z', 'day', '{zone}')"
                )
            )[0][0]!;

    async Task<List<object?[]>> QueryAsync(string sql, NpgsqlDataSource? grafana = null)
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
