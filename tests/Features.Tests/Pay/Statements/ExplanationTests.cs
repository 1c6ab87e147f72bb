using System.IO.Compression;
using System.Text.Json.Nodes;
using System.Xml.Linq;
using Pipeline.Features.Tests.Imports.Uploads;
using Pipeline.Support;
using static Pipeline.Features.Tests.Pay.Statements.PayCalls;

namespace Pipeline.Features.Tests.Pay.Statements;

[Slow]
public sealed class ExplanationTests
{
    const string Sheet = Team.Hours + "ada,a,2025-11-03,9.5\nada,a,2025-11-27,6.5\nada,a,2025-11-28,7.33\n",
        Namesakes = "user_id,user_name,project,date,hours\nE01,张伟,a,2025-11-03,2\nE02,张伟,a,2025-11-03,3\n";

    /// <summary>
    /// Formats each change, such as "rate 20>22 1 hour = 2 on 11-03:1", and checks that the changes add up to the
    /// adjustments.
    /// </summary>
    static string[] Changes(JsonNode statement)
    {
        var changes = statement["changes"]!.AsArray();
        Assert.Equal(
            statement["lines"]!.AsArray().Where(l => l!["corrects_month"] is not null).Sum(l => (decimal)l!["amount"]!),
            changes.Sum(change => (decimal)change!["amount"]!)
        );
        return
        [
            .. from c in changes
            let days = c["days"]?.AsArray().Select(d => $"{$"{d!["date"]}"[5..]}:{(decimal)d["quantity"]!:0.##}")
            select $"{c["cause"]} {c["previous_rate"]}>{c["rate"]} {(decimal)c["quantity"]!:0.##} {c["unit"]} = "
                + $"{(decimal)c["amount"]!:0.##} on {string.Join(' ', days ?? ["unknown days"])}",
        ];
    }

    static async Task<Team> CloseNovemberAsync()
    {
        var team = await CreateTeamAsync();
        await team.SetRateAsync(38.5m);
        await team.ImportAsync(Sheet);
        await team.CloseAsync(11);
        return team;
    }

    [Fact]
    public async Task A_statement_lists_each_persons_hours_and_each_lines_first_and_last_day()
    {
        var team = await CreateTeamAsync();
        await team.SetRateAsync(20, "project_id=a");
        await team.SetRateAsync(22, "project_id=a", from: "11-15");
        await team.ImportAsync(Sheet + "ada,b,2025-11-04,1\nbo,b,2025-11-04,2");
        foreach (var statement in new[] { await team.CloseAsync(11), await team.StatementAsync(11) })
        {
            Assert.Equal(
                ["20 2025-11-03 2025-11-03", "22 2025-11-27 2025-11-28"],
                statement["lines"]!.AsArray().Select(line => Team.Fields(line, "rate first_day last_day"))
            );
            Assert.Equal(
                [(24.33m, 494.26m), (2, 0)],
                statement["people"]!.AsArray().Select(p => ((decimal)p!["hours"]!, (decimal)p["total"]!))
            );
        }
    }

    [Fact]
    public async Task An_adjustment_names_the_rate_and_the_days_that_changed()
    {
        var team = await CloseNovemberAsync();
        var effect = await team.OkAsync("PUT", "pay/rates?start_date=2025-11-27&confirm=true", new { amount = 41.15m });
        Assert.Equal(
            "rate 38.5 41.15",
            Team.Fields(Assert.Single(effect["changes"]!.AsArray()), "cause previous_rate rate")
        );
        var file = Sheet.Replace("11-03,9.5", "11-29,2", StringComparison.Ordinal);
        var id = $"{Assert.Single(await team.ListAsync("imports"))["id"]}";
        Assert.Contains(
            "closed_month",
            Team.Warnings(await team.PreviewAsync(file, $"replace={id}")),
            StringComparison.Ordinal
        );
        await team.ImportAsync(file, $"replace={id}");
        Assert.Empty(Team.Warnings(await team.PreviewAsync(file + "ada,a,2025-12-01,1")));

        string[] expected =
        [
            "rate 38.5>41.15 13.83 hour = 36.64 on 11-27:6.5 11-28:7.33",
            "work >38.5 -9.5 hour = -365.75 on 11-03:-9.5",
            "work >41.15 2 hour = 82.3 on 11-29:2",
        ];
        Assert.Equal(expected, Changes(await team.CloseAsync(12)));
        await team.OkAsync("POST", "imports/entries", Team.Entry(1, ("project_id", "a"), ("date", "2025-11-28")));
        Assert.Equal(expected, Changes(await team.StatementAsync(12)));
        Assert.Equal(["work >41.15 1 hour = 41.15 on 11-28:1"], Changes(await team.StatementAsync(13)));
    }

    [Fact]
    public async Task A_rate_in_another_unit_is_not_new_work()
    {
        var team = await CreateTeamAsync();
        await team.SetRateAsync(20);
        await team.ImportAsync(Team.WithIds + "1,ada,a,2025-11-03,2,30");
        await team.CloseAsync(11);
        await team.SetRateAsync(1.5m, "confirm=true", unit: "annotation");
        Assert.Equal(
            ["rate >1.5 30 annotation = 45 on 11-03:30", "rate 20> 2 hour = -40 on 11-03:2"],
            Changes(await team.StatementAsync(12))
        );
    }

