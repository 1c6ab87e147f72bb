using Pipeline.Helpers.Imports;
using static Pipeline.Helpers.Imports.TableUnderTest;
using static Pipeline.Helpers.Imports.TestWorkbook;

namespace Pipeline.Unit.Tests.Features.Imports.Suggestions;

/// <summary>
/// A timesheet whose column names aren't recognized gets one suggestion, and the suggested parameters import it
/// correctly.
/// </summary>
public sealed class WorkSuggestionTests
{
    const string Streets = "default_project_id=streets";

    [Theory]
    // Column names in other languages
    [InlineData("Person;Datum;Dauer (h)\nada;16.11.2026;4,00\nada;17.11.2026;7,50", "ada 11.5")]
    [InlineData("Kto,Dzień,Godziny,Opis\nada,2026-11-16,2,a\nbo,2026-11-16,3,b", "ada 2, bo 3")]
    [InlineData("Nombre,Fecha,Entrada,Salida\nada,16/11/2026,9:00,17:30", "ada 8.5")]
    [InlineData("Wer;Tag;Von;Bis;Pause;Dauer\nada;16.11.2026;9:00;17:00;0:30;7:30", "ada 7.5")]
    [InlineData("Wer;Tag;Von;Bis;Pause\nada;16.11.2026;9.00;17.00;30\nada;17.11.2026;8.30;12.00;", "ada 11")]
    [InlineData("氏名,日付,開始,終了,休憩\nada,2026/11/16,9:00,18:00,1:00", "ada 8")]
    [InlineData("Nom;Date;Temps\nada;2026-11-16;2 heures\nada;2026-11-17;1h30\nada;2026-11-18;30 mn", "ada 4")]
    // Meaningless or missing column names
    [InlineData("a,b,c\nada,2026-11-16,2.5\nada,2026-11-17,4\nbo,2026-11-16,1\nbo,2026-11-17,8", "ada 6.5, bo 9")]
    [InlineData("ada,2026-11-16,09:00,12:00\nada,2026-11-17,22:00,02:00\nbo,2026-11-16,08:00,09:00", "ada 7, bo 1")]
    [InlineData("a,b,c,d,e,f\nada,2026-11-16,08:00,12:00,13:00,17:30", "ada 8.5")]
    [InlineData("a,b,c,d,e\nada,2026-11-16,09:00,17:00,08:00\nada,2026-11-17,09:30,15:00,05:30", "ada 13.5")]
    [InlineData("Report,,\nNovember,,\n\nq,w,e\nada,2026-11-16,90 min\nada,2026-11-17,2h", "ada 3.5")]
    [InlineData("""{"q":"ada","w":"2026-11-16T09:00:00Z","e":"2026-11-16T11:00:00Z"}""", "ada 2")]
    // Units, and columns that aren't the hours
    [InlineData("user,date,duration\nada,2026-11-16,90\nada,2026-11-17,240", "ada 5.5")]
    [InlineData("user,date,duration\nada,2026-11-16,5400\nada,2026-11-17,14400", "ada 5.5")]
    [InlineData("user,date,Zeit\nada,2026-11-16,9:00-12:30\nada,2026-11-17,22:00 - 01:00", "ada 6.5")]
    [InlineData("Wer,Datum,Woche,Soll,Stunden,Saldo\nada,2026-11-16,4,8,7,1\nada,2026-11-17,4,8,6,3", "ada 13")]
    [InlineData("Datum,Stunden,Teil\n2026-11-16,1,Plan\n2026-11-17,1,Plan\n2026-11-18,2,Plan/Test", "Unknown 4")]
    [InlineData("Name,Date,Shift\nada,2026-11-16,09:00-17:00", "ada 8")]
    [InlineData("Wer,Datum,Stunden,Wochenstunden\nada,2026-11-16,2,12", "ada 2")]
    [InlineData("Name,Date,Qwerty\nada,2026-11-16,4\nada,2026-11-17,7.5", "ada 11.5")]
    [InlineData("Timestamp,Name,How long?\n2026-11-16 17:00,ada,4\n2026-11-17 17:00,ada,7.5", "ada 11.5")]
    [InlineData(
        "Timestamp,Name,Date,Hours\n2026-12-01 17:00,ada,2026-11-16,4\n2026-12-01 17:01,ada,2026-11-17,7",
        "ada 11"
    )]
    [InlineData("Name,Date,Start,Stop\nada,261116,0900,1730\nada,261117,9,12", "ada 11.5")]
    [InlineData("Wer,Date,Hours,Number of similar tasks\nada,2026-11-16,2,80", "ada 2")]
    [InlineData("16.11.;30;lanes\n17.11.;90;signs", "Unknown 2")]
    [InlineData("date,block,hours\n2026-11-16,B1,2\n2026-11-17,B1,3", "Unknown 5")]
    [InlineData("Name,Date,Stunden\nada,2026-11-16,4\nada,2026-11-17,7.5", "ada 11.5")]
    [InlineData("Name,Date,Task,Stunden\nada,2026-11-16,lanes,4", "ada 4")]
    [InlineData("Wer,Date,Type,Hours\nada,2026-11-16,Remote,4", "ada 4")]
    // Ambiguous or missing values
    [InlineData("date,hours,note\n2026-11-16,2,drew the first lanes\n2026-11-17,3,drew some more lanes", "Unknown 5")]
    [InlineData("user,date,hours\nada,11/2/2026,2\nada,11/3/2026,3", "ada 5")]
    [InlineData("user,date,hours\nada,11/2,2\nada,11/30,3", "ada 5")]
    [InlineData("user,date,hours\nada,2026-11-16,1.250", "ada 1.25")]
    [InlineData("Wer,2026-11-16,2026-11-17\nada,8,7.5\nbo,4,", "ada 15.5, bo 4")]
    public async Task The_suggestion_gives_each_person_their_hours(string table, string hours)
    {
        var first = await ImportAsync(table, Streets);
        Assert.True(first is { Problem.Status: 400, Suggestion: not null, Events: [] }, first.Text);

        var second = await ImportAsync(table, first.SuggestedQuery);

        Assert.Equal((hours, 0), (HoursIn(second), second.Objects.Count()));
        Assert.All(second.Events, e => Assert.Equal(11, e.At.Month));
        var totals = first.Suggestion!.Totals;
        Assert.Equal(
            (second.Session.Account.Reconcile().Counted.Hours, hours.Split(", ").Length),
            (totals.Hours, totals.People)
        );
        Assert.Null(second.Suggestion);
    }

