using System.Text;
using Microsoft.AspNetCore.WebUtilities;
using Pipeline.Features.Imports;
using Pipeline.Features.Imports.Labels;
using Pipeline.Features.Imports.Publishing;
using Pipeline.Features.Imports.Spreadsheets;
using Pipeline.Features.Tests.Imports.Uploads;
using Pipeline.Features.Tests.Pay.Statements;
using Pipeline.Helpers.Fuzzing;
using Pipeline.Helpers.Imports;
using static Pipeline.Features.Tests.Labels.LabelImportCalls;

namespace Pipeline.Features.Tests.Labels;

public class LabelTableTests
{
    const string Header = "worker,task,label\n",
        Project = "default_project_id=p";

    static IImporter Importer(string query = "")
    {
        Assert.Null(new TableImporter().Configure(QueryHelpers.ParseQuery($"{Project}&{query}"), out var importer));
        return importer;
    }

    [Theory]
    [InlineData(Header + "a,1,cat\nb,1,\nworker,task,label\na,1,dog", "a 1 label=dog", "skip_answers=true")]
    [InlineData(Header + "7.0,1.0,1.0\nb,1,TRUE\nc,1,[noise]", "7 1 label=1; b 1 label=true; c 1 label=[noise]")]
    [InlineData(Header + "a,1,\"['y', 'x']\"\nb,1,N/A", "a 1 label=x|y")]
    [InlineData("Export\n\nRater;Item;Question;Answer\na;1;q;x\na;1;r;y", "a 1 q=x; a 1 r=y")]
    [InlineData(Header + "a,1E+01,２\nb,#REF!,x\nc,1,#DIV/0!", "a 10 label=2")]
    [InlineData("question,worker,answer\n1,a,x", "a 1 label=x")]
    [InlineData("worker,task,label,truth\na,1,0,1\nb,1,1,1", "a 1 label=0; s:nobody 1 Gold label=1; b 1 label=1")]
    [InlineData("worker,task,label,is_gold\na,1,0,1\nb,1,1,0", "a 1 Gold label=0; b 1 label=1")]
    [InlineData("worker,task,label,gold\na,1,cat,yes\nb,1,dog,", "a 1 Gold label=cat; b 1 label=dog")]
    [InlineData("task,truth\n1,cat", "s:nobody 1 Gold label=cat")]
    [InlineData("""{"worker":"a","task":1,"labels":["y",1.0]}""", "a 1 label=1|y")]
    [InlineData("""[{"worker":"a","task":1,"spans":[[0,4,"PER"]]}]""", "a 1 spans=PER")]
    [InlineData("worker,task,boxes\na,1,\"[[1,2,3,4,'car']]\"\nb,1,[]", "a 1 boxes=car; b 1 boxes=")]
    [InlineData("worker,task,Mood\na,1,good", "a 1 mood=good", "label=Mood")]
    [InlineData(
        "worker,task,label,time\na,1,x,2025-11-04\na,1,y,2025-11-03",
        "a 1 label=x",
        "labels_only=true&skip_answers=true"
    )]
    [InlineData("worker,task,Mood\na,1,good", "missing_column")]
    [InlineData(Header + "a,1,x", "unknown_column", "gold=right")]
    [InlineData("worker,task,label,label\na,1,x,y", "ambiguous_table")]
    [InlineData(Header + "a,1,it is red\nb,1,it is red\na,2,it is big\nb,2,it is big", "ambiguous_table")]
    [InlineData("task,truth\n1,今天的天气真的非常好\n2,明天的天气可能不太好", "ambiguous_table")]
    [InlineData(Header + "a,1,it is red\na,2,it is big", "a 1 label=it is red; a 2 label=it is big", "label=label")]
    [InlineData(Header + "a,1,not a cat\na,2,not a cat", "a 1 label=not a cat; a 2 label=not a cat")]
    [InlineData("id,question,worker,answer\n1,q,a,x", "ambiguous_table")]
    [InlineData("id,question,worker,answer\n1,q,a,x", "a 1 q=x", "task_id=id")]
    [InlineData("id,question,worker,answer\n1,q,a,x", "a q label=x", "task_id=question")]
    [InlineData("user,task,category,hours\na,1,x,2", "missing_column")]
    [InlineData("user,task,category,hours\na,1,x,2", "missing_column", "label=category")]
    [InlineData("user,task,category,hours\na,1,x,2", "a 1 label=x", "labels_only=true")]
    public async Task A_label_table_adds_no_work(string table, string expected, string query = "")
    {
        var read = await ReadAsync(Importer(query), table);

        Assert.Equal((expected, 0), (read.Text, read.WorkEvents));
    }

    [Theory]
    [InlineData("user,task,date,hours,labels,category\na,1,2025-11-03,1,35,review", "")]
    [InlineData("user,task,date,hours,label\na,1,2025-11-03,1,cat", "a 1 label=cat")]
    [InlineData("""{"labels":["x"],"user":"a","task":1,"date":"2025-11-03","hours":1}""", "a 1 label=x")]
    [InlineData("user,task,date,hours,response\na,1,2025-11-03,1,hello", "")]
    public async Task A_work_table_is_still_imported_as_work(string table, string expected)
    {
        var read = await ReadAsync(Importer(), table);

        Assert.Equal((expected, 1), (read.Text, read.Session.Account.Reconcile().Counted.Hours));
    }

