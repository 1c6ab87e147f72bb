using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Pipeline.Contracts.Events;
using Pipeline.Oracle;
using static Pipeline.Helpers.Imports.TableUnderTest;

namespace Pipeline.Unit.Tests.Features.Imports.Spreadsheets;

/// <summary>The metrics computed from an imported table match the table.</summary>
public sealed class TableMetricsTests
{
    [Fact]
    public async Task Daily_objects_and_hours_match_the_table()
    {
        var team = await MetricsAsync(
            """
            Name,Project,Date,Boxes,Hours
            ada,streets,2026-12-01,35,1.5
            ada,parks,2026-12-01,10,2
            bob,streets,2026-12-01,1,1.5
            bob,streets,2026-12-02,0,6
            """
        );
        Assert.Equal(
            (36, 36),
            (team.Project("streets").AnnotationsCompleted, team.Project("streets").TotalAnnotations)
        );
        AssertHours(9, team.Project("streets").ActiveTimeS);
        AssertHours(3.5, team.User("ada").ActiveTimeS);
        AssertHours(7.5, team.User("bob").ActiveTimeS);
        Assert.Equal(
            90 * 60_000m / 35,
            team.User("ada", new OracleQuery { Projects = ["streets"] }).TimePerObjectMeanMs!.Value,
            0
        );
    }

    [Fact]
    public async Task Task_counts_and_times_match_the_table()
    {
        var team = await MetricsAsync(
            """
            Task,Annotator,Project,Status,Reviewer,Date,Minutes
            1,ada,streets,approved,eve,2026-12-01,90
            2,ada,streets,rejected,eve,2026-12-01,20
            3,bob,streets,done,,2026-12-01,10
            4,bob,streets,skipped,,2026-12-01,1
            """
        );
        var streets = team.Project("streets");
        Assert.Equal(
            (3, 2, 1, 1, 1, 0),
            (
                streets.TasksSubmitted,
                streets.TasksJudged,
                streets.TasksAccepted,
                streets.TasksReturned,
                streets.TasksSkipped,
                streets.DurationOutliers
            )
        );
        AssertHours(121 / 60.0, streets.ActiveTimeS);
        Assert.Equal(2, team.User("eve").TasksReviewed);
        Assert.Equal(40 * 60, (double)streets.TaskTimeMeanS!.Value, 30.0);
    }

    /// <summary>Allows for rounding: active time is counted in 10-second slots.</summary>
    static void AssertHours(double hours, long? seconds) => Assert.Equal(hours * 3600, seconds!.Value, 60.0);

    static async Task<MetricsOracle> MetricsAsync(string table)
    {
        var result = await ImportAsync(table);
        Assert.Null(result.Problem);
        return MetricsOracle.Of(
            result.Events.Select(e => new TraceEvent(
                new JsonObject
                {
                    ["event_id"] = new Guid(SHA256.HashData(Encoding.UTF8.GetBytes(e.SourceKey))[..16]),
                    ["event_type"] = e.Type.Name(),
                    ["timestamp"] = e.At.ToString("o"),
                    ["user_id"] = e.UserId,
                    ["project_id"] = e.ProjectId,
                    ["task_id"] = e.TaskId,
                    ["data"] = e.Data.DeepClone(),
                }.ToJsonString(),
                new DateTimeOffset(2026, 12, 20, 0, 0, 0, TimeSpan.Zero)
            ))
        );
    }
}
