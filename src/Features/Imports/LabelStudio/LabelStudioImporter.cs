using System.IO.Pipelines;
using Microsoft.Extensions.Primitives;
using Pipeline.Features.Imports.Files;
using Pipeline.Features.Imports.Labels.LabelStudio;

namespace Pipeline.Features.Imports.LabelStudio;

/// <summary>
/// Imports Label Studio's webhooks and exports. The fields are defined in HumanSignal/label-studio:
/// <c>label_studio/webhooks</c>, <c>tasks/models.py</c>, <c>data_export/serializers.py</c> and, for reviews,
/// <c>docs/source/includes/task_format.md</c>.
/// </summary>
/// <param name="defaultProject">The project for input that doesn't name one.</param>
sealed class LabelStudioImporter(string? defaultProject = null) : IConfigurableImporter
{
    const string DefaultProjectId = "default_project_id";

    /// <summary>The suggestions for a misspelled parameter.</summary>
    static readonly string[] Parameters = [DefaultProjectId, "source", "dry_run", "encoding", "api_key"];

    /// <summary>A task's data is arbitrary user input, and may be nested deeper than the default limit of 64.</summary>
    static readonly JsonSerializerOptions DeepNesting = new() { MaxDepth = 512 };

    public string Name => "label-studio";

    public string Summary =>
        "Import a Label Studio webhook or export. For an export without a project, add default_project_id";

    public bool ReceivesWebhooks => true;

    public bool CanReadLabels => true;

    public string? Recognize(FileHead head) => Features.Imports.Recognition.LabelStudioFiles.Recognize(head);

    public Problem? Configure(IEnumerable<KeyValuePair<string, StringValues>> parameters, out IImporter configured)
    {
        configured = this;
        foreach (var (name, values) in parameters)
        {
            if (!ImportQuery.Has(name) && !Parameters.Contains(name, StringComparer.OrdinalIgnoreCase))
            {
                var shown = NearNames.Shown(name);
                return Problem.InvalidParameter(
                    shown,
                    $"is not a parameter of this endpoint. Did you mean {string.Join(", ", NearNames.Of(shown, Parameters))}?"
                );
            }
            if (!name.Equals(DefaultProjectId, StringComparison.OrdinalIgnoreCase))
                continue;
            var id = IdText.Normal(values.ToString().Trim());
            if (values.Count != 1 || !IdRules.IsValid(id))
                return Problem.InvalidParameter(
                    name,
                    "must be one project, such as 7 for /projects/7 in Label Studio."
                );
            configured = new LabelStudioImporter(id);
        }
        return null;
    }

    public async Task<Problem?> ReadAsync(ImportFile file, ImportSession session, CancellationToken cancellationToken)
    {
        // Users may copy the id from Pipeline, where it has the source's prefix.
        var prefix = session.QualifyId("");
        var project =
            defaultProject?.StartsWith(prefix, StringComparison.Ordinal) == true
                ? defaultProject[prefix.Length..]
                : defaultProject;
        var head = await FileHead.ReadAsync(file, cancellationToken);
        await using var utf8 = file.Open();
        if (!head.HasColumns(LabelStudioFlatExport.RequiredColumns))
            return await ReadJsonAsync(utf8, project, session, cancellationToken);
        if (project is null && !session.IsDryRun)
            return LabelStudioFlatExport.MissingProject(head.TextFormat!);
        await new LabelStudioFlatExport(project, session).ReadTextAsync(utf8, cancellationToken);
        return null;
    }