    [Theory]
    [InlineData("Wer,Zeitpunkt\nada,2026-11-16 8:20\nada,2026-11-16 17:40\nada,2026-11-17 8:10\nada,2026-11-17 17:50")]
    [InlineData("Datum,Ada,Bo\n2026-11-16,2,3\n2026-11-17,4,1")]
    [InlineData("date,Ada,Bo,task\n2026-11-16,0,1,a\n2026-11-17,0,0,b\n2026-11-18,2,1.5,c")]
    [InlineData("Tarea,Miembro,2026-10,2026-11,Total\na,,1,1,2\n,ada,1,1,2")]
    [InlineData("Wer,Woche,Stunden\nada,KW 47,38")]
    [InlineData("Wer,Datum,a,b,c,d,e,f\nada,2026-11-16,8:00,10:00,11:00,13:00,14:00,18:00")]
    [InlineData("Wer,Datum,Schicht\nada,2026-11-16,early\nada,2026-11-17,late")]
    [InlineData("Wer,Datum,Stunden\nada,2026-11-30,160\nbo,2026-11-30,152")]
    [InlineData("a,b\nx,y")]
    public async Task A_layout_that_cannot_be_read_gets_the_template_and_no_suggestion(string table)
    {
        var result = await ImportAsync(table, Streets);

        Assert.Null(result.Suggestion);
        Assert.Contains(("template", "/console/template.xlsx"), result.Problem!.Extensions);
    }

    [Theory]
    [InlineData("reaction_time", "2.3")]
    [InlineData("audio_duration", "1800")]
    [InlineData("time_zone", "8")]
    [InlineData("size", "30m")]
    [InlineData("reviewed_at", "2026-11-16 15:00")]
    [InlineData("secondary_label", "2")]
    public async Task A_list_of_annotations_with_another_time_is_imported_as_it_is(string column, string cell)
    {
        var result = await ImportAsync(
            $"user,timestamp,task_id,{column}\nJan van der Berg,2026-11-16 10:00,t1,{cell}",
            Streets
        );

        Assert.Equal((null, null, "Jan van der Berg"), (result.Problem, result.Suggestion, result.Events[0].UserId));
    }

    [Fact]
    public async Task An_unsorted_list_of_annotations_is_not_mistaken_for_clock_punches()
    {
        var random = new Random(1);
        var rows = Enumerable
            .Range(0, 1000)
            .Select(_ =>
                $"u{random.Next(10)},2026-11-{random.Next(10, 16)} {random.Next(8, 18)}:{random.Next(10, 60)}"
            );

        Assert.Equal(1000, (await ImportAsync($"user,timestamp\n{string.Join('\n', rows)}", Streets)).Objects.Count());
    }

    [Theory]
    [InlineData("Wer,Datum,Stunden\nada,2026-11-16,1\nada & bo,2026-11-17,2")]
    [InlineData("2026-11-16;1.5;MEET;Ada,Bo\n2026-11-17;2;CODE;Ada\n2026-11-18;2;CODE;Bo")]
    public async Task A_row_with_several_people_is_listed_as_a_doubt(string table) =>
        Assert.Contains((await ImportAsync(table)).Suggestion!.Doubts, doubt => doubt.Reason == "shared_rows");

