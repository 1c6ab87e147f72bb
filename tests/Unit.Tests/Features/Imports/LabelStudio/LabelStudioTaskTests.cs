using System.Text.Json;
using System.Text.Json.Nodes;
using Pipeline.Features.Imports;
using Pipeline.Features.Imports.LabelStudio;
using Pipeline.Features.Imports.Notes;

namespace Pipeline.Unit.Tests.Features.Imports.LabelStudio;

/// <summary>How the importer determines which tasks exist and which are still to do.</summary>
public sealed class LabelStudioTaskTests
{
    const string Annotation = "{'id':17,'completed_by':5,'created_at':'2026-12-01T10:00:00Z','lead_time':20}",
        Imported = "{'id':17,'import_id':3,'created_at':'2026-12-01T09:00:00.004Z'}",
        Changed = "'updated_at':'2026-12-01T10:00:00.04Z'";

    static string[] Recorded(string path) => File.ReadAllLines(Repository.Fixture($"label-studio/{path}"));

    [Theory]
    [InlineData("'annotations':[]", "create")]
    [InlineData("'annotations':[],'updated_at':'2026-12-01T09:00:00.00004Z'", "create")]
    [InlineData($"'annotations':[],{Changed}", "create reopen")]
    [InlineData($"'annotations':[{Annotation}],{Changed}", "create submit")]
    // Tasks from the API have the is_labeled field.
    [InlineData($"'annotations':[{Annotation}],{Changed},'is_labeled':true", "create create submit")]
    [InlineData($"'annotations':[{Annotation}],{Changed},'is_labeled':false", "create create submit reopen")]
    [InlineData($"'annotations':[{Imported}],'is_labeled':false", "create create prefill reopen")]
    [InlineData($"'annotations':[],{Changed},'is_labeled':false", "create reopen")]
    [InlineData($"'annotations':[],{Changed},'is_labeled':true", "create prefill")]
    public async Task A_task_ends_in_the_state_that_Label_Studio_reports(string fields, string types)
    {
        var task = $"{{'id':1,'project':7,'data':{{}},'created_at':'2026-12-01T09:00:00Z',{fields}}}";
        var result = await LabelStudioResult.ReadAsync(task.Replace('\'', '"'));
        Assert.Equal(types.Split(' '), result.Types);
        var times = result.Events.Where(e => e.Data.ContainsKey("taskId")).Select(e => e.At).ToList();
        Assert.Equal(times.Distinct().Order(), times);
    }

    [Fact]
    public async Task Tasks_that_are_imported_with_labels_are_not_to_do()
    {
        var result = await LabelStudioResult.ReadAsync(Recorded("09-export-imported-again/webhooks.ndjson")[0]);
        Assert.Equal(6, result.Events.Count(e => (bool?)e.Data["reset"] == true));
        Assert.Equal(
            ["28", "29", "30", "31"],
            result.Events.Where(e => (string?)e.Data["type"] == "prefill").Select(e => e.TaskId)
        );
    }

    [Fact]
    public async Task A_deletion_has_a_new_id_only_after_the_task_id_was_reused()
    {
        var webhooks = Recorded("13-tasks-replaced/webhooks.ndjson");
        var (created, deleted, replaced) = (webhooks[0], webhooks[3], webhooks[4]);
        var notes = new NoteList();
        var first = await KeysAsync(created, deleted);
        Assert.Equal(3, first.Length);
        Assert.Equal(first, await KeysAsync(deleted));
        Assert.Empty(first.Intersect(await KeysAsync(replaced, deleted)));
        Assert.Equal(first, await KeysAsync(created, deleted));
        var inOtherProject = deleted.Replace(
            "\"project\": {\"id\": 13",
            "\"project\": {\"id\": 14",
            StringComparison.Ordinal
        );
        Assert.Empty(first.Intersect(await KeysAsync(inOtherProject)));

        async Task<string[]> KeysAsync(params string[] bodies)
        {
            var result = await LabelStudioResult.ReadAsync(string.Join('\n', bodies), notes: notes);
            return [.. result.Events.Where(e => (string?)e.Data["type"] == "delete").Select(e => e.SourceKey)];
        }
    }

    [Theory]
    [InlineData("04-drafts")]
    [InlineData("07-predictions")]
    [InlineData("08-labels-imported")]
    [InlineData("09-export-imported-again")]
    [InlineData("10-deletions")]
    public void The_listed_fields_give_the_same_events_as_all_fields(string recording)
    {
        var session = new ImportSession("default", "label-studio", (_, _, _) => Task.CompletedTask);
        var fields = LabelStudioTask.ListedFields.Split(',');
        foreach (
            var task in Recorded($"{recording}/polls.ndjson").SelectMany(p => JsonNode.Parse(p)!["tasks"]!.AsArray())
        )
        {
            var all = Events(task!);
            foreach (var item in task!["annotations"]!.AsArray().Append(task).Select(node => node!.AsObject()))
            foreach (var name in item.Select(field => field.Key).Except(fields).ToList())
                item.Remove(name);
            Assert.NotEmpty(all);
            Assert.Equal(all, Events(task));
        }

        string[] Events(JsonNode task) =>
            [
                .. LabelStudioTask
                    .ReadListed(JsonSerializer.SerializeToElement(task), "1", session)
                    .Select(e => $"{e.SourceKey} {e.At:O} {e.UserId} {e.TotalMs} {e.Data.ToJsonString()}"),
            ];
    }

    [Fact]
    public async Task The_password_of_a_project_appears_in_no_event_name_or_rejection()
    {
        var bodies = string.Join('\n', Recorded("10-deletions/webhooks.ndjson"))
            .Replace("\"task_data_password\": null", "\"task_data_password\": \"hunter2\"", StringComparison.Ordinal);
        Assert.Contains("hunter2", bodies, StringComparison.Ordinal);
        var damaged = """{"action":"TASKS_CREATED","tasks":[{"id":1,"project":[{"task_data_password":"hunter2"}]}]}""";
        var result = await LabelStudioResult.ReadAsync($"{bodies}\n{damaged}");
        Assert.Equal(1, result.Session.Rejected);
        Assert.DoesNotContain(
            "hunter2",
            JsonSerializer.Serialize(
                new
                {
                    result.Events,
                    result.Session.Names,
                    result.Session.Rejections,
                }
            ),
            StringComparison.Ordinal
        );
    }

    sealed class NoteList : IImportNotes
    {
        readonly List<ImportNote> _notes = [];

        public Task<IReadOnlyList<ImportNote>> AddAndFindAsync(
            ImportSession session,
            IReadOnlyList<ImportNote> added,
            IReadOnlyList<string> subjects,
            CancellationToken cancellationToken
        )
        {
            _notes.AddRange(added);
            return Task.FromResult<IReadOnlyList<ImportNote>>(_notes.FindAll(n => subjects.Contains(n.Subject)));
        }
    }
}
