using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Features.Imports.Labels.LabelStudio;
using Pipeline.Features.Imports.LabelStudio;
using Pipeline.Features.Tests.Imports.Uploads;
using Pipeline.Helpers.Fuzzing;
using static Pipeline.Features.Tests.Labels.LabelImportCalls;

namespace Pipeline.Features.Tests.Labels;

public class LabelStudioLabelTests
{
    const string Position = "'x':10,'y':20,'width':10,'height':60",
        Skip = "skip";

    static readonly LabelStudioImporter Importer = new("7");

    static string Result(string type, string value, string id = "", string name = "q") =>
        $$"""{'id':'{{id}}','from_name':'{{name}}','type':'{{type}}','value':{ {{value}} } }""";

    static string Box(string position = Position, string id = "") =>
        Result("rectanglelabels", $"{position},'rectanglelabels':['Car']", id);

    static string Span(int start, int end) =>
        Result("labels", $"'start':{start},'end':{end},'text':'secret','labels':['A']");

    /// <summary>A task with one annotation for each result, by different people.</summary>
    static string Export(params string[] results)
    {
        var annotations = results.Select(
            (result, i) =>
                $$"""
                    {'id':{{i}},'completed_by':{{i}},'created_at':'2025-11-03T09:00:00Z','lead_time':5,
                    'was_cancelled':{{(result == Skip ? "true,'result':[]" : $"false,'result':[{result}]")}} }
                    """
        );
        return $$"""
            [{'id':1,'project':7,'data':{'text':'secret'},'created_at':'2025-11-01T09:00:00Z',
            'updated_at':'2025-11-03T09:00:01Z','total_annotations':{{results.Count(r => r != Skip)}},
            'annotations':[{{string.Join(',', annotations)}}]}]
            """.Replace('\'', '"');
    }

    /// <summary>The tasks that each poll of a recording returned, as files.</summary>
    static string[] Polls(string number) =>
        [
            .. File.ReadLines(RecordingPath(number, "polls.ndjson"))
                .Select(line => JsonNode.Parse(line)!["tasks"]!.ToJsonString())
                .Where(tasks => tasks != "[]"),
        ];

    [Fact]
    public async Task Exports_of_the_worked_examples_give_the_expected_agreement()
    {
        var described =
            $"{Box(id: "r")},{Result("choices", $"{Position},'choices':['Red']", "r", "color")},"
            + Result("textarea", $"{Position},'text':['secret']", "r", "note");
        var html = Result("labels", "'start':'/p[1]','end':'/p[1]','startOffset':1,'endOffset':4,'labels':['A']");
        (string Export, double Agreement, string Counts)[] examples =
        [
            (Export("", "", Box(), Skip), 1 / 3.0, "3 0"),
            (Export($"{Span(0, 10)},{Span(4, 14)}", $"{Span(1, 11)},{Span(0, 7)}"), (0.7 + (7 / 13.0)) / 2, "2 0"),
            (
                Export(
                    Box("'x':20,'y':20,'width':30,'height':20,'rotation':90"),
                    Box(),
                    Box("'x':20,'y':80,'width':-10,'height':-60")
                ),
                1,
                "2 1"
            ),
            (Export(Span(13, 23), Span(12, 22), html), 9 / 11.0, "2 1"),
            (Export(described, described), 1, "2 4"),
        ];
        await Task.WhenAll(
            examples.Select(async example =>
            {
                var team = await TeamWithLabelsAsync("label-studio");
                await team.ImportAsync(example.Export);

                var result = await team.AgreementAsync("label-studio:7");
                var notCompared = result["not_compared"]!.AsArray().Sum(question => (int)question!["count"]!);
                var compared = Assert.Single(result["questions"]!.AsArray())!;
                Assert.Equal(example.Agreement, (double)compared["agreement"]!, 1e-12);
                Assert.Equal(example.Counts, $"{compared["labels"]} {notCompared}");
                Assert.DoesNotContain((await ReadAsync(Importer, example.Export)).Labels, e =>
                    $"{e.Data}".Contains("secret", StringComparison.Ordinal)
                );
            })
        );
    }