    [Theory]
    [InlineData(Header + "a,1,cat\nb,1,Cat", "similar_names")]
    [InlineData(Header + "a,1,1\nb,1,-1", "")]
    [InlineData(Header + "a,1,N/A", "blank_label")]
    public async Task A_label_table_that_may_be_misread_gets_a_warning(string table, string expected) =>
        Assert.Equal(
            expected,
            string.Join(' ', (await ReadAsync(Importer(), table)).Session.Warnings.Select(w => w.Reason))
        );

    [Fact]
    public async Task Labels_are_read_from_a_workbook()
    {
        var workbook = TestWorkbook.Of(
            TestWorkbook.Row("worker", "task", "label"),
            TestWorkbook.Row("a", "t", TestWorkbook.Number("1.0"))
        );

        Assert.Equal("a t label=1", (await ReadAsync(Importer(), workbook)).Text);
    }

    static IEnumerable<string> Rows(params string[] lines) => lines.Select(line => TestWorkbook.Row(line.Split(',')));

    [Fact]
    public async Task A_later_sheet_with_work_takes_precedence_over_a_sheet_with_labels()
    {
        var workbook = new TestWorkbook()
            .Sheet("Tasks", Rows("user,task,category", "a,1,x"))
            .Sheet("Week", Rows("姓名,日期,工时", "a,2025-11-03,2"));

        var read = await ReadAsync(Importer(), workbook.ToBytes());

        Assert.Equal(("", 2), (read.Text, read.Session.Account.Reconcile().Counted.Hours));
    }

    [Fact]
    public async Task While_labels_are_off_a_timesheet_keeps_its_error()
    {
        var workbook = new TestWorkbook()
            .Sheet("Week", Rows("user,hours", "a,2"))
            .Sheet("Tasks", Rows("user,task,category", "a,1,x"));

        Assert.Equal("missing_column", (await ReadAsync(Importer(), workbook.ToBytes(), hasLabels: false)).Problem);
    }

    [Fact]
    public async Task Task_content_is_hashed()
    {
        var table = $"question,worker,answer\nIs 7 odd?,a,x\nIs 7  odd?,b,x\n{new string('z', 200)},c,x\nTask 7,d,x";

        Assert.Matches(
            @"^a (text-\w{16}) label=x; b \1 label=x; c text-\w{16} label=x; d Task 7 label=x$",
            (await ReadAsync(Importer(), table)).Text
        );
    }

    [Theory]
    [InlineData("admin")]
    [InlineData("producer")]
    public async Task A_question_about_labels_stops_the_work_too_and_a_dry_run_shows_both(string role)
    {
        const string Table = "user,project,task,date,hours,label\nada,p,1,2025-11-03,1,cat\nada,p,1,2025-11-04,2,dog";
        var team = await TeamWithLabelsAsync("table");
        var sender = team with { Role = role };

        (await sender.SendAsync("POST", "sources", Table)).AssertProblem(400, "ambiguous_table");
        var preview = await sender.PreviewAsync(Table);

        Assert.Equal(
            ("skip_answers", 1),
            ((string?)preview["question"]!["parameter"], (int)preview["labels"]!["accepted"]!)
        );
        Assert.Equal(0, await team.HoursAsync());
        await sender.ImportAsync(Table, "skip_answers=true");
        Assert.Equal(3, await team.HoursAsync());
    }

    [Fact]
    public async Task Labels_replace_work_only_on_request()
    {
        var team = await TeamWithLabelsAsync("table");
        var query = $"{Project}&replace={await team.ImportAsync($"{Team.Hours}ada,p,2025-11-03,2")}";

        (await team.SendAsync("POST", $"sources?{query}", $"{Header}ada,1,cat")).AssertProblem(
            400,
            "nothing_to_import"
        );
        Assert.Equal(2, await team.HoursAsync());

        await team.ImportAsync($"{Header}ada,1,cat", $"{query}&labels_only=true");
        Assert.Equal(0, await team.HoursAsync());
    }

    [Fact]
    public async Task An_undated_label_does_not_return_after_the_erasure_of_a_range()
    {
        var team = await TeamWithLabelsAsync("table");
        await team.ImportAsync($"{Header}ada,1,cat", Project);
        await team.ImportAsync($"{Header}ada,1,dog", Project);
        await team.EraseAsync("ada?from=2025-11-01T00:00:00Z");

        Assert.Equal("0 0 0 1", LabelCounts(await team.PreviewAsync($"{Header}ada,1,dog", Project)));
    }

