using System.Text.Json.Nodes;
using Pipeline.Features.Tests.Pay.Statements;
using static Pipeline.Features.Tests.Imports.Uploads.Team;

namespace Pipeline.Features.Tests.Imports.Uploads;

[Slow]
public sealed class RememberedSettingsTests
{
    const string Header = "Auftrag,Date,Hours,Stück\n",
        Sheet = Header + "lanes,2025-11-03,2,5\n",
        Columns = "count=Stück&project_id=Auftrag",
        All = "count=Stück&default_user_id=evelyn&project_id=Auftrag";

    /// <summary>The remembered settings in the response to a dry run, which may be an error.</summary>
    static async Task<string?> RecallAsync(Team team, string file, string query = "")
    {
        var response = JsonNode.Parse((await team.SendAsync("POST", $"sources?dry_run=true&{query}", file)).Text)!;
        return response["remembered_settings"] is JsonObject settings
            ? string.Join('&', settings.Select(s => $"{s.Key}={s.Value}").Order(StringComparer.Ordinal))
            : null;
    }

    [Fact]
    public async Task Another_lead_gets_the_columns_for_the_same_header_and_all_settings_for_the_same_file()
    {
        var team = await CreateAsync();
        var other = team with { Role = "events,team" };
        var id = await team.ImportAsync(Sheet, $"{All}&file_name=a.csv&api_key={TeamHosts.Keys["admin"].Text}");

        Assert.Equal(All, await RecallAsync(other, Sheet));
        Assert.Equal("0 1 0 0", Counts(await other.PreviewAsync(Sheet, All)));
        Assert.Equal(Columns, await RecallAsync(other, Header + "signs,2025-12-01,3,1"));
        Assert.Equal(Columns, await RecallAsync(other, Header + "signs,2025-12-01,3,1", All));
        Assert.Null(await RecallAsync(other, Sheet.Replace("Stück", "Anzahl")));
        Assert.Null(await RecallAsync(await CreateAsync(), Sheet));

        await team.UndoAsync(id);
        Assert.Null(await RecallAsync(other, Sheet));
    }

    [Fact]
    public async Task Remembered_settings_never_change_an_import_and_a_producer_neither_gets_nor_sets_them()
    {
        const string Plain = "Name,Project,Date,Hours,Stück\nada,p,2025-11-0";
        var team = await CreateAsync();
        var producer = team with { Role = "producer" };
        await team.ImportAsync(Plain + "3,2,5", "count=Stück");

        var script = await team.OkAsync("POST", "sources", Plain + "4,2,5");
        await producer.ImportAsync(Plain + "5,2,5", "duration=Stück&duration_unit=h");

        Assert.Equal(
            ("2 0", null),
            (Fields(script["reconciliation"]!["counted"], "hours objects"), script["remembered_settings"])
        );
        Assert.Null(await RecallAsync(producer, Plain + "3,2,5"));
        Assert.Equal("count=Stück", await RecallAsync(team, Plain + "6,2,5"));
    }

    [Fact]
    public async Task An_erased_person_leaves_the_settings_and_does_not_return_with_the_file()
    {
        var team = await CreateAsync();
        await team.ImportAsync(Sheet, All);

        await team.EraseAsync("evelyn");
        Assert.Equal(Columns, await RecallAsync(team, Sheet));

        await team.ImportAsync(Sheet, All);
        Assert.Equal(Columns, await RecallAsync(team, Sheet));
    }
}
