using System.Globalization;
using System.Text.Json.Nodes;
using Pipeline.Features.Tests.Pay.Statements;
using Pipeline.Support;
using static Pipeline.Features.Tests.Imports.Uploads.Team;

namespace Pipeline.Features.Tests.Imports.Uploads;

/// <summary>A file that conflicts with stored rows stores nothing until its sender chooses.</summary>
[Slow]
public sealed class ConflictTests
{
    static string Days(params (int Day, double Hours)[] rows) =>
        Hours + string.Concat(rows.Select(row => $"ada,streets,2025-11-{row.Day:00},{row.Hours}\n"));

    [Fact]
    public async Task A_corrected_sheet_stores_nothing_until_it_replaces_the_earlier_one()
    {
        var team = await CreateAsync();
        var first = await team.ImportAsync(Days((7, 8), (8, 6)));
        var corrected = Days((7, 8), (8, 7), (9, 1));

        var refusal = await team.ConflictAsync(corrected);
        var preview = await team.PreviewAsync(corrected);

        Assert.Equal(
            $$"""[{"replace":"{{first}}"},{"keep_both":"true"}]""",
            new JsonArray([.. refusal["choices"]!.AsArray().Select(c => c!["parameters"]!.DeepClone())]).ToJsonString()
        );
        Assert.Equal("conflicting_rows replace", Fields(preview["question"], "code parameter"));
        Assert.Equal((14, 1), (await team.HoursAsync(), (await team.ListAsync("imports")).Length));
        await team.AnswerAsync(corrected);
        Assert.Equal((16, true), await team.PayAsync());
    }

    [Fact]
    public async Task The_same_file_a_grown_sheet_and_a_rolling_export_need_no_choice()
    {
        var team = await CreateAsync();
        string[] files =
        [
            Days((3, 1), (4, 2)),
            Days((3, 1), (4, 2)),
            Days((3, 1), (4, 2), (4, 2), (5, 3)),
            Days((4, 2), (4, 2), (5, 3), (6, 4)),
            Days((6, 4), (7, 5)),
            Days((4, 2), (4, 2), (5, 3), (6, 4)),
            Days((10, 1), (11, 2)),
            Days((3, 1), (4, 2)).Replace("ada", "bob"),
        ];
        foreach (var file in files)
            await team.ImportAsync(file, "file_name=hours.csv");

        Assert.Equal((23, true), await team.PayAsync());
    }

    [Fact]
    public async Task A_rolling_export_may_have_no_new_day_and_is_not_offered_to_replace_older_ones()
    {
        var team = await CreateAsync();
        await team.ImportAsync(Days((3, 1), (4, 2), (5, 3), (6, 4)));
        await team.ImportAsync(Days((4, 2), (5, 3), (6, 4), (7, 5)));

        var refusal = await team.ConflictAsync(Days((4, 2), (5, 3), (6, 4.5), (7, 5)));
        await team.ImportAsync(Days((5, 3), (6, 4), (7, 5)));

        Assert.Equal("Keep both", Fields(Assert.Single(refusal["choices"]!.AsArray()), "label"));
        Assert.Equal((15, true), await team.PayAsync());
    }

    [Theory]
    [InlineData("2025-11-0[5-9]", 6)]
    [InlineData("bob", 28)]
    public async Task A_sheet_that_lacks_most_rows_is_offered_as_a_replacement(string deleted, double hours)
    {
        var rows = Enumerable
            .Range(3, 7)
            .SelectMany(day => (string[])[$"ada,p,2025-11-0{day},{day - 2}", $"bob,p,2025-11-0{day},1.5"]);
        var team = await CreateAsync();
        await team.ImportAsync(Hours + string.Join('\n', rows));

        await team.AnswerAsync(
            Hours + string.Join('\n', rows.Where(r => !System.Text.RegularExpressions.Regex.IsMatch(r, deleted)))
        );

        Assert.Equal((hours, true), await team.PayAsync());
    }

    [Fact]
    public async Task Keeping_both_gives_reused_ids_their_own_events_once()
    {
        const string Ada = WithIds + "1,ada,p,2025-11-03,8,1\n2,ada,p,2025-11-04,7,1\n",
            Bob = WithIds + "1,bob,p,2025-11-05,6,1\n2,bob,p,2025-11-06,5,1\n";
        var team = await CreateAsync();
        var first = await team.ImportAsync(Ada + "3,ada,p,2025-11-05,1,1");
        await team.ConflictAsync(Bob);

        foreach (var query in (string[])["keep_both=true", "keep_both=true", ""])
            await team.ImportAsync(Bob, query);
        await team.ImportAsync(Bob + "3,bob,p,2025-11-07,2,1");

        var total = (await team.OkAsync("GET", $"stats/timesheet/summary?{November}"))["total"];
        Assert.Equal("29 6", Fields(total, "payable_hours annotations_completed"));
        await team.UndoAsync(first);
        await team.ImportAsync(Bob + "3,bob,p,2025-11-07,2,1");
        Assert.Equal(13, await team.HoursAsync());
        await team.AnswerAsync(Bob.Replace(",5,", ",4,") + "3,bob,p,2025-11-07,2,1");
        Assert.Equal((12, true), await team.PayAsync());
    }

