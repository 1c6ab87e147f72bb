using Pipeline.Contracts.Events;
using Pipeline.Features.Imports;
using Pipeline.Helpers.Imports;

namespace Pipeline.Unit.Tests.Features.Imports.Suggestions;

/// <summary>A table whose answers would be replaced or left out gets a question, and stores nothing.</summary>
public sealed class LabelDoubtTests
{
    static readonly string[] Systems = ["north", "south", "west"];

    static Task<Imported> ImportAsync(string table, string query = "") =>
        TableUnderTest.ImportAsync(table, $"default_project_id=p&{query}", hasLabels: true);

    /// <summary>Checks that the table gets a question, and that each choice settles it.</summary>
    /// <returns>The parameter of the question, and each choice's parameters with the labels that they give.</returns>
    static async Task<string> AnswerAsync(string table, string query = "")
    {
        var asked = await ImportAsync(table, query);
        Assert.True(asked is { Problem.Code: "ambiguous_table", Events: [] }, asked.Text);
        var fields = asked.Problem.Extensions.ToDictionary();
        Assert.Equal(["choices", "header", "sample", "columns"], fields.Keys);
        List<string> results = [asked.Problem.Parameter!];
        foreach (var choice in (IReadOnlyList<ImportChoice>)fields["choices"])
        {
            var added = string.Join('&', choice.Parameters.Select(p => $"{p.Key}={p.Value}"));
            var result = await ImportAsync(table, $"{query}&{added}");
            Assert.True(result.Problem is null, $"{added}: {result.Text}");
            Assert.DoesNotContain("labels_not_read", result.Warnings);
            results.Add($"{added} {result.Events.Count(e => e.Type == EventType.Label)}");
        }
        return string.Join("; ", results);
    }

    /// <summary>Three raters agree on each of three systems' outputs for each of eight prompts.</summary>
    /// <param name="raterOf">The rater's number, from the prompt, the system and the position among the three.</param>
    static string RateOutputs(Func<int, int, int, int> raterOf) =>
        "created_at,worker_id,prompt_id,team,fluency,adequacy\n"
        + string.Join(
            '\n',
            from prompt in Enumerable.Range(0, 8)
            from system in Enumerable.Range(0, 3)
            from turn in Enumerable.Range(0, 3)
            select $"2026-11-16 {10 + prompt}:{system}{turn}:00,w{raterOf(prompt, system, turn)},{prompt},{Systems[system]},"
                + $"{1 + ((prompt + system) % 5)},{1 + ((prompt + (2 * system)) % 4)}"
        );

    static string AnswerQuestions(string questions) =>
        $"user_id,post_id,{questions}\n"
        + string.Join(
            '\n',
            from post in Enumerable.Range(0, 6)
            from rater in Enumerable.Range(0, 3)
            select $"r{rater},post{post},{(post + rater) % 2},{(post + (rater / 2)) % 2},{post / 3}"
        );

    [Fact]
    public async Task A_suggestion_that_would_replace_answers_says_so()
    {
        // The last rater of the second system is also the first of the third.
        var table = RateOutputs((prompt, system, turn) => prompt + (system * 3) + turn - (system / 2));
        const string Query = "labels_only=true&question_columns=fluency,adequacy";

        var suggestion = (await TableUnderTest.ImportAsync(table, hasLabels: true)).Suggestion!;
        var merged = await ImportAsync(table, $"{Query}&task_id=prompt_id&task_columns=");
        var apart = await ImportAsync(table, $"{Query}&task_columns=prompt_id,team");

        Assert.Contains(suggestion.Doubts, doubt => doubt.Reason == "ambiguous_table");
        Assert.True(suggestion.Totals.LabelsLeftOut >= 16, $"{suggestion.Totals}");
        Assert.Contains("(rows 8, 17, 26", merged.Problem?.Detail, StringComparison.Ordinal);
        Assert.Equal((144, 0), (apart.Events.Count, apart.Warnings.Count()));
    }

    [Theory]
    [InlineData("question_columns=fluency,adequacy", 144)]
    [InlineData("question_columns=team,fluency,adequacy", 216)]
    [InlineData("label=fluency", 72)]
    public async Task A_second_column_of_the_task_gets_a_question_although_no_answer_is_replaced(
        string query,
        int labels
    ) =>
        Assert.Equal(
            $"task_columns; task_columns=prompt_id,team {labels}; task_columns= {labels}",
            await AnswerAsync(
                RateOutputs((_, system, turn) => (system * 3) + turn),
                $"labels_only=true&task_id=prompt_id&{query}"
            )
        );

    [Fact]
    public async Task A_second_column_of_the_task_is_named_although_each_task_lacks_one_of_its_values()
    {
        var rows = RateOutputs((_, system, turn) => (system * 3) + turn).Split('\n');
        var table = string.Join('\n', rows.Where((_, i) => i == 0 || (i - 1) / 3 % 3 != (i - 1) / 9 % 3));

        var result = await ImportAsync(table, "labels_only=true&task_id=prompt_id&question_columns=fluency,adequacy");

        Assert.Equal("task_columns", result.Problem?.Parameter);
    }