    [Fact]
    public async Task Malformed_labels_get_a_warning_with_their_row()
    {
        var read = await ReadAsync(Importer(), $"{Header},1,x\na,2,['x'\na,3,{new string('x', 257)}\na,4,x");

        Assert.Equal("a 4 label=x", read.Text);
        Assert.Equal(3, read.Session.Warnings.Count);
        Assert.All(read.Session.Warnings, (w, i) =>
            Assert.Contains($"row {i + 2}", w.Detail, StringComparison.Ordinal)
        );
    }

    [Fact]
    public Task Any_label_table_is_imported_or_rejected() =>
        Fuzz.StreamAsync(
            (
                (string[])
                    [
                        "rater,task,label,truth,date\na,1,\"['x', 2]\",y,2025-11-03\n",
                        """[{"worker":"a","task":1,"boxes":[[0,4,1,1,"x"]],"is_gold":true}]""",
                    ]
            ).Select(Encoding.UTF8.GetBytes),
            async body => await ReadAsync(Importer(), body) is { Problem: null, Text.Length: > 0 },
            inputs: 100
        );

    [Fact]
    public async Task A_corrected_file_wins_even_if_the_earlier_one_is_still_in_Kafka()
    {
        var team = await TeamWithLabelsAsync("table");
        static string Table(string label) => $"{Header}ada,1,{label}\nben,1,cat";
        await team.SendAsync("POST", $"sources?{Project}", Table("cat"));
        await team.SendAsync("POST", $"sources?{Project}", Table("dog"));

        var last = await team.OkAsync("POST", $"sources?{Project}", Table("cat"));

        Assert.Equal("1 1 0 0", LabelCounts(last));
        Assert.Equal("2 1", Team.Fields(await team.OnlyQuestionAsync(), "labels agreement"));
        Assert.Equal("0 2 0 0", LabelCounts(await team.OkAsync("POST", $"sources?{Project}", Table("cat"))));
        Assert.All(await team.ListAsync("imports"), i =>
            Assert.Equal("0 0 2", Team.Fields(i["totals"], "rows events labels"))
        );
    }

    [Fact]
    public async Task A_table_of_several_chunks_is_counted_and_stored_once()
    {
        var team = await TeamWithLabelsAsync("table");
        var table = Header + string.Concat(Enumerable.Range(0, 9000).Select(i => $"w{i % 2},{i / 2},cat\n"));

        Assert.Equal("9000 0 0 0", LabelCounts(await team.PreviewAsync(table, Project)));
        Assert.Equal("9000 0 0 0", LabelCounts(await team.OkAsync("POST", $"sources?{Project}", table)));
        Assert.Equal("0 9000 0 0", LabelCounts(await team.OkAsync("POST", $"sources?{Project}", table)));
    }

    [Fact]
    public async Task A_delivery_that_fails_in_the_background_stops_the_import()
    {
        var session = new ImportSession("default", "s", (_, _, _) => throw new DeliveryFailedException("No Kafka."));
        session.TurnLabelsOn(null);
        var labels = session.Labels!;
        labels.Add(new ImportedLabel("key", session.ReceivedAt, "ada", "p", new("1", []), "row 2"));

        await Assert.ThrowsAsync<DeliveryFailedException>(() =>
            labels.AddUnorderedAsync(() => labels.DeliverAsync(TestContext.Current.CancellationToken))
        );
        Assert.Equal(0, labels.Counts.Accepted);
    }

    [Fact]
    public async Task Undo_and_replace_remove_the_labels_that_no_other_file_has()
    {
        var team = await TeamWithLabelsAsync("table");
        var first = await team.ImportAsync($"{Header}ada,1,cat\nben,1,cat", Project);
        var second = await team.ImportAsync($"{Header}ada,1,cat\ncy,1,dog", Project);

        await team.UndoAsync(first);
        Assert.Equal("2 0", Team.Fields(await team.OnlyQuestionAsync(), "labels agreement"));

        await team.ImportAsync($"{Header}ada,1,cat\nben,1,cat", $"{Project}&replace={second}");
        Assert.Equal("2 1", Team.Fields(await team.OnlyQuestionAsync(), "labels agreement"));
    }

    [Fact]
    public async Task A_backfill_adds_only_labels_and_none_of_an_erased_person()
    {
        const string Table = "user,project,task,date,hours,label\nada,p,1,2025-11-03,1,cat\nben,p,1,2025-11-03,2,dog";
        var team = await Team.CreateAsync();
        await team.ImportAsync(Table);
        await team.EraseAsync("ada");
        var off = await team.PreviewAsync(Table);
        await team.OkAsync("PUT", "label-sources/table");

        var on = await team.OkAsync("POST", "sources", Table);

        const string Work = "accepted already_known totals reconciliation changes warnings";
        Assert.False(off.AsObject().ContainsKey("labels"));
        Assert.Equal(Team.Fields(off, Work), Team.Fields(on, Work));
        Assert.Equal(("1 0 0 1", 2), (LabelCounts(on), await team.HoursAsync()));
        Assert.Equal("0 0 0 1", LabelCounts(await team.PreviewAsync($"{Header}ada,2,cat", Project)));
    }
}
