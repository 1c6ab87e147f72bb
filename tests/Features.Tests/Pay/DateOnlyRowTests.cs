using Pipeline.Features.Tests.Imports.Uploads;
using Pipeline.Features.Tests.Pay.Statements;
using static Pipeline.Features.Tests.Imports.Uploads.Team;
using static Pipeline.Features.Tests.Pay.Statements.PayCalls;

namespace Pipeline.Features.Tests.Pay;

[Slow]
public sealed class DateOnlyRowTests
{
    static readonly string[] Zones = ["Pacific/Honolulu", "UTC", "Asia/Shanghai", "Pacific/Kiritimati"];

    static async Task<IEnumerable<string>> DaysAsync(Team team, string query, string fields) =>
        (await team.OkAsync("GET", $"stats/timesheet?format=json&{query}"))
            .AsArray()
            .Where(row => Fields(row, fields).Split(' ').Any(value => value != "0"))
            .Select(row => Fields(row, $"user_id date project_id {fields}"));

    [Theory]
    [InlineData("UTC")]
    [InlineData("Pacific/Honolulu")]
    [InlineData("Pacific/Kiritimati")]
    public async Task Hours_and_counts_are_on_their_date_in_every_zone(string importZone)
    {
        const string File = """
            id,user,project,date,hours,objects,task,status,reviewer
            1,ada,a,2025-10-31,16,7,t1,approved,rex
            2,ada,a,2025-11-01,10.1,1,,,
            3,bo,a,2025-11-01,0,5,t2,submitted,
            4,bo,a,2025-11-30,9,30,t3,rejected,rex
            """;
        const string Counts = "payable_hours annotations_completed tasks_submitted tasks_accepted tasks_reviewed";
        var team = await CreateAsync();
        await team.ImportAsync(File, $"time_zone={importZone}");
        await team.OkAsync("POST", "imports/entries", Entry(12, ("date", "2025-12-01"), ("time_zone", importZone)));
        await team.TasksCountedAsync();
        foreach (var zone in Zones)
        {
            Assert.Equal(
                [
                    "ada 2025-10-31 a 16 7 1 1 0",
                    "ada 2025-11-01 a 10.1 1 0 0 0",
                    "ada 2025-12-01 streets 12 0 0 0 0",
                    "bo 2025-11-01 a 0 5 1 0 0",
                    "bo 2025-11-30 a 9 30 1 0 0",
                    "rex 2025-10-31 a 0 0 0 0 1",
                    "rex 2025-11-30 a 0 0 0 0 1",
                ],
                await DaysAsync(team, $"from=2025-10-01&to=2025-12-31&tz={zone}", Counts)
            );
            async Task<string> TotalAsync(string filter) =>
                Fields(
                    (await team.OkAsync("GET", $"stats/timesheet/summary?{November}&tz={zone}&{filter}"))["total"],
                    Counts
                );
            Assert.Equal("19.1 36 2 0 1", await TotalAsync(""));
            Assert.Equal("0 0 0 0 1", await TotalAsync("user_id=rex"));
            Assert.Equal("0 0 0 0 0", await TotalAsync("project_id=streets"));
        }
    }

    [Fact]
    public async Task Dates_whose_times_overlap_because_of_their_zones_are_both_paid()
    {
        var team = await CreateAsync();
        await team.ImportAsync(WithIds + "2,ada,a,2025-11-01,8,0\n", "time_zone=Pacific/Kiritimati");
        await team.ImportAsync(WithIds + "1,ada,a,2025-10-31,15.9,37\n", "time_zone=UTC");
        Assert.Equal(
            ["ada 2025-10-31 a 15.9", "ada 2025-11-01 a 8"],
            await DaysAsync(team, "from=2025-10-01&to=2025-11-30", "payable_hours")
        );
        Assert.Equal(8, await team.HoursAsync());
    }

    [Fact]
    public async Task Statements_pay_rows_in_the_month_of_their_date_when_the_zone_changes()
    {
        var team = await CreateAsync();
        await team.OkAsync("PUT", "pay/currency", new { currency = "EUR" });
        await team.SetRateAsync(10);
        await team.SetRateAsync(20, from: "11-01");
        await team.SetRateAsync(1, "user_id=bo", unit: "annotation");
        await team.ImportAsync(
            WithIds
                + "1,ada,a,2025-10-31,10,0\n2,ada,a,2025-11-01,3,0\n3,bo,a,2025-10-31,10,50\n4,bo,a,2025-11-01,0,7\n"
        );
        string[] october = ["ada a 36000 × 10 = 100", "bo a 50 × 1 = 50"],
            november = ["ada a 10800 × 20 = 60", "bo a 7 × 1 = 7"];
        foreach (var zone in Zones)
        {
            await team.SetZoneAsync(zone);
            await team.ExpectAsync(10, 150, october);
            await team.ExpectAsync(11, 67, november);
        }

        await team.RolledUpAsync();
        await team.CloseAsync(10);
        await team.SetZoneAsync("Pacific/Honolulu");
        await team.ExpectAsync(11, 67, november);

        // All its events are after the end of the closed month.
        await team.ImportAsync(Hours + "cy,a,2025-10-31,2\n");
        await team.RolledUpAsync();
        await team.ExpectAsync(10, 150, october);
        await team.ExpectAsync(11, 87, [.. november, "cy a 7200 × 10 = 20 for 2025-10"]);
    }
}
