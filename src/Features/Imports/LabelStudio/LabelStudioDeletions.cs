using Pipeline.Features.Imports.Notes;

namespace Pipeline.Features.Imports.LabelStudio;

/// <summary>
/// Gives each deletion of a task a distinct key. If tasks are deleted, imported under the same ids and deleted again,
/// the two deletion webhooks can be identical. That looks the same as recorded webhooks that are sent twice, except for
/// the import between them. So a deletion's key includes the time of the task import that was received last.
/// </summary>
static class LabelStudioDeletions
{
    /// <summary>
    /// Records the task imports among the events of one webhook, and appends the last import to the key of each
    /// deletion.
    /// </summary>
    public static async Task<IEnumerable<ImportedEvent>> TrackAsync(
        List<ImportedEvent> events,
        ImportSession session,
        CancellationToken cancellationToken
    )
    {
        if (session.Notes is null)
            return events;
        List<ImportNote> imports =
        [
            .. events
                .Where(e => e.Data.ContainsKey("reset"))
                .DistinctBy(SubjectOf)
                .Select(e => new ImportNote(SubjectOf(e), session.ReceivedAt, LabelStudioEventFactory.Format(e.At))
                {
                    ProjectId = e.ProjectId,
                }),
        ];
        List<string> deleted = [.. events.Where(IsDeletion).Select(SubjectOf).Distinct()];
        if (imports.Count + deleted.Count == 0)
            return events;
        var notes = await session.Notes.AddAndFindAsync(session, imports, deleted, cancellationToken);
        var last = notes
            .OrderBy(n => n.At)
            .ThenBy(n => n.Kind, StringComparer.Ordinal)
            .GroupBy(n => n.Subject)
            .ToDictionary(subject => subject.Key, subject => subject.Last().Kind);
        return events.Select(e =>
            IsDeletion(e) ? e with { SourceKey = $"{e.SourceKey}:{last.GetValueOrDefault(SubjectOf(e))}" } : e
        );
    }

    static bool IsDeletion(ImportedEvent e) => e.Type == EventType.TaskStatus && (string?)e.Data["type"] == "delete";

    /// <summary>
    /// The subject omits the last three digits of the task id. A thousand tasks then share a subject, so a large import
    /// writes few notes and a deletion reads few.
    /// </summary>
    static string SubjectOf(ImportedEvent e) => $"tasks:{e.ProjectId}:{e.TaskId![..^Math.Min(3, e.TaskId!.Length)]}";
}
