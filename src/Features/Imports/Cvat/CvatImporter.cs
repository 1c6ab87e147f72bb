using Pipeline.Features.Imports.Accounting;
using Pipeline.Features.Imports.Files;

namespace Pipeline.Features.Imports.Cvat;

/// <summary>Imports CVAT's analytics events (https://docs.cvat.ai, "CVAT Analytics and monitoring").</summary>
sealed class CvatImporter : IImporter
{
    public string Name => "cvat";

    public string Summary => "Import CVAT analytics events: one event, a JSON array, NDJSON or the CSV export";

    /// <summary>The ids of the projects whose events are read. Empty for all events.</summary>
    public IReadOnlyList<long> Projects { get; init; } = [];

    public string? Recognize(FileHead head) => Features.Imports.Recognition.CvatFiles.Recognize(head);

    /// <summary>Reads the file twice, because an event's meaning can depend on later events.</summary>
    public async Task<Problem?> ReadAsync(ImportFile file, ImportSession session, CancellationToken cancellationToken)
    {
        session.Format ??= "CVAT events";
        var history = await ReadHistoryAsync(file, session, cancellationToken);
        var problem = await CvatRecords.ReadAsync(
            file,
            session,
            (field, location) =>
                IsSelected(field) && CvatEvent.Read(field, location, session) is { } e
                    ? AddAsync(e, location, history, session, cancellationToken)
                    : ValueTask.CompletedTask,
            cancellationToken
        );
        if (problem is not null)
            return problem;
        foreach (var handover in history.Handovers)
            await session.AddAsync(handover, cancellationToken);
        return null;
    }

    bool IsSelected(Func<string, string?> field) =>
        Projects.Count == 0 || (long.TryParse(field("project_id"), out var id) && Projects.Contains(id));

    async Task<CvatHistory> ReadHistoryAsync(
        ImportFile file,
        ImportSession session,
        CancellationToken cancellationToken
    )
    {
        var history = new CvatHistory(session);
        // This pass uses a throwaway session, because the second pass reports the invalid events.
        var unreported = new ImportSession(session.Tenant, session.Source, (_, _, _) => Task.CompletedTask);
        await CvatRecords.ReadAsync(
            file,
            unreported,
            (field, location) =>
            {
                if (
                    CvatHistory.IsRelevant(field("scope"))
                    && IsSelected(field)
                    && CvatEvent.Read(field, location, unreported) is { } e
                )
                    history.Add(e);
                return ValueTask.CompletedTask;
            },
            cancellationToken
        );
        await history.ResolveAsync(cancellationToken);
        return history;
    }

    static async ValueTask AddAsync(
        CvatEvent e,
        string location,
        CvatHistory history,
        ImportSession session,
        CancellationToken cancellationToken
    )
    {
        if (CvatMapping.Map(e, session, history) is not { } events)
        {
            session.Reject(
                new FileRow(location)
                {
                    UserId = e.UserId is { } user ? session.QualifyId($"{user}") : null,
                    ProjectId = CvatIds.Project(session, e.ProjectId, e.TaskId),
                    At = e.Timestamp,
                },
                "invalid_value",
                $"The payload of this {e.Scope} event is truncated or doesn't list the ids of the changed objects."
            );
            return;
        }
        FileRow? row = null;
        foreach (var imported in events)
        {
            // The row takes its duration from the first event. That is enough, because only a list of changed objects
            // produces several events, and those have no duration.
            row ??= FileRow.Of(
                imported with
                {
                    Location = location,
                },
                ImportTotals.Duration(imported),
                e.Scope is "create:shapes" or "create:tracks" or "create:tags" ? e.ObjectIds()!.Count() : 0
            );
            await session.AddAsync(imported with { Row = row }, cancellationToken);
        }
        if (row is null)
            session.Ignore(new FileRow(location), e.Scope);
    }
}