    [Fact]
    public async Task An_id_whose_row_was_corrected_or_erased_does_not_swallow_another_row()
    {
        var team = await CreateAsync();
        await team.ImportAsync(WithIds + "1,ada,streets,2025-11-03,8,0\n2,cy,streets,2025-11-03,1,0");
        var row = (await team.ListAsync("imports/entries?user_id=ada"))[0];
        await team.OkAsync("POST", "imports/entries", Entry(7, ("replaces", row["id"])));
        await team.EraseAsync("cy");

        await team.AnswerAsync(WithIds + "1,bob,streets,2025-11-20,2,0");
        await team.AnswerAsync(WithIds + "2,dan,streets,2025-11-27,3,0");

        Assert.Equal((12, true), await team.PayAsync());
    }

    [Fact]
    public async Task A_file_with_the_fix_of_an_entry_replaces_it_and_leaves_nothing_uncounted()
    {
        var team = await CreateAsync();
        await team.ImportAsync(Days((1, 8), (2, 9), (3, 7)));
        var row = (await team.ListAsync("imports/entries"))[1];
        await team.OkAsync("POST", "imports/entries", Entry(9, ("date", "2025-11-04"), ("replaces", row["id"])));
        await team.ImportAsync(Days((1, 8), (2, 9), (3, 7)));
        await team.ImportAsync(Days((2, 1)).Replace("ada", "bob"));
        await team.ConflictAsync(Days((1, 8), (5, 9), (3, 7)));

        await team.AnswerAsync(Days((1, 8), (4, 9), (3, 7)));

        Assert.Equal((25, true), await team.PayAsync());
    }

    [Theory]
    [Release]
    [InlineData("007,01,2025-11-03 09:00:30,1", "7,1,2025-11-03 09:00,1")]
    [InlineData("ada,p,2025-11-03 09:00:30,1", "ada,p,2025-11-03 09:00,1", "source=other")]
    public async Task A_file_that_a_spreadsheet_program_saved_again_conflicts(
        string before,
        string after,
        string query = ""
    )
    {
        var team = await CreateAsync();
        await team.ImportAsync($"user,project,finished at,boxes\n{before}");

        Assert.Equal(
            "adds_to_earlier_rows",
            Conflicts(await team.ConflictAsync($"user,project,finished at,boxes\n{after}", query))
        );
    }