    [Fact]
    public async Task Clock_punches_are_recognized_by_their_spacing()
    {
        const string Header = "Employee,Date/Time\n";
        static string Rows(string first, string second) =>
            $"ada,2026-11-16 {first}\nada,2026-11-16 {second}\nada,2026-11-17 {first}\nada,2026-11-17 {second}";

        var punches = await ImportAsync(Header + Rows("8:20", "17:40"), Streets);
        var annotations = await ImportAsync(Header + Rows("8:20", "8:21"), Streets);

        Assert.Equal(("clock_punches", 0), (punches.Session.Rejections[0].Reason, punches.Events.Count));
        Assert.Equal(4, annotations.Objects.Count());
    }

    [Theory]
    [InlineData("user,date,hours\nada,2026-11-16,2", "default_project_id")]
    [InlineData("First name,Last name,Date,Start,End,Lunch\nAda,Ng,2026-11-16,9:00,17:00,30", "default_project_id")]
    [InlineData("user,project,date,hours\nada,p,1/2/2026,2", "date_order")]
    public async Task Recognized_columns_get_no_suggested_parameter_that_could_change_row_keys(
        string table,
        string parameter
    ) => Assert.Equal([parameter], (await ImportAsync(table)).Suggestion!.Parameters.Keys);

    [Fact]
    public async Task Each_guess_is_listed_as_a_doubt_and_request_parameters_take_precedence()
    {
        const string Table = "a,b,c,d\nada,1/2/2026,2,3.5\nada,2/2/2026,4,1";

        var suggestion = (await ImportAsync(Table, "duration=d&time_zone=Asia/Shanghai")).Suggestion!;

        Assert.Equal(
            ("d", "Asia/Shanghai", 4.5),
            (suggestion.Parameters["duration"], suggestion.Parameters["time_zone"], suggestion.Totals.Hours)
        );
        Assert.Equal(
            ["date_order", "default_project_id", "duration_unit", "timestamp", "user_id"],
            suggestion.Doubts.Select(doubt => doubt.Parameter).OfType<string>().Order()
        );
    }

    [Fact]
    public async Task A_table_that_counts_its_objects_gets_the_suggestion_in_its_dry_run()
    {
        var result = await ImportAsync("Name,Date,Boxes,Stunden\nada,2026-11-16,8,2", $"{Streets}&dry_run=true");

        Assert.Equal((8, 2), (result.Objects.Count(), result.Suggestion!.Totals.Hours));
        Assert.Equal("duration", result.Session.Question?.Parameter);
    }

    [Fact]
    public async Task A_workbook_gets_the_suggestion_of_the_sheet_that_has_one()
    {
        var workbook = new TestWorkbook()
            .Sheet("Info", [Row("Hinweis", "Text"), Row("Bitte", "ausfüllen")])
            .Sheet("Zeiten", [Row("Wer", "Datum", "Stunden"), Row("ada", "2026-11-16", "8")])
            .ToBytes();

        var first = await ImportAsync(workbook, Streets);

        Assert.Equal("Zeiten", first.Suggestion!.Parameters["sheet"]);
        Assert.Equal("ada 8", HoursIn(await ImportAsync(workbook, first.SuggestedQuery)));
    }

    /// <summary>The table is longer than the rows that are profiled, and its columns come in any order.</summary>
    [Theory]
    [InlineData(1, 40)]
    [InlineData(2, 40)]
    [InlineData(3, 40)]
    [InlineData(4, 5200)]
    public async Task The_columns_of_a_random_timesheet_are_inferred_from_their_content_alone(int seed, int rows)
    {
        var random = new Random(seed);
        int[] order = [0, 1, 2, 3];
        random.Shuffle(order);
        var entries = Enumerable
            .Range(0, rows)
            .Select(i => (Person: i % 20, Day: i / 20, Hours: random.Next(1, 9) / 4.0))
            .ToList();
        var lines = entries.Select(e =>
        {
            string[] cells =
            [
                $"Ada {(char)('A' + e.Person)}ng",
                $"{new DateOnly(2026, 1, 1).AddDays(e.Day):O}",
                FormattableString.Invariant($"{e.Hours}"),
                $"drew the lanes of day {e.Day}",
            ];
            return string.Join(',', order.Select(column => cells[column]));
        });

        var totals = (await ImportAsync($"q,w,e,r\n{string.Join('\n', lines)}")).Suggestion!.Totals;

        Assert.Equal(
            (rows, entries.Sum(e => e.Hours), 20, 0L),
            (totals.Rows, totals.Hours, totals.People, totals.Objects)
        );
    }

    static string HoursIn(Imported result) =>
        result.Problem is not null
            ? result.Text
            : string.Join(
                ", ",
                result
                    .Events.GroupBy(e => e.UserId)
                    .Select(person =>
                        FormattableString.Invariant(
                            $"{person.Key} {Imported.HoursOf(result with { Events = [.. person] })}"
                        )
                    )
            );
}
