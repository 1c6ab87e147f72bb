using Pipeline.Contracts.Labels;
using Pipeline.Features.Imports.LabelStudio;
using Pipeline.Features.Tests.Imports.Uploads;
using Pipeline.Features.Tests.Pay.Statements;
using static Pipeline.Features.Tests.Labels.LabelCalls;
using static Pipeline.Features.Tests.Labels.LabelImportCalls;

namespace Pipeline.Features.Tests.Labels;

/// <summary>Every answer is either compared or reported with the reason why it isn't.</summary>
public class NotComparedTests
{
    /// <summary>A project with two tasks, both annotated under the same login.</summary>
    static string Copy(int project, string secondClass) =>
        string.Join(
            '\n',
            ((string[])["cat", secondClass]).Select(
                (choice, task) =>
                    $$"""
                        {"id":{{project}}{{task}},"project":{{project}},"data":{"text":"text {{task}}"},"annotations":[
                        {"id":{{project}}{{task}},"completed_by":1,"created_at":"2025-11-0{{project}}T09:00:00Z","lead_time":5,
                        "result":[{"type":"choices","from_name":"animal","value":{"choices":["{{choice}}"]} }]}]}
                        """
            )
        );

    [Fact]
    public async Task An_empty_list_means_that_no_class_applies()
    {
        var team = await TeamWithLabelsAsync("table");
        await team.ImportAsync(
            "worker,task,label\nada,1,[]\nben,1,['tax']\nada,2,['tax']\nben,2,['tax']",
            "default_project_id=p"
        );

        Assert.Equal("4 0.5", Team.Fields(await team.OnlyQuestionAsync(), "labels agreement"));
        Assert.Equal(
            "1 [] true",
            Team.Fields((await team.OkAsync("GET", "stats/projects/p/consensus"))[0], "task_id consensus is_tied")
        );
    }

    [Fact]
    public async Task Project_copies_under_one_login_are_compared_only_after_importing_them_as_separate_sources()
    {
        var team = await TeamWithLabelsAsync("label-studio");
        var import = await team.ImportAsync($"{Copy(1, "dog")}\n{Copy(2, "cat")}");
        await team.OkAsync(
            "PATCH",
            "projects/label-studio:1/label-settings",
            """{"linked_project_ids": ["label-studio:2"]}"""
        );

        var leftOut = Assert.Single((await team.AgreementAsync("label-studio:1"))["not_compared"]!.AsArray());
        Assert.Equal("animal same_user 2", Team.Fields(leftOut, "question reason answers"));

        await team.UndoAsync(import);
        Assert.Equal("labels_off", Team.Warnings(await team.PreviewAsync(Copy(1, "dog"), "source=ada")));
        foreach (var (source, file) in new[] { ("ada", Copy(1, "dog")), ("ben", Copy(2, "cat")) })
        {
            await team.OkAsync("PUT", $"label-sources/{source}");
            Assert.Empty(Team.Warnings(await team.OkAsync("POST", $"sources?source={source}", file)));
        }
        await team.OkAsync("PATCH", "projects/ada:1/label-settings", """{"linked_project_ids": ["ben:2"]}""");
        Assert.Equal("4 0.5", Team.Fields(await team.OnlyQuestionAsync("ada:1"), "labels agreement"));
    }

    [Fact]
    public async Task Only_a_file_with_labels_gets_the_labels_off_warning()
    {
        var polygons = Copy(1, "dog").Replace("choices", "polygonlabels", StringComparison.Ordinal);
        var webhook = File.ReadAllLines(RecordingPath("06", "webhooks.ndjson"))[2];

        foreach (var body in (string[])[polygons, webhook])
        {
            var read = await ReadAsync(
                new LabelStudioImporter(),
                System.Text.Encoding.UTF8.GetBytes(body),
                hasLabels: false
            );
            Assert.NotEmpty(read.Work);
            Assert.Empty(read.Session.Warnings);
        }
    }

    [Fact]
    public async Task Every_stored_answer_is_counted_or_has_a_reason()
    {
        var (team, random) = (await Team.CreateAsync(), CurrentTest.NewRandom());
        T Any<T>(params T[] options) => options[random.Next(options.Length)];
        var box = new LabelRegion(0, 0, 5, 5, "car");
        LabelAnswer Choices(string question, params string[][] options) =>
            new(question, AnswerKind.Choices) { Choices = Any(options), NotCompared = Any(0, 0, 0, 0, 1) };
        LabelAnswer Answer(string question) =>
            (question, random.Next(12)) switch
            {
                (_, 0) => new(question, AnswerKind.Other),
                (_, 1) => new(question, AnswerKind.Spans),
                ("class", _) => Choices(question, ["a"], ["b"], ["a", "b"], [], [""]),
                ("stars", _) => Choices(question, ["1"], ["2"], ["3"], ["4"], ["5"], ["5.5"], ["unsure"], []),
                _ => new(question, AnswerKind.Boxes)
                {
                    Regions = Any<LabelRegion[]>([], [box], [box with { X = 9 }], [box with { Width = 0 }]),
                    NotCompared = Any(0, 0, 1),
                },
            };
        var (events, stored) = (new List<object>(), new Dictionary<string, int>());
        for (var minute = 0; minute < 900; minute++)
        {
            var (task, user, project) = (
                $"{random.Next(50)}",
                Any("ada", "ben", "cy", "di", "tool:nobody"),
                Any("p", "copy")
            );
            var submission = Any(null, $"{task}-{random.Next(4)}");
            // A whole label that omits the boxes would add an empty answer.
            string[] questions = Any<string[]>(["class"], ["stars"], ["boxes", "stars"], ["boxes", "class", "stars"]);
            var label = random.Next(20) switch
            {
                0 => new Label(submission is null ? task : Any(task, Label.AnyTask), [])
                {
                    Role = LabelRole.Withdrawal,
                },
                1 => new Label(task, [.. questions.Select(Answer)]) { Role = LabelRole.Model },
                _ => new Label(task, [.. questions.Select(Answer)]) { IsPartial = questions.Length < 3 },
            };
            events.Add((label with { SubmissionId = submission }).By(user, minute, project));
            foreach (var answer in label.Role == LabelRole.Annotation ? label.Answers : [])
                stored[answer.Question] = stored.GetValueOrDefault(answer.Question) + 1;
        }
        events.Add(PayCalls.Step("ada", "p", PayCalls.At("11-03T09:00"), "submit", "1"));
        events.Add(PayCalls.Step("lead", "p", PayCalls.At("11-03T20:00"), "delete", "1"));
        foreach (var batch in events.Chunk(500))
            await team.TrackAsync(batch);
        await team.TasksCountedAsync();
        await team.OkAsync("PATCH", "projects/p/label-settings", """{"linked_project_ids": ["copy"]}""");

        var result = await team.AgreementAsync();

        int Sum(string list, string field, string question) =>
            result[list]!
                .AsArray()
                .Where(item => (string?)item!["question"] == question)
                .Sum(item => (int)item![field]!);
        Assert.All(stored, answers =>
            Assert.Equal(
                answers.Value,
                Sum("questions", "labels", answers.Key) + Sum("not_compared", "answers", answers.Key)
            )
        );
        Assert.Equal(
            "blank deleted not_a_number other_kind replaced same_user system_user unsupported",
            string.Join(
                ' ',
                result["not_compared"]!
                    .AsArray()
                    .Select(item => (string)item!["reason"]!)
                    .Distinct()
                    .Order(StringComparer.Ordinal)
            )
        );
    }
}
