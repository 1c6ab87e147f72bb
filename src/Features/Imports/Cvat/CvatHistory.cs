using Pipeline.Features.Imports.Notes;

namespace Pipeline.Features.Imports.Cvat;

/// <summary>
/// What the mapping of one event needs to know about other events, from the same file or from earlier imports: which
/// requests were uploads, and who saved and completed each job. Call <see cref="Add"/> for each event of the file, and
/// then <see cref="ResolveAsync"/>.
/// </summary>
sealed class CvatHistory(ImportSession session)
{
    const string Upload = "upload";
    const int SubjectsPerQuery = 500;

    readonly List<ImportNote> _uploadNotes = [];
    readonly List<(ImportNote Note, string? Request)> _jobNotes = [];
    readonly List<CvatHandover> _handovers = [];
    readonly HashSet<string> _uploads = [];
    readonly HashSet<(string Job, DateTimeOffset At)> _completedWithoutWork = [];
    readonly HashSet<(string Job, DateTimeOffset At)> _completedWithoutSubmitting = [];

    /// <summary>The events for jobs that were handed over without being completed.</summary>
    public IEnumerable<ImportedEvent> Handovers => _handovers.Select(EventOf);

    public static bool IsRelevant(string? scope) =>
        scope?.Trim().Split(':')
            is ["import", "dataset"]
                or ["create" or "update", "job"]
                or ["create" or "update" or "delete", "shapes" or "tracks" or "tags"];

    public void Add(CvatEvent e)
    {
        if (e.Scope == "import:dataset")
        {
            if (SubjectOf(e.Request()) is { } upload)
                _uploadNotes.Add(new(upload, e.Timestamp, Upload));
            return;
        }
        if (e.JobId is not { } job || CvatIds.Project(session, e.ProjectId, e.TaskId) is not { } project)
            return;
        var note = new ImportNote(CvatIds.Job(job), e.Timestamp, CvatHandovers.Saved)
        {
            ProjectId = project,
            UserId = e.UserId is { } user && !e.IsMerge() ? session.QualifyId($"{user}") : null,
        };
        if (e.Scope is "create:job" or "update:job")
        {
            if (KindOfJobChange(e) is { } kind)
                _jobNotes.Add((note with { Kind = kind, SourceKey = $"{e.Key}|" }, null));
        }
        else if (e.UserId is not null && e.ObjectIds() is [var first, ..] && e.Request() is not { IsBackground: true })
            _jobNotes.Add((note with { SourceKey = $"{e.Key}|{first}" }, SubjectOf(e.Request())));
    }

    public async Task ResolveAsync(CancellationToken cancellationToken)
    {
        _uploads.UnionWith(_uploadNotes.Select(n => n.Subject));
        foreach (var notes in _uploadNotes.Chunk(SubjectsPerQuery))
            await ExchangeAsync(notes, [], cancellationToken);
        foreach (var requests in _jobNotes.Select(n => n.Request).OfType<string>().Distinct().Chunk(SubjectsPerQuery))
            _uploads.UnionWith((await ExchangeAsync([], requests, cancellationToken)).Select(n => n.Subject));

        var jobs = _jobNotes
            .Where(n => n.Request is null || !_uploads.Contains(n.Request))
            .GroupBy(n => n.Note.Subject, n => n.Note);
        foreach (var chunk in jobs.Chunk(SubjectsPerQuery))
        {
            var stored = await ExchangeAsync(
                [.. chunk.SelectMany(job => job)],
                [.. chunk.Select(job => job.Key)],
                cancellationToken
            );
            var storedByJob = stored.ToLookup(n => n.Subject);
            foreach (var job in chunk)
                Resolve(job, storedByJob[job.Key]);
        }
        _jobNotes.Clear();
    }

    /// <summary>Whether the objects of this event come from an upload, a backup or automatic annotation.</summary>
    public bool IsAutomatic(CvatEvent e) =>
        e.Request() is { } request && (request.IsBackground || _uploads.Contains(SubjectOf(request) ?? ""));

    /// <inheritdoc cref="CvatHandovers.CompletedWithoutWork"/>
    public bool IsCompletedWithoutWork(string job, DateTimeOffset at) => _completedWithoutWork.Contains((job, at));

    /// <inheritdoc cref="CvatHandovers.CompletedWithoutSubmitting"/>
    public bool IsCompletedWithoutSubmitting(string job, DateTimeOffset at) =>
        _completedWithoutSubmitting.Contains((job, at));

    void Resolve(IGrouping<string, ImportNote> job, IEnumerable<ImportNote> stored)
    {
        // Prefer the stored copy of a note to the file's, because an erasure may have removed its user.
        var found = new CvatHandovers(stored.Concat(job).DistinctBy(n => (n.At, n.Kind)));
        _completedWithoutWork.UnionWith(found.CompletedWithoutWork.Select(at => (job.Key, at)));
        _completedWithoutSubmitting.UnionWith(found.CompletedWithoutSubmitting.Select(at => (job.Key, at)));
        // Skip handovers before the file's first note. This file can't affect them, so an earlier import has already
        // published them.
        var from = job.Min(n => n.At);
        foreach (var (change, save) in found.Handovers)
            if (change.At >= from && save is not { UserId: null })
                // Prefer the file's copy of the save. The stored user id may be a pseudonym, and the report would then
                // list the same user twice.
                _handovers.Add(new(change, job.FirstOrDefault(n => n.At == save?.At && n.Kind == save.Kind) ?? save));
    }

    /// <summary>
    /// Creates the submission for a handover, with the time of the last save. The time of the handover would add active
    /// time for a user who wasn't working then. The type is <c>complete</c>, which has no effect on a job that is
    /// already submitted.
    /// </summary>
    ImportedEvent EventOf(CvatHandover handover)
    {
        var (change, save) = handover;
        var type = save is null ? "prefill" : "complete";
        return new ImportedEvent(
            $"handover|{change.Subject}|{change.At.ToUnixTimeMilliseconds()}|{type}",
            EventType.TaskStatus,
            save?.At ?? change.At,
            save?.UserId ?? session.SystemUser,
            change.ProjectId!,
            new JsonObject { ["type"] = type, ["taskId"] = change.Subject }
        )
        {
            TaskId = change.Subject,
            MayHavePseudonym = true,
        };
    }

    async Task<IReadOnlyList<ImportNote>> ExchangeAsync(
        ImportNote[] added,
        string[] subjects,
        CancellationToken cancellationToken
    ) => session.Notes is { } notes ? await notes.AddAndFindAsync(session, added, subjects, cancellationToken) : [];

    static string? SubjectOf(CvatRequest? request) => request?.Id is { } id ? $"request-{id}" : null;

    static string? KindOfJobChange(CvatEvent e) =>
        (e.Scope, e.ObjName, e.ObjVal) switch
        {
            ("create:job", _, _) => CvatHandovers.Created,
            (_, "state", "completed") => e.IsMerge() ? CvatHandovers.Merged : CvatHandovers.Completed,
            (_, "state", "rejected") => CvatHandovers.Rejected,
            (_, "stage", "annotation") => CvatHandovers.Returned,
            (_, "stage", "validation") => CvatHandovers.Validation,
            (_, "stage", "acceptance") => CvatHandovers.Acceptance,
            _ => null,
        };
}
