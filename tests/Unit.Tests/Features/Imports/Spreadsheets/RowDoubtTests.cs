using System.Text.Json.Nodes;
using Pipeline.Helpers.Imports;
using static Pipeline.Helpers.Imports.TableUnderTest;

namespace Pipeline.Unit.Tests.Features.Imports.Spreadsheets;

/// <summary>Rows that may be paid wrongly are held, and reported with their numbers and hours.</summary>
public sealed class RowDoubtTests
{
    const string Defaults = "default_project_id=p&default_user_id=ada";

    static readonly string[] Reasons = ["shared_rows", "paid_time_off", "stray_date", "status_not_used"];

    /// <summary>Each doubt's reason, with its hours and rows.</summary>
    static string DoubtsIn(Imported result) =>
        result.Problem is not null
            ? result.Text
            : string.Join(
                "; ",
                from held in result.Session.Account.Reconcile().LeftOut
                where Reasons.Contains(held.Reason)
                select $"{held.Reason} {held.Hours} h in {held.Where}"
            );

    static Task<Imported> ImportPeopleAsync(IEnumerable<string> names) =>
        ImportAsync(
            $"Name,Date,Hours\n{string.Join('\n', names.Select(name => $"\"{name}\",2026-11-16,2"))}",
            Defaults
        );

    static Task<Imported> ImportDatesAsync(IEnumerable<string> dates) =>
        ImportAsync($"Date,Hours\n{string.Join('\n', dates.Select(date => $"{date},6"))}", Defaults);

    [Theory]
    [InlineData("Ana Voss & Ben Ito")]
    [InlineData("Cy & Di")]
    [InlineData("Cy and Di")]
    [InlineData("Cy und Di")]
    [InlineData("Cy; Di")]
    [InlineData("Cy/Di")]
    [InlineData("Cy, Di, Ed")]
    [InlineData("Cy Lo, Di Wu")]
    [InlineData("Ana Voss, Cy")]
    [InlineData("Voss, Ito")]
    [InlineData("ana+ben")]
    [InlineData("Ana y Ben")]
    [InlineData("Ana Voss ja Ben Ito")]
    [InlineData("Олег и Анна")]
    [InlineData("张伟、王芳")]
    [InlineData("张伟和李娜")]
    [InlineData("张伟 李娜")]
    [InlineData("All")]
    [InlineData("Whole team")]
    [InlineData("alle")]
    [InlineData("Toute l'équipe")]
    [InlineData("Todos")]
    [InlineData("Все")]
    [InlineData("全员")]
    public async Task A_row_of_several_people_is_held(string name)
    {
        var result = await ImportPeopleAsync(["Ana Voss", "Ben Ito", "李娜", name]);

        Assert.Equal(
            ("shared_rows 2 h in row 5", 6),
            (DoubtsIn(result), result.Session.Account.Reconcile().Counted.Hours)
        );
    }

    [Theory]
    [InlineData("Smith, John|Smith, Jane|García López, José María")]
    [InlineData("Ana Voss|Ben Ito|Cy Lo|Smith, John|King, Martin, Jr.")]
    [InlineData("Anne-Marie|Anne|Marie|Anne Marie|O'Neil|Allen|Alla|Al")]
    [InlineData("José Ortega y Gasset|Maria Costa e Silva|Raj s/o Kumar|Ana Voss|Ben Ito|Cy Lo")]
    [InlineData("ada+work@example.com|bo@example.com|Team Lead|R&D")]
    [InlineData("Sales/Ana|Sales/Ben")]
    [InlineData("王和平|山田 太郎|山田 花子|ジョン・スミス|李娜|张伟|王芳|刘洋")]
    public async Task The_name_of_one_person_is_not_held(string names) =>
        Assert.Equal("", DoubtsIn(await ImportPeopleAsync(names.Split('|'))));

    [Theory]
    [InlineData("Type", "Absence")]
    [InlineData("Activity", "Sick")]
    [InlineData("Activity", "Unpaid leave")]
    [InlineData("Note", "Vacation (half day)")]
    [InlineData("Project", "Public holiday")]
    [InlineData("Task", "Lunch break")]
    [InlineData("Activity", "Off")]
    [InlineData("Activity", "Day off")]
    [InlineData("Activity", "Rest day")]
    [InlineData("Activity", "Bereavement leave")]
    [InlineData("Note", "Sick - flu")]
    [InlineData("Note", "Vacation day 1")]
    [InlineData("Art", "01 Urlaub")]
    [InlineData("Art", "01 - Urlaub")]
    [InlineData("Art", "Krank")]
    [InlineData("Hours type", "Urlaub")]
    [InlineData("Motif", "Congés payés")]
    [InlineData("Tipo", "Vacaciones")]
    [InlineData("Tipo", "Férias")]
    [InlineData("Soort", "Ziek")]
    [InlineData("Rodzaj", "Urlop")]
    [InlineData("Вид", "Больничный")]
    [InlineData("备注", "請假")]
    [InlineData("区分", "有給休暇")]
    [InlineData("구분", "연차")]
    public async Task Time_off_is_held(string column, string cell)
    {
        var result = await ImportAsync(
            $"Date,{column},Hours\n2026-11-16,Lanes,4\n2026-11-17,{cell},3\n2026-11-18,Signs,5\n2026-11-19,Signs,2\n2026-11-20,{cell},0.5\n2026-11-21,Signs,1",
            Defaults
        );

        Assert.Equal(("paid_time_off 3.5 h in rows 3, 6", 12), (DoubtsIn(result), Imported.HoursOf(result)));
    }

    [Theory]
    [InlineData("2026-12-01 2026-12-02 3.21.2026 2026-12-04", "6 h in row 4")]
    [InlineData("2025-12-01 2026-12-02 2026-12-03", "6 h in row 2")]
    [InlineData("2026-03-02 2026-03-03 2026-03-04 2026-12-05", "6 h in row 5")]
    [InlineData(
        "2025-01-05 2025-01-06 2026-01-07 2026-01-08 2026-01-20 2026-02-02 2026-02-20 2026-03-01",
        "12 h in rows 2-3"
    )]
    public async Task A_date_far_from_all_others_is_held(string dates, string rows) =>
        Assert.Equal($"stray_date {rows}", DoubtsIn(await ImportDatesAsync(dates.Split(' '))));

    [Theory]
    [InlineData("01-05 12-20")]
    [InlineData("01-05 05-05 09-05")]
    [InlineData("01-31 03-31 06-30 09-30 12-30")]
    [InlineData("01-05 01-06 04-06 04-07 04-08 04-09 08-03 08-04 08-05 08-06 12-01")]
    [InlineData("06-01 06-02 06-03 11-02 11-03 11-04")]
    [InlineData("10-30 12-01 12-02 12-03")]
    public async Task Dates_that_are_spread_out_are_not_held(string days) =>
        Assert.Equal("", DoubtsIn(await ImportDatesAsync(days.Split(' ').Select(day => $"2026-{day}"))));

    [Fact]
    public async Task A_sheet_that_covers_a_year_is_not_held()
    {
        var days = Enumerable.Range(0, 300).Append(360).Select(day => $"{new DateOnly(2026, 1, 1).AddDays(day):O}");

        Assert.Equal("", DoubtsIn(await ImportDatesAsync(days)));
    }

    [Theory]
    [InlineData("Project,Hours", "R&D,8")]
    [InlineData("Project,Hours,Note", "Holiday campaign,8,Labeled the sick leave forms")]
    [InlineData("Hours,Note", "8,Weekend")]
    [InlineData("Hours,Note", "8,Lunch 12:00-12:30")]
    [InlineData("Hours,Note", "8,Pause: 30 min")]
    [InlineData("Hours,Note", "8,1h lunch")]
    [InlineData("Project,Hours", "Holiday 2026,8")]
    [InlineData("Project,Hours", "Semester 1,8")]
    [InlineData("Hours,Note", "8,Kick-off")]
    [InlineData("Hours,Note", "8,Off-road scenes")]
    [InlineData("Hours,Type", "8,Vacation")]
    [InlineData("Seconds,Label", "20,holiday")]
    [InlineData("Start,End,Break,Break type", "9:00,17:00,30,Lunch")]
    [InlineData("Start,End,Planned start,Planned end", "13:00,17:00,08:00,12:00")]
    [InlineData("Start,End,Regular,Total", "9:00,17:00,7:30,8:00")]
    [InlineData("Start,End,Start 2,End 2,Hours", "08:00,11:00,12:00,16:00,7")]
    [InlineData("Start,End,Review start,Review end", "09:00,11:00,2026-11-17 12:00,2026-11-17 13:00")]
    [InlineData("Start,End,Clip start,Clip end", "10:00:00,10:00:30,00:05:00,00:20:00")]
    [InlineData("Hours,Shift", "7.5,09:00-17:00")]
    [InlineData("Hours,Minuten", "0.75,45")]
    [InlineData("Hours,Minuten", "2,120")]
    [InlineData("Hours,Hours 1,Hours 2", "7,3,4")]
    public async Task An_ordinary_row_is_not_held(string header, string cells) =>
        Assert.Equal("", DoubtsIn(await ImportAsync($"Date,{header}\n2026-11-16,{cells}", Defaults)));

    [Fact]
    public async Task The_template_and_the_tables_of_earlier_releases_are_not_held()
    {
        var template = await ImportAsync(
            await File.ReadAllBytesAsync(Path.Combine(Repository.Root, "src/Console/public/template.xlsx"))
        );
        var header = (IReadOnlyList<string>)template.Problem!.Extensions.Single(e => e.Name == "header").Value;
        List<Imported> results = [await ImportAsync($"{string.Join(',', header)}\nAda,Streets,2026-11-16,7.5,120")];
        foreach (var path in Directory.EnumerateFiles(Repository.Fixture(""), "*", SearchOption.AllDirectories))
            if (Path.GetExtension(path) is ".csv" or ".tsv" or ".xlsx")
                results.Add(await ImportAsync(await File.ReadAllBytesAsync(path), Defaults));
        foreach (var name in (string[])["legacy-table-ids.ndjson", "table-ids-0.2.0.ndjson"])
        foreach (var pinned in File.ReadLines(Repository.Fixture(name)).Select(line => JsonNode.Parse(line)!))
            results.Add(await ImportAsync((string)pinned["table"]!, (string)pinned["query"]!));

        results.RemoveAll(result => result.Problem is not null);
        Assert.True(results.Count > 30, $"Only {results.Count} tables were read.");
        Assert.All(results, result => Assert.Equal("", DoubtsIn(result)));
    }
}
