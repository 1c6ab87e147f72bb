using Microsoft.AspNetCore.OpenApi;
using Microsoft.OpenApi;

namespace Pipeline.Ingest.Docs;

/// <summary>Sets the OpenAPI document's title, and groups its operations into sections by use case.</summary>
static class ApiSections
{
    /// <summary>In display order. A path belongs to the section with the longest matching prefix.</summary>
    static readonly Section[] Sections =
    [
        new("Statistics", "Metrics of projects and people, timesheets and exports.", ["stats", "metrics"]),
        new(
            "Projects and people",
            "Projects, annotation tasks, users and display names.",
            ["projects", "users", "names", "team"]
        ),
        new("Team", "Rename, merge and archive people, and archive projects.", ["team"]),
        new("Reports", "Statistics and trends of one user, and tool performance.", ["events"]),
        new("Sending events", "Send events, or import them from other tools.", ["events/batch", "sources"]),
        new(
            "Label quality",
            "Agreement, accuracy on gold and consensus labels.",
            [
                "label-sources",
                "projects/{project_id}/label-settings",
                "stats/agreement",
                "stats/projects/{project_id}/agreement",
                "stats/projects/{project_id}/consensus",
            ]
        ),
        new("Corrections", "List, undo and correct imports.", ["imports"]),
        new("Pay", "Rates, monthly statements and closing a month.", ["pay"]),
        new("Connectors", "Pull work from Label Studio and CVAT.", ["connectors"]),
        new("Analyses", "Run an algorithm now or as a job.", ["algorithms", "schedules", "analyze", "compute", "task"]),
        new("Erasure", "Erase a user's data and track the progress.", ["events/events", "erasures"]),
        new("Dead letters", "Inspect, redrive or discard records that failed.", ["ops/dead-letters"]),
        new("Replays", "Reprocess stored events or analysis jobs.", ["ops/replays", "ops/request-replays"]),
        new(
            "Access",
            "Your own rights, invitations, API keys and the audit log.",
            ["me", "access", "ops/keys", "ops/audit"]
        ),
        new("Operations", "Status, consumer lag, topics, queues, workers and traffic rules.", ["ops"]),
        new("Other", "Everything else.", [""]),
    ];

    public static Task TransformAsync(
        OpenApiDocument document,
        OpenApiDocumentTransformerContext context,
        CancellationToken cancellationToken
    )
    {
        document.Info.Title = "Pipeline API";
        var paths = document.Paths.ToLookup(path => FindSection(path.Key));
        document.Tags = Sections
            .Where(paths.Contains)
            .Select(section => new OpenApiTag { Name = section.Name, Description = section.Description })
            .ToHashSet();
        document.Paths = [];
        foreach (var section in Sections)
        foreach (var (path, item) in paths[section])
        {
            document.Paths.Add(path, item);
            foreach (var (_, operation) in item.Operations ?? [])
                operation.Tags = new HashSet<OpenApiTagReference> { new(section.Name, document) };
        }
        return Task.CompletedTask;
    }

    static Section FindSection(string path) =>
        (
            from section in Sections
            from prefix in section.Prefixes
            where prefix == "" || path.StartsWith($"/api/v1/{prefix}", StringComparison.Ordinal)
            orderby prefix.Length descending
            select section
        ).First();

    sealed record Section(string Name, string Description, string[] Prefixes);
}