    [Theory]
    [InlineData("worker,task,label\na,1,x\nb,1,x\nc,1,x\nd,1,x\na,1,y", "skip_answers; skip_answers=true 4")]
    [InlineData("worker,task,label,gold\na,1,x,x\nb,1,x,y", "skip_answers; skip_answers=true 3")]
    [InlineData(
        "worker,task,aspect,rating\na,1,tone,5\na,1,sense,1",
        "skip_answers; question=aspect 2; skip_answers=true 1"
    )]
    [InlineData(
        "worker,task,sent_no,label\na,d,1,x\na,d,2,y\na,e,1,y\nb,d,1,x",
        "skip_answers; task_columns=task,sent_no 4; skip_answers=true 3"
    )]
    [InlineData(
        "worker,task,label,label_2\na,1,x,y\nb,1,y,x",
        "label; question_columns=label,label_2 4; label=label 2; label=label_2 2"
    )]
    [InlineData(
        "worker,task,label,score\na,1,x,3\nb,1,x,4",
        "label; question_columns=label,score 4; label=label 2; label=score 2"
    )]
    public async Task Each_choice_settles_the_question_about_a_label_table(string table, string expected) =>
        Assert.Equal(expected, await AnswerAsync(table));

    [Theory]
    [InlineData(
        "user,task,date,hours,label\na,1,2025-11-03,1,x\na,1,2025-11-04,1,y",
        "skip_answers; skip_answers=true 1"
    )]
    [InlineData(
        "user,task,date,hours,status,label\na,1,2025-11-03,1,done,x\nb,1,,,todo,y",
        "skip_answers; labels_only=true 2; skip_answers=true 1"
    )]
    [InlineData("worker,id,label,date\na,1,x,2025-11-03", "task_columns; label= 0")]
    [InlineData(
        "user,task,date,minutes,label\na,1,2025-11-03,1,it is red\na,2,2025-11-03,2,it is big",
        "label; label=label 2; label= 0"
    )]
    [InlineData(
        "user,task,date,minutes,label,gold\na,1,2025-11-03,1,x,it is red\na,2,2025-11-03,2,y,it is big",
        "gold; gold= 2; label= 0"
    )]
    [InlineData(
        "HITId,AssignmentId,WorkerId,SubmitTime,Answer.mood\nh,1,a,2026-11-16 10:00,x\nh,2,b,2026-11-16 10:00,y",
        "label; label=Answer.mood 2; label= 0"
    )]
    public async Task No_work_is_stored_until_the_question_about_its_labels_is_settled(string table, string expected)
    {
        Assert.Equal(expected, await AnswerAsync(table, "time_zone=UTC"));
        Assert.Null((await TableUnderTest.ImportAsync(table, "default_project_id=p&time_zone=UTC")).Problem);
    }

    [Theory]
    [InlineData("worker,task,label,gold\na,1,x,x\nb,1,y,x\nb,1,y,x", 3)]
    [InlineData("user,task,date,hours,category,notes\na,1,2025-11-03,2,review,ok\nb,1,2025-11-03,3,boxes,slow", 0)]
    [InlineData("user,task,date,minutes,category\na,1,2025-11-03,2,box\nb,1,2025-11-03,3,line", 0)]
    [InlineData("user,task,date,minutes,status\na,1,2025-11-03,2,submitted\nb,1,2025-11-03,3,accepted", 0)]
    [InlineData("user,task,date,minutes,device\na,1,2025-11-03,2,pen\nb,1,2025-11-03,3,mouse", 0)]
    [InlineData("user,task,date,hours,label\na,1,2025-11-03,1,x\nb,1,never,1,y", 1)]
    public async Task A_table_that_loses_no_answer_unnoticed_gets_no_question(string table, int labels)
    {
        var result = await ImportAsync(table);

        Assert.Equal((null, labels), (result.Problem, result.Events.Count(e => e.Type == EventType.Label)));
    }

    [Fact]
    public async Task Gold_that_each_row_of_a_task_repeats_is_not_left_out()
    {
        var labels = (await ImportAsync("worker,task,label,gold\na,1,x,x\nb,1,y,x\nc,1,y,x")).Session.Labels!.Counts;

        Assert.Equal((4, 4, 0), (labels.InFile, labels.Accepted, labels.LeftOut.Count));
    }

    [Theory]
    [InlineData("helpful,category_1,category_2")]
    [InlineData("category_1,category_2,category_3")]
    [InlineData("type1,type2,type3")]
    public async Task A_numbered_question_on_which_all_agree_is_suggested(string questions) =>
        Assert.Equal(54, (await ImportAsync(AnswerQuestions(questions))).Suggestion!.Totals.Labels);

    [Theory]
    [InlineData("helpful,rude,spam_type", "question_columns=helpful,rude")]
    [InlineData("Kategorie 1,Kategorie 2,Kategorie 3", "question_columns=Kategorie 1,Kategorie 2")]
    [InlineData("rater1,rater2,rater3", "user_columns=rater1,rater2&task_columns=user_id,post_id")]
    public async Task A_column_of_answers_that_the_parameters_leave_out_is_named_in_the_report(
        string questions,
        string query
    )
    {
        var result = await ImportAsync(AnswerQuestions(questions), $"labels_only=true&task_id=post_id&{query}");

        var warning = result.Session.Warnings.Single(w => w.Reason == "unused_answers");
        Assert.Contains($": {questions.Split(',')[2]}.", warning.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("helpful,rude,batch_id", "question_columns=helpful,rude")]
    [InlineData("helpful,rude,majority", "question_columns=helpful,rude")]
    [InlineData("label,confidence,difficulty", "")]
    public async Task A_column_that_describes_the_task_gets_no_warning(string columns, string query)
    {
        var result = await ImportAsync(AnswerQuestions(columns), $"labels_only=true&task_id=post_id&{query}");

        Assert.Equal((null, 0), (result.Problem, result.Warnings.Count()));
    }
}
