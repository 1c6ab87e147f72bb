using System.Text.Json.Nodes;
using Pipeline.Features.Tests.Pay.Statements;
using Pipeline.Support;

namespace Pipeline.Features.Tests.Imports.Uploads;

/// <summary>What an erasure spares, and what its receipt says about that and about an unknown id.</summary>
[Slow]
public sealed class ErasureReceiptTests
{
    const string Unknown = "No store knew this user id";

    [Fact]
    public async Task Only_schedules_that_select_the_user_are_deleted_and_other_matches_count_as_kept()
    {
        var team = await Team.CreateAsync();
        await team.TrackAsync(
            Custom("ada", new { name = "build", env = new { stage = "test" } }),
            Custom("test", new { name = "hello" })
        );
        foreach (var (name, filter) in new[] { ("stage", "data.env.stage=test"), ("owner", "data.job.userId=test") })
        {
            var input = new
            {
                name = "build",
                filter = new[] { filter },
                silent_for = "3d",
            };
            await team.OkAsync("PUT", $"schedules/{name}", new { cron = "*/5 * * * *", input });
        }

        var store = (await EraseAsync(team, "test"))["stores"]![0]!;

        Assert.Equal(
            ("1 1", "1 1"),
            (Team.Fields(store["deleted"], "events schedules"), Team.Fields(store["kept"], "events schedules"))
        );
        Assert.Equal("stage", Team.Fields(Assert.Single(await team.ListAsync("schedules")), "name"));
    }

    [Fact]
    public async Task The_receipt_and_the_command_report_an_id_that_nothing_knew()
    {
        var team = await Team.CreateAsync();
        await team.TrackAsync(
            Custom("eve", new { name = "hello", user_name = "Eve" }),
            Custom("ada", new { name = "review", job = new { userId = "named" } })
        );
        await team.ImportAsync(Team.Hours + "bo,a,2025-11-03,1", "file_name=Eve.csv");

        var typo = await EraseAsync(team, "Eve");
        Assert.Equal("false", Team.Fields(typo, "is_user_known"));
        Assert.Contains(Unknown, (await team.RunAsync("erasure", "show", $"{typo["erasure_id"]}")).Output);

        // The range has no events, and the last erasure finds nothing left.
        foreach (var user in (string[])["named", "eve?to=2020-01-01T00:00:00Z", "eve", "eve"])
        {
            var receipt = await EraseAsync(team, user);
            Assert.Equal("true", Team.Fields(receipt, "is_user_known"));
            Assert.DoesNotContain(Unknown, (await team.RunAsync("erasure", "show", $"{receipt["erasure_id"]}")).Output);
        }
    }

    [Fact]
    public async Task An_id_is_not_reported_as_unknown_while_earlier_events_wait_in_Kafka()
    {
        await using var stores = await PipelineUnderTest.CreateAsync(1);
        Assert.Equal(0, (await stores.CommandAsync("Processors", ["--migrate"])).ExitCode);
        await stores.Database.RowsAsync(
            """
            INSERT INTO control.switches (kind, consumer, made_by, expires_at)
            VALUES ('pause', 'events-postgres', 'a test', now() + interval '1 day')
            """,
            _ => 0
        );
        stores.LaunchProcessors();
        var ingest = await stores.StartIngestAsync(("Pipeline__Ingest__Operations", "true"));
        var team = new Team(stores, ingest.Url, "default");
        await team.ChangeAsync("POST", "events/batch", new { events = new[] { Custom("eve", new { name = "n" }) } });
        var (waiting, typo) = (await EraseAsync(team, "eve"), await EraseAsync(team, "Eve"));
        Assert.Equal(("null", "null"), (await IsKnownAsync(waiting), await IsKnownAsync(typo)));

        await stores.Database.RowsAsync("UPDATE control.switches SET ended_at = now()", _ => 0);
        await stores.WaitUntilStoredAsync();
        Assert.Equal(("true", "false"), (await IsKnownAsync(waiting), await IsKnownAsync(typo)));

        async Task<string> IsKnownAsync(JsonNode receipt) =>
            Team.Fields(await team.OkAsync("GET", $"erasures/{receipt["erasure_id"]}"), "is_user_known");
    }

    static object Custom(string user, object data) =>
        PayCalls.Event(user, "p", PayCalls.At("11-03 09:00"), "custom", data);

    static async Task<JsonNode> EraseAsync(Team team, string userAndRange)
    {
        var id = (await team.OkAsync("DELETE", $"events/events/{userAndRange}"))["erasure_id"];
        return await Until.DoneAsync(
            "the erasure is done",
            () => team.OkAsync("GET", $"erasures/{id}"),
            receipt => $"{receipt["status"]}" == "done"
        );
    }
}
