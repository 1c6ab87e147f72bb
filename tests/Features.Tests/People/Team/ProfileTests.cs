using Pipeline.Features.Tests.Progress.Attention;

namespace Pipeline.Features.Tests.People.Team;

[Collection(nameof(TeamHost))]
public sealed class ProfileTests(TeamHost host)
{
    const string Window = "from=2025-03-01&to=2025-03-31";

    [Fact]
    public async Task Reports_filtered_by_team_equal_those_of_a_tenant_with_only_that_team()
    {
        var (alone, all) = (await host.AddPeopleAsync("a", "b"), await host.AddPeopleAsync("a", "b", "c"));
        await alone.MergeAsync("b", "a");
        await all.MergeAsync("b", "a");
        await all.SucceedAsync("PUT", "team/people/a", new { team = " North " });

        foreach (
            var report in (string[])
                [
                    "people?",
                    "people?format=csv",
                    "people/summary?",
                    "timesheet?",
                    "timesheet/summary?format=csv",
                    "export?",
                ]
        )
            Assert.Equal(
                (await alone.SucceedAsync("GET", $"stats/{report}&{Window}")).Text,
                (await all.SucceedAsync("GET", $"stats/{report}&{Window}&team=North")).Text
            );
        Assert.Equal("", await all.ListAsync($"stats/timesheet/summary?{Window}&team=South", "people"));
        Assert.Equal("""{"teams":["North"]}""", $"{await all.GetAsync("team/teams?project_id=fields")}");
        Assert.Equal("""{"teams":[]}""", $"{await all.GetAsync("team/teams?project_id=streets")}");
        (await all.SendAsync("GET", "stats/timesheet?team=North&user_id=a")).AssertProblem(400, "invalid_parameter");
        (await all.SendAsync("GET", "stats/timesheet?team=%00")).AssertProblem(400, "invalid_parameter");
    }

    [Fact]
    public async Task A_change_keeps_the_other_properties_and_the_audit_log_names_no_person()
    {
        var team = await host.AddPeopleAsync("zoe", "zoe2");
        await team.MergeAsync("zoe2", "zoe");
        await team.SucceedAsync("PUT", "team/people/zoe", new { user_name = "Zoe", team = "Zoe's" });
        await team.SucceedAsync("PUT", "team/people/zoe", new { archived = true });
        foreach (var invalid in (object[])[new { user_name = new string('x', 201) }, new { team = "a\nb" }])
            (await team.SendAsync("PUT", "team/people/zoe", invalid)).AssertProblem(400, "invalid_parameter");

        var person = (await team.SucceedAsync("PUT", "team/people/zoe", new { team = "" })).Text;
        Assert.Contains("\"user_name\":\"Zoe\",\"team\":null,\"archived\":true", person);
        var audit = (await team.SucceedAsync("GET", "ops/audit")).Text;
        Assert.Contains("team/merges/", audit);
        Assert.DoesNotMatch(@"(?i)\bzoe", audit);
    }

    [Fact]
    public async Task Archiving_ends_warnings_and_changes_no_total()
    {
        const string attention = "stats/attention?to=2025-03-20",
            pay = $"stats/timesheet/summary?{Window}&rate=10&format=csv";
        var team = await host.AddTeamAsync(SteadyTeam.Work(lastDay: 14).Where(e => e.Is("load")));
        var before = (await team.SucceedAsync("GET", pay)).Text;
        Assert.Equal("silent_source", await team.ListAsync(attention, "items", "kind"));

        await team.SucceedAsync("PUT", "team/archived-projects/streets");
        Assert.Equal("", await team.ListAsync(attention, "items", "kind"));
        Assert.Equal("", await team.ListAsync("stats/projects", "projects", "project_id"));
        Assert.Equal("True", await team.ListAsync("projects", "projects", "archived"));
        Assert.Equal("streets", await team.ListAsync("team/archived-projects", "projects", "project_id"));
        foreach (var user in (string[])["ann", "ben", "cy", "di"])
            await team.SucceedAsync("PUT", $"team/people/{user}", new { archived = true });
        Assert.Equal(before, (await team.SucceedAsync("GET", pay)).Text);

        await team.SucceedAsync("DELETE", "team/archived-projects/streets");
        Assert.Equal("streets", await team.ListAsync("stats/projects", "projects", "project_id"));
        Assert.Equal("", await team.ListAsync(attention, "items", "kind"));
        (await team.SendAsync("PUT", "team/archived-projects/none")).AssertProblem(404, "unknown_project");
    }
}