    [Theory]
    [InlineData("choices", "'choices':['b','a']", "a|b")]
    [InlineData("taxonomy", "'taxonomy':[['Animal','Cat'],['Plant']]", "Animal > Cat|Plant")]
    [InlineData("rating", "'rating':4.0", "4")]
    [InlineData("number", "'number':2.5", "2.5")]
    [InlineData("labels", "'start':1,'end':2,'labels':['B','A']", "A + B")]
    [InlineData("labels", "'start':1.5,'end':2,'channel':0,'labels':['A']", "?")]
    [InlineData("labels", "'start':'1','end':'2','labels':['A']", "A")]
    [InlineData("polygonlabels", "'points':[[1,2]],'polygonlabels':['A']", "?")]
    [InlineData("textarea", "'text':['secret']", "?")]
    public async Task A_result_is_an_answer_or_is_not_compared(string type, string value, string expected) =>
        Assert.Equal($"s:0 1 q={expected}", (await ReadAsync(Importer, Export(Result(type, value)))).Text);

    [Theory]
    [InlineData("polygon", "'points':[[1,2],[3,4]],'closed':false")]
    [InlineData("vector", "'vertices':[{'x':1,'y':2},{'x':3,'y':4}],'closed':false")]
    [InlineData("bitmask", "'imageDataURL':'data:image/png;base64,AAAA'")]
    public async Task The_class_and_choices_of_a_region_are_not_answers_for_the_task(string shape, string position)
    {
        string[] results =
        [
            Result(shape, position, "r"),
            Result("labels", $"{position},'labels':['Lane']", "r", "class"),
            Result("choices", $"{position},'choices':['dashed']", "r", "style"),
        ];

        Assert.Equal("s:0 1 q=? style=?", (await ReadAsync(Importer, Export(string.Join(',', results)))).Text);
    }

    [Fact]
    public async Task A_rectangle_takes_its_class_from_separate_labels()
    {
        var labels = Result("labels", $"{Position},'labels':['Car']", "r", "class");

        Assert.Equal(
            "s:0 1 q=Car",
            (await ReadAsync(Importer, Export($"{Result("rectangle", Position, "r")},{labels}"))).Text
        );
    }

