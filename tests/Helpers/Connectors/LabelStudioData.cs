using System.Globalization;
using System.Text.Json.Nodes;

namespace Pipeline.Helpers.Connectors;

/// <param name="Annotations">The number of annotations.</param>
sealed record ServedTask(
    long Id,
    long Project,
    DateTimeOffset CreatedAt,
    DateTimeOffset UpdatedAt,
    bool IsLabeled,
    int Annotations,
    Func<JsonArray> Build
)
{
    public JsonObject ToJson() =>
        new()
        {
            ["id"] = Id,
            ["project"] = Project,
            ["created_at"] = LabelStudioData.Format(CreatedAt),
            ["updated_at"] = LabelStudioData.Format(UpdatedAt),
            ["is_labeled"] = IsLabeled,
            ["data"] = new JsonObject { ["text"] = $"Task {Id}" },
            ["total_annotations"] = Annotations,
            ["annotations"] = Build(),
        };
}

/// <summary>The projects and tasks of a <see cref="LabelStudioServer"/>. Its clock moves only with its changes.</summary>
sealed class LabelStudioData
{
    readonly SortedDictionary<long, ServedTask> _tasks = [];
    long _annotations;

    public SortedDictionary<long, string> Projects { get; } = [];

    public DateTimeOffset Now { get; set; } = new(2026, 1, 5, 9, 0, 0, TimeSpan.Zero);

    public static string Format(DateTimeOffset at) =>
        at.ToString("yyyy-MM-dd'T'HH:mm:ss.ffffff'Z'", CultureInfo.InvariantCulture);

    public IEnumerable<ServedTask> Of(long project) => _tasks.Values.Where(t => t.Project == project);

    /// <summary>As with SQLite, the ids continue from the highest one that exists.</summary>
    public void Import(long project, int count, string? title = null)
    {
        lock (this)
        {
            Projects[project] = title ?? Projects.GetValueOrDefault(project, $"Project {project}");
            var first = _tasks.Count == 0 ? 1 : _tasks.Keys.Last() + 1;
            Now = Now.AddSeconds(10);
            for (var id = first; id < first + count; id++)
                _tasks[id] = new(id, project, Now, Now, false, 0, () => []);
        }
    }

    /// <summary>Submits five boxes that took 20 seconds.</summary>
    /// <param name="after">The time since the last change.</param>
    public void Label(long id, int user = 2, TimeSpan? after = null)
    {
        lock (this)
        {
            var (task, annotation, at) = (_tasks[id], ++_annotations, Now += after ?? TimeSpan.FromSeconds(20));
            JsonArray Build() =>
                [
                    new JsonObject
                    {
                        ["id"] = annotation,
                        ["task"] = id,
                        ["project"] = task.Project,
                        ["completed_by"] = user,
                        ["updated_by"] = user,
                        ["created_at"] = Format(at),
                        ["updated_at"] = Format(at),
                        ["lead_time"] = 20,
                        ["was_cancelled"] = false,
                        ["result"] = new JsonArray([.. Enumerable.Range(0, 5).Select(Box)]),
                    },
                ];
            _tasks[id] = task with { UpdatedAt = at, IsLabeled = true, Annotations = 1, Build = Build };
        }
    }

    /// <param name="change">Returns null to delete the task.</param>
    public void Change(long id, Func<ServedTask, ServedTask?> change)
    {
        lock (this)
            if (change(_tasks[id]) is { } changed)
                _tasks[id] = changed;
            else
                _tasks.Remove(id);
    }

    public void Delete(params long[] ids)
    {
        foreach (var id in ids)
            Change(id, _ => null);
    }

    public void DeleteProject(long project)
    {
        lock (this)
        {
            Delete([.. Of(project).Select(t => t.Id)]);
            Projects.Remove(project);
        }
    }

    /// <summary>Adds the final state of a recording.</summary>
    public void Load(string tasksFile)
    {
        foreach (var task in JsonNode.Parse(File.ReadAllText(tasksFile))!["tasks"]!.AsArray())
        {
            var (id, project, annotations) = (
                (long)task!["id"]!,
                (long)task["project"]!,
                task["annotations"]!.AsArray()
            );
            Projects[project] = $"Project {project}";
            _tasks[id] = new(
                id,
                project,
                (DateTimeOffset)task["created_at"]!,
                (DateTimeOffset)task["updated_at"]!,
                (bool)task["is_labeled"]!,
                (int)task["total_annotations"]!,
                () => annotations.DeepClone().AsArray()
            );
        }
    }

    static JsonNode Box(int number) =>
        JsonNode.Parse(
            $$"""
            {"id":"box-{{number}}","from_name":"box","to_name":"image","type":"rectanglelabels","origin":"manual",
            "original_width":640,"original_height":400,"image_rotation":0,"value":{"x":6.288532675708995,
            "y":10.44389642416769,"width":6.781750924784222,"height":15.782983970406907,"rectanglelabels":["Car"]} }
            """
        )!;
}
