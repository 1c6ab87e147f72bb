using System.Net.Http.Headers;
using Pipeline.Features.Connectors.Tools;
using Pipeline.Features.Imports;
using Pipeline.Features.Imports.Cvat;
using Pipeline.Features.Imports.Files;
using Pipeline.Features.Imports.Notes;
using Pipeline.Features.People.Names;

namespace Pipeline.Features.Connectors.Cvat;

/// <summary>Pulls CVAT's export of events, one day at a time, and imports it like an uploaded file.</summary>
sealed class CvatClient : IToolClient
{
    public static readonly ToolKind Kind = new(
        "cvat",
        "CVAT",
        "Use a read-only personal access token that hasn't expired, from your CVAT profile under Security. Or use a "
            + "user name and a password, written as NAME:PASSWORD.",
        TimeSpan.FromMinutes(2),
        connection => new CvatClient(connection)
    )
    {
        HasOrganizations = true,
    };

    /// <summary>CVAT builds an export in memory, so one export covers at most a day.</summary>
    static readonly TimeSpan Day = TimeSpan.FromDays(1);

    /// <summary>CVAT's clock is known only to about a second, so the last export reaches past it.</summary>
    static readonly TimeSpan ClockMargin = TimeSpan.FromMinutes(1);

    readonly ToolConnection _connection;
    readonly CvatApi _api;
    readonly CvatExports _exports;
    readonly CvatProjects _projects;

    public CvatClient(ToolConnection connection)
    {
        _connection = connection;
        _api = new CvatApi(connection.Http, connection.Organization);
        _exports = new CvatExports(_api, connection.Clock);
        _projects = new CvatProjects(_api, connection.Projects);
        var header = connection.Token.Contains(':')
            ? new AuthenticationHeaderValue("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes(connection.Token)))
            : new AuthenticationHeaderValue("Bearer", connection.Token);
        connection.Http.Authorize = (_, _) => ValueTask.FromResult(header);
    }

    public string TaskIdPrefix => CvatIds.JobPrefix;

    DateTimeOffset Now => _connection.Http.ToolTime ?? _connection.Clock.GetUtcNow();

    public async Task<ToolAccount> CheckAsync(CancellationToken cancellationToken)
    {
        var response = await _api.Http.GetAsync("api/users/self", cancellationToken);
        if (response is { Status: 404, Json.ValueKind: JsonValueKind.Undefined })
            throw new ToolException(
                ToolException.UnexpectedResponse,
                $"{response.Request} returned 404. CVAT responds only to the host name in its variable CVAT_HOST, which "
                    + "is localhost by default. Set it to a name or address that Ingest can reach, and use CVAT's start "
                    + "page on that host as the URL."
            );
        var user = response.RequireJson();
        // This reports an unknown organization, which an export would answer with an ambiguous 404.
        await _projects.ListAsync(cancellationToken);
        var check = new CvatAccountCheck(_api, _exports, _connection.Organization is not null);
        return await check.RunAsync(user, Now, cancellationToken);
    }

    public Task<IReadOnlyList<ToolProject>> ListProjectsAsync(CancellationToken cancellationToken) =>
        _projects.ListWithCountsAsync(cancellationToken);

    public async Task PullAsync(IPull pull, CancellationToken cancellationToken)
    {
        var cursor = pull.ReadCursor<CvatCursor>()
            ?? CvatCursor.StartingAt(await _projects.FindFirstCreationAsync(cancellationToken) ?? Now);
        var now = Now;
        var (end, isSweep) = (now + ClockMargin, pull.IsRequested || cursor.IsSweepDue(now));
        // CVAT keeps every export for a day, so the frequent, short polls share one among the selected projects. Whole
        // days are exported by project, because the rest of the installation may be much larger.
        var selected = _connection.Projects;
        long?[] projects = selected.Count == 0 || (selected.Count > 1 && !isSweep) ? [null] : [.. selected];
        // Neighboring exports share their bound. An event at that time is imported once, like any repeated event.
        for (var from = cursor.NextFrom(now, isSweep); from < end; from += Day)
        {
            var to = from + Day < end ? from + Day : end;
            foreach (var project in projects)
            {
                await using var file = await _exports.ExportAsync(new(from, to, project), cancellationToken);
                if (file is not null)
                    await ImportAsync(file, pull.Session, cancellationToken);
            }
            if (to == end && isSweep)
                await CvatApi.OptionalAsync(() => SetCurrentNamesAsync(pull, cancellationToken));
            cursor = cursor.After(to, now, isSweep);
            var progress = new PullProgress(DaysBetween(cursor.Start, to), DaysBetween(cursor.Start, end), "days");
            await pull.CommitAsync(cursor, progress, cancellationToken);
        }
    }

    public IAsyncEnumerable<IReadOnlyList<ToolTask>> ListTasksAsync(
        ToolProject project,
        CancellationToken cancellationToken
    ) => _projects.ListJobsAsync(project, cancellationToken);

    public Task<bool> IsDeletedAsync(string projectId, CancellationToken cancellationToken) =>
        _projects.IsDeletedAsync(projectId, cancellationToken);

    async Task ImportAsync(ImportFile file, ImportSession session, CancellationToken cancellationToken)
    {
        // The export of a day without events may be a blank line.
        var problem = await new CvatImporter { Projects = _connection.Projects }.ReadAsync(
            file,
            session,
            cancellationToken
        );
        if (problem is not null && problem != ImportFile.Empty)
            throw CvatExports.Unreadable(problem);
        // The cursor must not pass events whose submissions may be missing.
        if (session.Warnings.Any(w => w.Reason == ImportNoteStore.UnavailableWarning))
            throw new ToolException("store_unavailable", "PostgreSQL was unavailable. The next sync continues here.");
    }

    /// <summary>Events have the names that projects and users had at the time.</summary>
    async Task<bool> SetCurrentNamesAsync(IPull pull, CancellationToken cancellationToken)
    {
        var session = pull.Session;
        foreach (var project in pull.Projects)
            session.SetName(NamedKind.Project, session.QualifyId(project.Id), project.Name);
        await foreach (var page in _api.ListAsync("users", [], cancellationToken))
        foreach (var user in page)
        {
            var id = session.QualifyId($"{CvatApi.IdOf(user)}");
            session.SetName(NamedKind.User, id, user.GetProperty("username").GetString());
        }
        return true;
    }

    static long DaysBetween(DateTimeOffset from, DateTimeOffset to) =>
        Math.Max(1, (long)Math.Ceiling((to - from) / Day));
}