    [Theory]
    [Release]
    [InlineData("??,p,2025-11-10,8", true)]
    [InlineData("bob,other,2025-11-09,1", true)]
    [InlineData("bob,other,2025-11-11,1", true)]
    [InlineData("ada,p,2025-11-12,8", false)]
    [InlineData("ada,p,2025-11-10,8", false)]
    public async Task A_new_row_conflicts_with_unlisted_work_within_a_day(string row, bool conflicts)
    {
        var team = await CreateAsync();
        await team.ImportUnlistedAsync(Hours + "ada,p,2025-11-10,8");
        // Sending the file again lists an import, but its work stays unlisted.
        await team.ImportAsync(Hours + "ada,p,2025-11-10,8");

        var preview = await team.PreviewAsync(Hours + row);

        Assert.Equal(conflicts ? "unlisted_work" : "", Conflicts(preview));
        Assert.Equal(conflicts, $"{preview["question"]?["detail"]}".Contains("undo-earlier", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_teams_own_timesheet_is_refused_but_another_team_can_import_it()
    {
        var (team, other) = (await CreateAsync(), await CreateAsync());
        await team.OkAsync("POST", "imports/entries", Entry(8));
        var timesheet = (await team.SendAsync("GET", $"stats/timesheet?{November}&format=csv")).Text;

        Assert.Contains("own_timesheet", Conflicts(await team.ConflictAsync(timesheet, "default_project_id=all")));
        await other.ImportAsync(timesheet, "default_project_id=all");

        Assert.Equal(8, await team.HoursAsync());
        Assert.Equal(8, await other.HoursAsync(), 0.01);
    }

    [Fact]
    public async Task Of_several_versions_that_are_sent_at_once_one_is_stored()
    {
        var team = await CreateAsync();

        var responses = await Task.WhenAll(
            Enumerable.Range(1, 6).Select(hours => team.SendAsync("POST", "sources", Days((3, 8), (4, hours))))
        );
        await team.Stores.WaitUntilStoredAsync();

        Assert.Equal([200, 409, 409, 409, 409, 409], responses.Select(response => response.Status).Order());
        Assert.Equal(9 + Array.FindIndex(responses, response => response.Status == 200), await team.HoursAsync());
    }

    [Fact]
    public async Task Without_keys_and_the_operations_API_a_file_that_needs_a_lead_is_refused()
    {
        var stores = (await CreateAsync()).Stores;
        await using var ingest = await stores.StartIngestAsync();
        var (person, team) = ($"{Guid.NewGuid():N}", new Team(stores, ingest.Url, "default"));
        string File(string second) =>
            $"Name,Project,Date,Hours,Note\n{person},p,2025-11-03,8,\n{person},p,2025-11-04,{second}";

        var held = await team.SendAsync("POST", "sources", File("6,Unpaid leave"));
        await team.ImportAsync(File("6,"));
        var conflict = await team.ConflictAsync(File("7,"));

        held.AssertProblem(403, "operations_disabled");
        Assert.All([held.Text, $"{conflict}"], text =>
            Assert.Contains("Ingest:Operations", text, StringComparison.Ordinal)
        );
        Assert.Equal(
            ("Keep both", null),
            (Fields(Assert.Single(conflict["choices"]!.AsArray()), "label"), conflict["changes"])
        );
        Assert.Equal(404, (await team.SendAsync("POST", $"imports/{Guid.NewGuid()}/uncounted/count")).Status);
        Assert.Equal((14, true), await team.PayAsync($"{November}&user_id={person}"));
    }

    sealed record Row(int Id, string User, int Day, double Hours, string Note = "");

    /// <summary>
    /// Sends edited versions of a sheet in random order, and answers each question at random. The timesheet must then
    /// have the hours of the last accepted version, or say that work is uncounted.
    /// </summary>
    [Theory]
    [InlineData(1, false)]
    [InlineData(2, true)]
    public async Task The_timesheet_is_never_both_complete_and_wrong(int seed, bool hasIds)
    {
        var (random, team) = (new Random(seed), await CreateAsync());
        List<List<Row>> versions =
        [
            [.. Enumerable.Range(0, 8).Select(i => new Row(i, i % 2 == 0 ? "ada" : "bob", 3 + i, 1 + (i / 4.0)))],
        ];
        while (versions.Count < 8)
            versions.Add(Edit(versions[random.Next(versions.Count)], random, versions.Count));
        List<Row> accepted = [];
        for (var step = 0; step < 14; step++)
        {
            var version = versions[random.Next(versions.Count)];
            var lines = version
                .OrderBy(_ => random.Next())
                .Select(r =>
                    string.Create(
                        CultureInfo.InvariantCulture,
                        $"{(hasIds ? $"{r.Id}," : "")}{r.User},p,2025-11-{r.Day:00},{r.Hours},{r.Note}"
                    )
                );
            var file = $"{(hasIds ? "id," : "")}user,project,date,hours,note\n{string.Join('\n', lines)}";
            var query = random.Next(2) == 0 ? "file_name=hours.csv" : "";
            var status = (await team.SendAsync("POST", $"sources?{query}", file)).Status;
            Assert.True(status is 200 or 409, $"Seed {seed}, step {step}: {status}");
            if (status == 200 || random.Next(4) > 0)
            {
                accepted = version;
                if (status == 409)
                    await team.AnswerAsync(file, query);
            }
            await team.Stores.WaitUntilStoredAsync();
            var items = await team.ListAsync("imports/uncounted");
            foreach (var item in items.Where(_ => random.Next(2) == 0))
                await team.OkAsync("DELETE", $"imports/uncounted/{item["id"]}");

            // Leave is never counted here, so the hours must be right even while some of it is undecided.
            var paid = await team.ListAsync("imports/entries");
            Assert.Equal(
                $"Seed {seed}, step {step}: {Describe(accepted.Where(r => r.Note == "").Select(r => $"{r.User} 2025-11-{r.Day:00} {r.Hours}"))}",
                $"Seed {seed}, step {step}: {Describe(paid.Select(r => Fields(r, "user_id date hours")))}"
            );
            Assert.Equal(accepted.Where(r => r.Note == "").Sum(r => r.Hours), await team.HoursAsync());
        }

        static string Describe(IEnumerable<string> rows) => string.Join(", ", rows.Order(StringComparer.Ordinal));
    }

    /// <summary>The first row stays, because a sheet that loses its first day and grows is a rolling export.</summary>
    static List<Row> Edit(List<Row> rows, Random random, int number)
    {
        var (edited, i) = (rows.ToList(), random.Next(1, rows.Count));
        switch (random.Next(6))
        {
            case 0:
                edited.RemoveAt(i);
                break;
            case 1:
                edited.Add(new(100 + number, "ada", random.Next(4, 20), 2));
                break;
            case var kind:
                edited[i] = kind switch
                {
                    2 => rows[i] with { Hours = rows[i].Hours + 0.5 },
                    3 => rows[i] with { Day = random.Next(4, 25) },
                    4 => rows[i] with { User = "cy" },
                    _ => rows[i] with { Note = rows[i].Note == "" ? "Unpaid leave" : "" },
                };
                break;
        }
        return edited;
    }
}