    /// <param name="utf8">
    /// A webhook, an array of tasks, or a sequence of tasks. Only one item is in memory at a time.
    /// </param>
    /// <returns>Null, or why the stream isn't valid JSON or doesn't come from Label Studio.</returns>
    static async Task<Problem?> ReadJsonAsync(
        Stream utf8,
        string? project,
        ImportSession session,
        CancellationToken cancellationToken
    )
    {
        await using var bounded = new ItemLimitStream(utf8);
        var body = PipeReader.Create(bounded, new StreamPipeReaderOptions(leaveOpen: true));
        var items = 0;
        LabelStudioFlatExport? flat = null;
        try
        {
            if (await FirstByte.PeekAsync(body, cancellationToken) is not { } first)
                return ImportFile.Empty;
            var all = JsonSerializer.DeserializeAsyncEnumerable<JsonElement>(
                body,
                first != '[',
                DeepNesting,
                cancellationToken
            );
            await foreach (var item in all)
            {
                items++;
                bounded.StartNextItem();
                var location = $"item {items}";
                if (items == 1 && IsFlatRow(item))
                {
                    if (project is null && !session.IsDryRun)
                        return LabelStudioFlatExport.MissingProject("JSON-MIN");
                    flat = new LabelStudioFlatExport(project, session);
                    flat.ReportColumns(item.EnumerateObject().Select(LabelStudioObject.ToColumn));
                }
                var events = LabelStudioObject.ReadOrReject(item, location, session, o =>
                    flat?.Read(o, location) ?? EventsOf(o, project, location, session)
                );
                if (events is not null)
                    foreach (
                        var e in session.IsWebhook
                            ? await LabelStudioDeletions.TrackAsync(events, session, cancellationToken)
                            : events
                    )
                        await session.AddAsync(e, cancellationToken);
                else if (items == 1)
                    return new Problem(400, "unsupported_file", DescribeUnsupported(item));
                else
                    session.Reject(location, LabelStudioObject.Invalid, DescribeUnsupported(item));
            }
            flat?.Finish();
            return null;
        }
        catch (JsonException e)
        {
            var position = $"line {e.LineNumber + 1}{(items == 0 ? $", byte {e.BytePositionInLine}" : "")}";
            return new Problem(400, "malformed_json", DescribeInvalidJson(position, items));
        }
        catch (IndexOutOfRangeException)
        {
            // .NET 10 throws this for some literals other than true, false and null.
            return new Problem(400, "malformed_json", DescribeInvalidJson("an unknown line", items));
        }
        finally
        {
            await body.CompleteAsync();
        }
    }

    static bool IsFlatRow(JsonElement json)
    {
        try
        {
            return LabelStudioFlatExport.IsRow(new LabelStudioObject(json));
        }
        catch (InvalidOperationException)
        {
            // A property name with a lone surrogate. The item is rejected when it is read.
            return false;
        }
    }

    /// <returns>Null if the item doesn't come from Label Studio.</returns>
    static IEnumerable<ImportedEvent>? EventsOf(
        LabelStudioObject item,
        string? project,
        string location,
        ImportSession session
    )
    {
        if (item.Text("action") is { } action)
            return LabelStudioWebhook.IsAction(action) ? LabelStudioWebhook.Read(item, action, project, session) : null;
        LabelStudioLabels.WarnIfOff(session, item);
        if ((item.Has("data") || item.Has("is_labeled")) && (item.Has("annotations") || item.Has("completions")))
            return LabelStudioTask.Read(item, project, location, session);
        // Label Studio writes one file per annotation to a target storage, such as an S3 bucket.
        return item.Has("result") && item.Has("task")
            ? LabelStudioAnnotationReader.Read(item, item.Items("task").FirstOrDefault(), project, location, session)
            : null;
    }

    static string DescribeUnsupported(JsonElement json)
    {
        const string Unknown =
            "This JSON is not a Label Studio webhook, task or annotation. An exported task has the fields data "
            + "and annotations.";
        try
        {
            var item = new LabelStudioObject(json);
            return item.Has("annotation_id") && item.Has("lead_time")
                    ? "This JSON-MIN export lacks one of the fields id, annotator and created_at. In Label Studio, "
                        + "choose the export format JSON."
                : item.Has("images") && item.Has("categories")
                    ? "This is a COCO export, which doesn't include annotators or times. In Label Studio, choose "
                        + "the export format JSON."
                : Unknown;
        }
        catch (InvalidOperationException)
        {
            // A property name with a lone surrogate, as in IsFlatRow.
            return Unknown;
        }
    }

    static string DescribeInvalidJson(string location, int items) =>
        items == 0
            ? $"The JSON is invalid at {location}. JSON allows no NaN, no comments and no trailing commas. A CSV or "
                + $"TSV export must have the columns {string.Join(", ", LabelStudioFlatExport.RequiredColumns)}."
            : $"The JSON is truncated or damaged after item {items}, at {location}. Export it again and send the "
                + "whole file. Events that are already imported won't be counted twice.";
}
