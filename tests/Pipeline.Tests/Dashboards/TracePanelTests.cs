using Npgsql;
using Pipeline.Support;
using Pipeline.Support.Oracle;

namespace Pipeline.Pipeline.Tests.Dashboards;

/// <summary>Panels beside all years of the real trace, with many more persons and projects than one team has.</summary>
[Slow]
public sealed class TracePanelTests
{
    /// <summary>A quarter.</summary>
    const int Days = 92;

    [Fact]
    public async Task Every_SQL_answers_about_the_whole_real_trace()
    {
        await using var pipeline = await PipelineUnderTest.CreateAsync();
        await pipeline.StartProcessorsAsync(("Pipeline__Processors__DaysInterval", "00:00:05"));
        await pipeline.Topic.PublishAsync(Load.Records(RealEvents.Whole, 1, pipeline.Topic.Partitions, Seeds.Next()));
        await pipeline.StoredToTheEndAsync();
        await pipeline.TasksFollowedAsync();
        await pipeline.DaysAddedUpAsync();
        var settings = TestServers.PostgresSettings(new Uri(pipeline.Database.Uri).AbsolutePath.TrimStart('/'));
        settings.Options = "-c role=pipeline_grafana";
        await using var grafana = NpgsqlDataSource.Create(settings);
        foreach (var project in (string[])[Busiest(e => e.ProjectId), ""])
            await AskAsync(grafana, project);
    }

    static async Task AskAsync(NpgsqlDataSource grafana, string project)
    {
        var last = RealEvents.Whole.Max(e => e.Timestamp);
        var macros = PanelQueryTests.Quarter with
        {
            From = last.AddDays(-Days),
            To = last,
            Variables = new Dictionary<string, string>(PanelQueryTests.Quarter.Variables)
            {
                ["project"] = project,
                ["person"] = Busiest(e => e.UserId),
                ["bucket"] = "week",
            },
        };
        var (faults, times) = (new List<string>(), new QueryTimes());
        foreach (var query in Boards.Queries("sql").Where(q => project.Length > 0 || Boards.HasAllProjects(q.Board)))
            // The trace has no tasks, and nothing that a tool measures.
            if (
                await PanelSql.FaultAsync(grafana, query, macros, times) is { } fault
                && fault is not (PanelSql.NoRows or PanelSql.NoValues)
            )
                faults.Add($"{query}: {fault}");
        times.Say($"{Days} days of {(project.Length > 0 ? "one project" : "all projects")}");
        Assert.True(faults.Count == 0, string.Join("\n", faults));
    }

    static string Busiest(Func<RawEvent, string> of) => RealEvents.Whole.CountBy(of).MaxBy(c => c.Value).Key;
}
