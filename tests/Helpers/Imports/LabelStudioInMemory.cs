using System.Globalization;
using System.Text.Json.Nodes;

namespace Pipeline.Helpers.Imports;

/// <summary>
/// A fake Label Studio with one project that produces webhooks and exports. It is written by hand, following the fields
/// of Label Studio's models and serializers (<c>tasks/models.py</c>, <c>webhooks/serializers_for_hooks.py</c>,
/// <c>data_export/serializers.py</c>) and its editor's lead time (<c>lsf-sdk.js</c>). No code was copied.
/// </summary>
sealed class LabelStudioInMemory
{
    const int Project = 7;

    readonly List<JsonObject> _tasks = [];
    readonly List<JsonObject> _annotations = [];

    /// <summary>The server's clock. Each action takes a minute.</summary>
    DateTimeOffset _now = new(2026, 12, 1, 9, 0, 0, TimeSpan.Zero);

    public string AddTasks(int count)
    {
        var (created, added) = (Next(), new List<JsonObject>());
        for (var i = 0; i < count; i++)
            added.Add(
                new JsonObject
                {
                    ["id"] = _tasks.Count + i + 1,
                    ["data"] = new JsonObject { ["image"] = $"/data/{i}.png" },
                    ["meta"] = new JsonObject(),
                    ["created_at"] = created,
                    ["updated_at"] = created,
                    ["is_labeled"] = false,
                    ["total_annotations"] = 0,
                    ["cancelled_annotations"] = 0,
                    ["project"] = Project,
                }
            );
        _tasks.AddRange(added);
        return Webhook("TASKS_CREATED", "tasks", Copy(added));
    }

    /// <param name="regions">The type of each region.</param>
    public string Submit(int task, int person, double seconds, params IEnumerable<string> regions) =>
        Add(task, person, seconds, isSkipped: false, regions);

    public string Skip(int task, int person, double seconds) => Add(task, person, seconds, isSkipped: true, []);

    string Add(int task, int person, double seconds, bool isSkipped, IEnumerable<string> regions)
    {
        var created = Next();
        var annotation = new JsonObject
        {
            ["id"] = 100 + _annotations.Count,
            ["result"] = Regions(regions),
            ["was_cancelled"] = isSkipped,
            ["ground_truth"] = false,
            ["created_at"] = created,
            // Label Studio reads the clock separately for each field.
            ["updated_at"] = created.Replace("Z", "41Z", StringComparison.Ordinal),
            ["draft_created_at"] = null,
            ["lead_time"] = seconds,
            ["prediction"] = new JsonObject(),
            ["import_id"] = null,
            ["last_action"] = null,
            ["task"] = task,
            ["project"] = Project,
            ["completed_by"] = person,
            ["updated_by"] = person,
            ["parent_prediction"] = null,
            ["parent_annotation"] = null,
        };
        _annotations.Add(annotation);
        var count = isSkipped ? "cancelled_annotations" : "total_annotations";
        _tasks[task - 1][count] = (int)_tasks[task - 1][count]! + 1;
        return Webhook("ANNOTATION_CREATED", "annotation", annotation.DeepClone());
    }

    /// <param name="seconds">The time since the annotation was reopened. The editor adds it to the lead time.</param>
    public string Update(int annotation, int person, double seconds)
    {
        var changed = _annotations.Single(a => (int)a["id"]! == annotation);
        changed["updated_at"] = Next();
        changed["updated_by"] = person;
        changed["lead_time"] = (double)changed["lead_time"]! + seconds;
        return Webhook("ANNOTATION_UPDATED", "annotation", changed.DeepClone());
    }

    public string Delete(params int[] annotations)
    {
        _annotations.RemoveAll(a => annotations.Contains((int)a["id"]!));
        return Webhook(
            "ANNOTATIONS_DELETED",
            "annotations",
            new JsonArray([.. annotations.Select(a => new JsonObject { ["id"] = a })])
        );
    }

    /// <param name="allTasks">Whether to include tasks without annotations.</param>
    public string Export(bool allTasks = false)
    {
        var tasks = new JsonArray();
        foreach (var task in Copy(_tasks))
        {
            var annotations = Copy(_annotations.Where(a => (int)a["task"]! == (int)task!["id"]!));
            if (annotations.Count == 0 && !allTasks)
                continue;
            var exported = (JsonObject)task!.DeepClone();
            exported.Remove("is_labeled");
            exported["annotations"] = annotations;
            exported["drafts"] = new JsonArray();
            exported["predictions"] = new JsonArray();
            tasks.Add((JsonNode)exported);
        }
        return tasks.ToJsonString();
    }

    static string Webhook(string action, string key, JsonNode payload) =>
        new JsonObject
        {
            ["action"] = action,
            [key] = payload,
            ["project"] = new JsonObject { ["id"] = Project, ["title"] = "Street scenes" },
        }.ToJsonString();

    static JsonArray Regions(IEnumerable<string> types) =>
        new([
            .. types.Select(
                (type, i) =>
                    new JsonObject
                    {
                        ["id"] = $"r{i}",
                        ["type"] = type,
                        ["from_name"] = "label",
                        ["to_name"] = "image",
                        ["value"] = new JsonObject(),
                    }
            ),
        ]);

    static JsonArray Copy(IEnumerable<JsonObject> objects) => new([.. objects.Select(o => o.DeepClone())]);

    string Next()
    {
        _now += TimeSpan.FromMinutes(1);
        return _now.ToString("yyyy-MM-dd'T'HH:mm:ss.ffff'Z'", CultureInfo.InvariantCulture);
    }
}
