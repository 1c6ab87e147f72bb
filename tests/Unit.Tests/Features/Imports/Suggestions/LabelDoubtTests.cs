using Pipeline.Helpers.Imports;

namespace Pipeline.Unit.Tests.Features.Imports.Suggestions;

/// <summary>Answers that are replaced or left out get a warning, however the columns were chosen.</summary>
public sealed class LabelDoubtTests
{
    static readonly string[] Systems = ["north", "south", "west"];

    static Task<Imported> ImportAsync(string table, string query = "") =>
        TableUnderTest.ImportAsync(table, $"default_project_id=p&{query}", hasLabels: true);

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
    public async Task Answers_that_later_ones_replace_are_counted_in_a_warning_although_they_have_times()
    {
        // The last rater of the second system is also the first of the third.
        var table = RateOutputs((prompt, system, turn) => prompt + (system * 3) + turn - (system / 2));
        const string Query = "labels_only=true&question_columns=fluency,adequacy";

        var suggestion = (await TableUnderTest.ImportAsync(table, hasLabels: true)).Suggestion!;
        var merged = await ImportAsync(table, $"{Query}&task_id=prompt_id");
        var apart = await ImportAsync(table, $"{Query}&task_columns=prompt_id,team");

        Assert.Superset(
            new HashSet<string> { "merged_tasks", "replaced_labels" },
            suggestion.Doubts.Select(d => d.Reason).ToHashSet()
        );
        Assert.True(suggestion.Totals.LabelsLeftOut >= 16, $"{suggestion.Totals}");
        Assert.Contains(
            "16 of the answers, in rows 7, 16, 25",
            merged.Session.Warnings.Single(w => w.Reason == "replaced_labels").Detail,
            StringComparison.Ordinal
        );
        Assert.Equal((144, 0), (apart.Events.Count, apart.Warnings.Count()));
    }

    [Theory]
    [InlineData("question_columns=fluency,adequacy")]
    [InlineData("question_columns=team,fluency,adequacy")]
    [InlineData("label=fluency")]
    public async Task A_second_column_of_the_task_is_named_although_no_answer_is_replaced(string query)
    {
        var table = RateOutputs((_, system, turn) => (system * 3) + turn);

        var result = await ImportAsync(table, $"labels_only=true&task_id=prompt_id&{query}");

        Assert.Contains(
            "column team",
            result.Session.Warnings.Single(w => w.Reason == "merged_tasks").Detail,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_second_column_of_the_task_is_named_although_each_task_lacks_one_of_its_values()
    {
        var rows = RateOutputs((_, system, turn) => (system * 3) + turn).Split('\n');
        var table = string.Join('\n', rows.Where((_, i) => i == 0 || (i - 1) / 3 % 3 != (i - 1) / 9 % 3));

        var result = await ImportAsync(table, "labels_only=true&task_id=prompt_id&question_columns=fluency,adequacy");

        Assert.Contains(result.Session.Warnings, w => w.Reason == "merged_tasks");
    }

    [Fact]
    public async Task One_correction_with_a_later_time_gets_no_warning()
    {
        var result = await ImportAsync(
            "worker,task,a,b,timestamp\nw,1,x,x,2026-11-16 10:00\nw,1,y,y,2026-11-16 11:00\nv,1,y,x,2026-11-16 11:00",
            "labels_only=true&question_columns=a,b"
        );

        Assert.Equal((4, 0), (result.Events.Count, result.Warnings.Count()));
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
    public async Task A_column_of_answers_that_is_left_out_is_named_in_the_report(string questions, string query)
    {
        var result = await ImportAsync(AnswerQuestions(questions), $"labels_only=true&task_id=post_id&{query}");

        var warning = result.Session.Warnings.Single(w => w.Reason == "unused_answers");
        Assert.Contains(
            $": {questions.Split(',')[2]}. This leaves out their cells, 18 ",
            warning.Detail,
            StringComparison.Ordinal
        );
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
