using System.Text;
using Pipeline.Contracts.Events;
using Pipeline.Contracts.Labels;
using Pipeline.Helpers.Imports;

namespace Pipeline.Unit.Tests.Features.Imports.Suggestions;

/// <summary>Label files in other layouts get one suggestion, and every answer in them is accounted for.</summary>
public sealed class LabelSuggestionTests
{
    const string Header = "worker,task,label\n";

    static Task<Imported> ImportAsync(string table, string query = "default_project_id=p") =>
        TableUnderTest.ImportAsync(table, query, hasLabels: true);

    [Theory]
    [InlineData("worker,sentence_no,rating\na,1,5\nb,1,4", "task_id", "a 1 label=5; b 1 label=4")]
    [InlineData("worker,task,Mood\na,1,good\nb,1,bad", "label", "a 1 mood=good; b 1 mood=bad")]
    [InlineData(
        "item,rater1,rater2\n1,x,x\n2,y,NA",
        "user_columns",
        "rater1 1 label=x; rater2 1 label=x; rater1 2 label=y"
    )]
    [InlineData(
        "id,annotator_1,annotator_2,gold\n1,x,y,x",
        "user_columns",
        "table:nobody 1 label=x; annotator_1 1 label=x; annotator_2 1 label=y"
    )]
    [InlineData(
        "text,Kim,Lee\nt1,x,x\nt2,y,x",
        "user_columns",
        "Kim t1 label=x; Lee t1 label=x; Kim t2 label=y; Lee t2 label=x"
    )]
    [InlineData(
        "p,p\nq,p\n,q",
        "user_columns",
        "1 row-1 label=p; 2 row-1 label=p; 1 row-2 label=q; 2 row-2 label=p; 2 row-3 label=q"
    )]
    [InlineData(
        "item,tone_1,sense_1,tone_2,sense_2\nt,4,x,4,x",
        "user_columns",
        "1 t tone=4; 1 t sense=x; 2 t tone=4; 2 t sense=x"
    )]
    [InlineData(
        "question_id,turn,winner1,winner2\n8,1,p,p\n8,1,q,q",
        "user_columns",
        "winner1 row-1 label=p; winner2 row-1 label=p; winner1 row-2 label=q; winner2 row-2 label=q"
    )]
    [InlineData("rater,image_order,image_id,calm_h\na,1,i,5\nb,2,i,4", "label", "a i calm h=5; b i calm h=4")]
    [InlineData(
        "rater,item,p,a_effort,r\na,1,0,1,1\nb,1,1,0,1",
        "label",
        "a 1 p=0; a 1 a effort=1; a 1 r=1; b 1 p=1; b 1 a effort=0; b 1 r=1"
    )]
    [InlineData(
        "rater,text_no,aspect,rating\na,1,tone,5\na,1,sense,4\nb,1,tone,3",
        "task_id",
        "a 1 tone=5; a 1 sense=4; b 1 tone=3"
    )]
    [InlineData(
        "worker,comment,answer\na,19,1\nb,19,0\na,27,1\nb,27,1",
        "task_id",
        "a 19 label=1; b 19 label=0; a 27 label=1; b 27 label=1"
    )]
    [InlineData(
        "rater,image,condition,site\na,1,wet,s\nb,1,dry,s\na,2,dry,t\nb,2,dry,t",
        "label",
        "a 1 condition=wet; b 1 condition=dry; a 2 condition=dry; b 2 condition=dry"
    )]
    [InlineData(
        "item,label_1,label_2,label_all\n1,x,x,x\n2,y,x,y",
        "user_columns",
        "label_1 1 label=x; label_2 1 label=x; label_1 2 label=y; label_2 2 label=x"
    )]
    [InlineData(
        "user_name,user_id,item,val\na,7,1,x\nb,,1,y\na,7,2,y\nb,,2,y",
        "label",
        "a 1 val=x; b 1 val=y; a 2 val=y; b 2 val=y"
    )]
    [InlineData(
        "email,trial_id,rating_stimulus,rating_score\na,t,p,53\na,t,q,39\nb,t,p,50\nb,t,q,9\na,u,p,1\nb,u,p,2",
        "task_id",
        "a t/p rating score=53; a t/q rating score=39; b t/p rating score=50; b t/q rating score=9; a u/p rating score=1; b u/p rating score=2"
    )]
    [InlineData(
        "item,Anna K,Anna M,Ben\n1,x,x,x\n2,y,x,y",
        "user_columns",
        "Anna K 1 label=x; Anna M 1 label=x; Ben 1 label=x; Anna K 2 label=y; Anna M 2 label=x; Ben 2 label=y"
    )]
    [InlineData("w7,23,0\nw8,23,1\nw7,24,0\nw8,24,0", "task_id", "w7 23 3=0; w8 23 3=1; w7 24 3=0; w8 24 3=0")]
    [InlineData(
        "id,annotator,label,answer\n1,a,SPAM,accept\n1,b,SPAM,reject",
        "label",
        "a 1 label=accept; b 1 label=reject"
    )]
    [InlineData(
        "worker,task,label,answer\na,1,x,x\nb,1,x,y\na,2,y,y",
        "label",
        "table:nobody 1 label=x; a 1 label=x; b 1 label=y; table:nobody 2 label=y; a 2 label=y"
    )]
    [InlineData(
        "rater,item,fluency,tone\na,1,5,1\nb,1,4,2",
        "label",
        "a 1 fluency=5; a 1 tone=1; b 1 fluency=4; b 1 tone=2"
    )]
    [InlineData("""{"_input_hash":7,"label":"SPAM","answer":"reject"}""", "task_id", "Unknown 7 label=reject")]
    public async Task A_table_that_cannot_be_read_gets_a_suggestion(string table, string parameter, string labels)
    {
        var first = await ImportAsync(table);
        Assert.True(first is { Problem.Status: 400, Suggestion: not null, Events: [] }, first.Text);

        var second = await ImportAsync(table, first.SuggestedQuery);

        // The gold of a task comes from its last row.
        Assert.Equal(
            (parameter, string.Join("; ", labels.Split("; ").Order())),
            (first.Problem!.Parameter, string.Join("; ", LabelsIn(second).Split("; ").Order()))
        );
        Assert.Equal(second.Events.Count, first.Suggestion!.Totals.Labels);
        Assert.Null(second.Suggestion);
    }