    [Fact]
    public async Task A_month_that_was_closed_without_days_explains_rates_but_guesses_nothing()
    {
        var team = await CloseNovemberAsync();
        await team.Stores.Database.RowsAsync(
            "UPDATE control.pay_lines SET days = NULL WHERE tenant = $1",
            _ => 0,
            team.Tenant
        );
        Assert.Null((await team.StatementAsync(11))["lines"]![0]!["first_day"]);
        await team.SetRateAsync(41.15m, "confirm=true", from: "11-27");
        Assert.Equal(["rate 38.5>41.15 13.83 hour = 36.64 on unknown days"], Changes(await team.StatementAsync(12)));
        await team.WorkAsync("11-29 09:00", 60);
        Assert.Equal(
            ["work >38.5 -13.83 hour = -532.46 on unknown days", "work >41.15 14.83 hour = 610.25 on unknown days"],
            Changes(await team.StatementAsync(12))
        );
    }

    [Fact]
    public async Task An_erasure_removes_the_days_of_frozen_lines()
    {
        var team = await CloseNovemberAsync();
        await team.EraseAsync("ada?from=2025-11-03T00:00:00Z&to=2025-11-04T00:00:00Z");
        Assert.Null((await team.ExpectAsync(11, 898.21m, "ada a 83988 × 38.5 = 898.21"))["lines"]![0]!["first_day"]);
        Assert.Empty(Changes(await team.StatementAsync(12)));
    }

    [Fact]
    public async Task The_months_that_a_first_closing_skips_are_listed_and_then_marked()
    {
        var team = await CreateTeamAsync();
        await team.SetRateAsync(10);
        await team.ImportAsync(Team.Hours + "ada,a,2025-08-01,1");
        await team.ImportAsync(Team.Hours + "ada,a,2025-10-31,2\nada,a,2025-11-01,4");
        var earlier = await team.ListAsync("pay/months/2025-11/earlier");
        Assert.Equal([("2025-08", 10), ("2025-10", 20)], earlier.Select(m => ($"{m["month"]}", (decimal)m["total"]!)));
        Assert.False((bool)(await team.StatementAsync(10))["is_before_first_closing"]!);
        Assert.False((bool)(await team.CloseAsync(11))["is_before_first_closing"]!);
        Assert.True((bool)(await team.StatementAsync(10))["is_before_first_closing"]!);
    }

    [Fact]
    public async Task People_with_the_same_name_get_distinct_labels_and_no_merge_suggestion()
    {
        var team = await CreateTeamAsync("rmb");
        await team.SetRateAsync(10);
        await team.ImportAsync(Namesakes + "E03,Mei,a,2025-11-03,1\nE01,张伟,a,2025-12-01,1");
        static string[] Labels(JsonNode report) => [.. report["people"]!.AsArray().Select(p => $"{p!["user_label"]}")];
        Assert.Equal(["Mei", "张伟 (E01)", "张伟 (E02)"], Labels(await team.StatementAsync(11)));
        Assert.Equal(["张伟 (E01)"], Labels(await team.StatementAsync(12)));
        Assert.Equal(
            ["张伟 (E02)"],
            Labels(await team.OkAsync("GET", $"stats/timesheet/summary?{Team.November}&user_id=E02"))
        );
        Assert.Empty(await team.ListAsync("team/suggestions"));

        await team.ImportAsync("user_id,user_name,project,date,hours\nX7,Mei,a,2025-12-02,1");
        Assert.Single(await team.ListAsync("team/suggestions"));
        await team.MergeAsync("X7", "E03");
        Assert.Equal(["Mei", "张伟 (E01)"], Labels(await team.StatementAsync(12)));
    }

    [Fact]
    public async Task The_workbook_has_its_table_first_and_then_names_and_amounts()
    {
        var team = await CreateTeamAsync();
        await team.SetRateAsync(10);
        await team.ImportAsync(Namesakes + "007,=1+1,a,2025-11-03,1.5");
        using var request = new HttpRequestMessage(
            HttpMethod.Get,
            new Uri(team.Url, "api/v1/pay/months/2025-11?format=xlsx")
        )
        {
            Headers = { { "X-API-Key", TeamHosts.Keys["admin"].Text }, { "X-Tenant", team.Tenant } },
        };
        using var response = await PipelineUnderTest.Http.SendAsync(request);
        await using var file = new ZipArchive(await response.Content.ReadAsStreamAsync());

        Assert.Equal(
            ["Table", "Pay 2025-11"],
            Find("workbook", "sheet").Select(sheet => sheet.Attribute("name")!.Value)
        );
        Assert.StartsWith("'kind|'user_id|'user_name|", Rows(1)[0], StringComparison.Ordinal);
        Assert.Equal(
            ["'=1+1|15|1.5||'007", "'张伟 (E01)|20|2||'E01", "'张伟 (E02)|30|3||'E02", "'Total|65|6.5|0|"],
            Rows(2)[1..5]
        );

        List<XElement> Find(string part, string name)
        {
            using var xml = file.GetEntry($"xl/{part}.xml")!.Open();
            return [.. XDocument.Load(xml).Descendants().Where(element => element.Name.LocalName == name)];
        }

        // Text cells get a leading apostrophe, to distinguish them from numbers.
        string[] Rows(int sheet) =>
            [
                .. from row in Find($"worksheets/sheet{sheet}", "row")
                select string.Join(
                    '|',
                    row.Elements().Select(c => c.Attribute("t")?.Value == "inlineStr" ? $"'{c.Value}" : c.Value)
                ),
            ];
    }
}