    [Fact]
    public async Task The_work_of_a_malformed_or_oversized_label_still_counts()
    {
        static string Many(string result, int count) => string.Join(',', Enumerable.Repeat(result, count));
        var wide = Result("labels", $"'start':1,'end':2,'labels':['{new string('猫', 250)}']");

        var read = await ReadAsync(Importer, Export(Box("'x':null"), Many(Box(), 1001), Many(wide, 1000), Box()));

        Assert.Equal(
            ("s:3 1 q=Car", 8, 0, 3),
            (read.Text, read.WorkEvents, read.Session.Rejected, read.Session.Warnings.Count)
        );
        Assert.All(read.Session.Warnings, (w, i) =>
            Assert.Contains($"annotation {i}", w.Detail, StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task An_unreadable_prediction_does_not_reject_the_work()
    {
        const string Fields = """ "predictions":[{"result":[],"\ud83d field":1}],"data" """;

        var read = await ReadAsync(Importer, Export(Box()).Replace("\"data\"", Fields, StringComparison.Ordinal));

        Assert.Equal(("s:0 1 q=Car", 2, 0), (read.Text, read.WorkEvents, read.Session.Rejected));
        Assert.Equal("invalid_label", Assert.Single(read.Session.Warnings).Reason);
    }

    [Fact]
    public Task Any_result_is_imported_or_rejected() =>
        Fuzz.StreamAsync(
            [Encoding.UTF8.GetBytes(Export($"{Box()},{Span(1, 2)},{Result("taxonomy", "'taxonomy':[['a']]")}"))],
            async body => await ReadAsync(Importer, body) is { Problem: null, Text.Length: > 0 }
        );

    [Theory]
    [InlineData("02", "3 1", 2)]
    [InlineData("06", "2 3 2 3 4", 5)]
    [InlineData("07", "2 -model 2 -model 3 -model - -model", 6)]
    [InlineData("08", "2imported_gold -imported_gold -imported_gold -imported_gold -imported_gold", 1)]
    [InlineData("09", "- - - -", 0)]
    [InlineData("10", "4 -imported_gold", 1)]
    [InlineData("11", "2 3", 1)]
    [InlineData("13", "3", 1)]
    public async Task Pulls_exports_and_webhooks_give_the_same_labels(string number, string authors, int inWebhooks)
    {
        static HashSet<string> Whole(ReadLabels read) =>
            [.. read.Labels.Select(e => $"{e.SourceKey} {e.UserId} {e.At:O} {e.Data}")];

        var pulled = await ReadAsync(
            Importer,
            JsonNode.Parse(Recording(number, "tasks.json"))!["tasks"]!.ToJsonString()
        );
        var exported = await ReadAsync(Importer, Recording(number, "export.json"));
        var webhooks = await ReadAsync(Importer, Recording(number, "webhooks.ndjson"));

        Assert.Equal(
            authors,
            string.Join(
                ' ',
                pulled.Labels.Select(e => $"{(e.UserId == "s:nobody" ? "-" : e.UserId[2..])}{e.Data["role"]}")
            )
        );
        Assert.Subset(Whole(pulled), Whole(exported));
        Assert.All(Whole(pulled).Except(Whole(exported)), label =>
            Assert.Contains("prediction:", label, StringComparison.Ordinal)
        );
        Assert.Equal(inWebhooks, Whole(webhooks).Intersect(Whole(pulled)).Count());
    }

    [Fact]
    public async Task Marking_a_label_as_ground_truth_gives_it_a_new_key()
    {
        const string Key = "label:s:7:1:0:2025-11-03T09:00:00.000000Z";
        var marked = Export(Box())
            .Replace("\"lead_time\"", "\"ground_truth\":true,\"lead_time\"", StringComparison.Ordinal);

        var (before, after) = (await ReadAsync(Importer, Export(Box())), await ReadAsync(Importer, marked));

        Assert.Equal(
            (Key, $"{Key}:gold", "s:0 1 Gold q=Car"),
            (before.Labels[0].SourceKey, after.Labels[0].SourceKey, after.Text)
        );
    }

    [Theory]
    [InlineData("{'a':1,'b':['é']}", "{'b':['\\u00e9'],'a':1.0}", true)]
    [InlineData("{'image':'/data/upload/2/ec1f822e-a.png'}", "{'$undefined$':'upload/31/0123abcd-a.png'}", true)]
    [InlineData("{'image':'/data/upload/2/ec1f822e-a.png'}", "{'image':'/data/upload/2/ec1f822e-b.png'}", false)]
    [InlineData("{'a':'x','b':'y'}", "{'a':'y','b':'x'}", false)]
    public void The_task_hash_depends_only_on_the_task_data(string first, string second, bool isSame)
    {
        static string? Hash(string data) =>
            TaskHash.Of(new(JsonElement.Parse($"{{'data':{data}}}".Replace('\'', '"'))));

        Assert.Equal(isSame, Hash(first) == Hash(second));
    }

    [Theory]
    [InlineData("export.csv")]
    [InlineData("export-min.json")]
    public async Task A_flat_export_has_no_labels(string file)
    {
        var read = await ReadAsync(Importer, Recording("06", file));

        Assert.Empty(read.Labels);
        Assert.Contains(read.Session.Warnings, w => w.Reason == "labels_need_json");
    }

    /// <summary>In recording 10, one of the two labels is on a deleted task, which no file shows.</summary>
    [Theory]
    [InlineData("10", "2 0")]
    [InlineData("13", "1 0")]
    public async Task A_later_file_withdraws_deleted_annotations_and_an_older_one_changes_nothing(
        string number,
        string expected
    )
    {
        var team = await TeamWithLabelsAsync("label-studio");
        var (polls, export) = (Polls(number), Recording(number, "export.json"));
        var history = $"[{string.Join(',', polls.Reverse().Select(poll => poll[1..^1]))}]";

        foreach (var file in (string[])[history, export, history])
            await team.ImportAsync(file);

        var question = await team.OnlyQuestionAsync($"label-studio:{JsonNode.Parse(export)![0]!["project"]}");
        Assert.Equal(expected, Team.Fields(question, "labels tasks_compared"));
    }

    [Fact]
    public async Task A_deletion_webhook_withdraws_a_label_but_a_filtered_export_does_not()
    {
        var team = await TeamWithLabelsAsync("label-studio");
        await team.ImportAsync(Export(Box(), Box(), ""));

        await team.ImportAsync(Export(Box()).Replace("annotations\":1", "annotations\":3", StringComparison.Ordinal));
        await team.OkAsync(
            "POST",
            "sources",
            """{"action":"ANNOTATIONS_DELETED","annotations":[{"id":2}],"project":{"id":7}}"""
        );

        Assert.Equal("2 1", Team.Fields(await team.OnlyQuestionAsync("label-studio:7"), "labels agreement"));
    }
}