    [Theory]
    [InlineData(Header + "a,1,red#blue\nb,1,blue#red", "joined_classes", "a 1 label=blue|red; b 1 label=blue|red")]
    [InlineData(Header + "a,1,1\nb,1,NA\nc,1,None", "missing_values", "a 1 label=1")]
    [InlineData("worker,task,aspect,rating\na,1,tone,5\na,1,sense,1", "unused_question", "a 1 tone=5; a 1 sense=1")]
    [InlineData(
        "worker,task,sent_no,label\na,d,1,x\na,d,2,y\na,e,1,y\nb,d,1,x",
        "unused_task",
        "a d/1 label=x; a d/2 label=y; a e/1 label=y; b d/1 label=x"
    )]
    [InlineData(
        "id,worker,tweet_id,label\n1,a,7,x\n2,b,7,y\n3,a,8,x\n4,b,8,x",
        "unused_task",
        "a 7 label=x; b 7 label=y; a 8 label=x; b 8 label=x"
    )]
    public async Task A_table_that_may_be_misread_gets_a_warning_and_a_suggestion(
        string table,
        string warning,
        string labels
    )
    {
        var first = await ImportAsync(table, "default_project_id=p&skip_answers=true");
        Assert.Contains(warning, first.Warnings);

        var second = await ImportAsync(table, first.SuggestedQuery);

        Assert.Equal(labels, LabelsIn(second));
        Assert.Empty(second.Warnings);
    }

    [Theory]
    [InlineData(Header + "a,1,\"red\nblue\"\nb,1,red", "a 1 label=blue|red; b 1 label=red")]
    [InlineData(Header + "a,1,None\nb,1,cat", "a 1 label=None; b 1 label=cat")]
    [InlineData(Header + "a,1,\"Yes, fully\"\nb,1,\"No, never\"", "a 1 label=Yes, fully; b 1 label=No, never")]
    [InlineData("worker,task,label,category\na,1,x,news\nb,1,y,news", "a 1 label=x; b 1 label=y")]
    [InlineData("worker,task,label,decision\na,1,x,accept\nb,1,y,reject", "a 1 label=x; b 1 label=y")]
    [InlineData("worker,task,label,confidence\na,1,x,1\nb,1,x,2", "a 1 label=x; b 1 label=x")]
    public async Task A_clear_table_gets_no_suggestion(string table, string labels)
    {
        var result = await ImportAsync(table);

        Assert.Equal((labels, null, 0), (LabelsIn(result), result.Suggestion, result.Warnings.Count()));
    }

    [Theory]
    [InlineData("rater,item,overall_score,tone_score\na,1,5,x\nb,1,5,y\na,2,3,x\nb,2,3,x", "overall_score")]
    [InlineData("rater,item_no,condition,rating\na,1,tone,5\nb,1,tone,4\nc,1,sense,1", "condition")]
    public async Task An_unused_column_that_could_change_the_result_is_listed_as_a_doubt(string table, string column) =>
        Assert.Contains((await ImportAsync(table)).Suggestion!.Doubts, doubt =>
            doubt.Detail.Contains(column, StringComparison.Ordinal)
        );

    [Fact]
    public async Task An_empty_worker_cell_does_not_make_sessions_count_as_people()
    {
        var result = await ImportAsync(
            "worker,session_id,item,val\na,s1,1,x\na,s1,2,y\na,s2,3,x\na,s2,4,y\nb,s3,1,x\n,s4,2,y"
        );

        Assert.Equal(2, result.Suggestion!.Totals.People);
    }

    [Fact]
    public async Task The_error_for_answers_without_a_task_asks_for_the_task_and_not_for_a_timestamp()
    {
        var result = await ImportAsync("worker,label\na,x\nb,y\na,y\nb,y");

        Assert.Contains("which task", result.Problem?.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Selecting_columns_by_number_does_not_treat_the_first_row_as_a_header()
    {
        const string Table = "w7,23,0,1\nw8,23,1,1\nw7,24,0,0\nw8,24,0,0";

        var first = await ImportAsync(Table, "default_project_id=p&user_id=1&task_id=2&label=3&gold=4");

        Assert.Equal("header_row", first.Problem?.Parameter);
        Assert.Equal((6, 2), (first.Suggestion!.Totals.Labels, first.Suggestion.Totals.People));
    }

    [Theory]
    [InlineData("user_columns=a,c", "unknown_column")]
    [InlineData("user_columns=a,b&label=a", "invalid_parameter")]
    [InlineData("question_columns=a&gold=b", "invalid_parameter")]
    [InlineData("user_columns=a,b&person_in_name=first", "ambiguous_table")]
    [InlineData("label_separator=ab", "invalid_parameter")]
    [InlineData("header_row=-1", "invalid_parameter")]
    [InlineData("header_row=9", "invalid_table")]
    public async Task Parameters_that_do_not_fit_are_rejected(string query, string code) =>
        Assert.Equal(
            code,
            (await ImportAsync("item,a,b\n1,x,y", $"default_project_id=p&labels_only=true&{query}")).Problem?.Code
        );

    [Theory]
    [InlineData(1, "label=a&gold=b&labels_only=true", 2)]
    [InlineData(2, "user_columns=a,b,c&labels_only=true", 3)]
    [InlineData(3, "question_columns=a,b,c&labels_only=true", 3)]
    [InlineData(4, "question_columns=a,b,c", 3)]
    public async Task Every_answer_is_counted_or_left_out_with_a_reason(int seed, string query, int columns)
    {
        var random = new Random(seed);
        string Any(params string[] choices) => choices[random.Next(choices.Length)];
        string Answer() => Any("x", "y", "", "N/A", "NA", "#REF!", "[]", "['x'");
        var rows = Enumerable
            .Range(0, 300)
            .Select(_ =>
                (string[])
                    [
                        Any("ada", "bo", "", "Total"),
                        $"{random.Next(40)}",
                        Any("2026-11-16", "never"),
                        Answer(),
                        Answer(),
                        Answer(),
                    ]
            )
            .ToList();
        var table = $"worker,task,date,a,b,c\n{string.Join('\n', rows.Select(row => string.Join(',', row)))}";

        var result = await ImportAsync(
            table,
            $"default_project_id=p&no_label=NA&skip_answers=true&task_columns=&{query}"
        );

        var labels = result.Session.Labels!.Counts;
        int RepeatedGold() =>
            rows.Where(row => row[0] != "Total" && row[4] is not ("" or "N/A" or "NA"))
                .GroupBy(row => row[1], row => row[4])
                .Sum(task => task.Count(gold => gold == task.Last()) - 1);
        var filled = rows.Sum(row => row.Skip(3).Take(columns).Count(cell => cell.Length > 0));
        Assert.Equal(labels.InFile, labels.Accepted + labels.Rejected + labels.LeftOut.Sum(part => part.Labels));
        Assert.Equal(filled, labels.InFile + (query.Contains("gold=", StringComparison.Ordinal) ? RepeatedGold() : 0));
        Assert.Equal(labels.Accepted, result.Events.Count(e => e.Type == EventType.Label));
        Assert.Equal(rows.Count, result.Session.Account.Reconcile().InFile.Rows);
    }

    /// <summary>Lists the person, task and answer of each label.</summary>
    static string LabelsIn(Imported result) =>
        result.Problem is not null
            ? result.Text
            : string.Join(
                "; ",
                from e in result.Events
                where e.Type == EventType.Label
                let label = LabelReader.Read(Encoding.UTF8.GetBytes(e.Data.ToJsonString()))
                select $"{e.UserId} {label.TaskId} {label.Answers[0].Question}={string.Join('|', label.Answers[0].Choices)}"
            );
}
