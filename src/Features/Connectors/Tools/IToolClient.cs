using Pipeline.Features.Imports;

namespace Pipeline.Features.Connectors.Tools;

/// <summary>
/// Reads one installation of an annotation tool through its API. A client lives for one check or one sync, and is
/// called by one caller at a time. It reports failures as <see cref="ToolException"/>.
/// </summary>
/// <remarks>
/// A sync calls <see cref="ListProjectsAsync"/> and <see cref="PullAsync"/>. If Pipeline's counts of tasks then differ
/// from the tool's, it calls <see cref="ListTasksAsync"/> and corrects the differences.
/// </remarks>
interface IToolClient
{
    /// <summary>The text before the number in the task ids of events, such as <c>job-</c>.</summary>
    string TaskIdPrefix => "";

    /// <summary>
    /// Checks the credentials. Runs when a connector is saved, before a requested sync, and every 15 minutes.
    /// </summary>
    Task<ToolAccount> CheckAsync(CancellationToken cancellationToken);

    /// <summary>The projects that the account sees and the connector selects. Never returns a partial list.</summary>
    Task<IReadOnlyList<ToolProject>> ListProjectsAsync(CancellationToken cancellationToken);

    /// <summary>
    /// Adds everything after the cursor to <see cref="IPull.Session"/>, and calls <see cref="IPull.CommitAsync"/> after
    /// each page.
    /// </summary>
    Task PullAsync(IPull pull, CancellationToken cancellationToken);

    /// <summary>Lists all tasks of a project, page by page. Throws if it can't finish.</summary>
    IAsyncEnumerable<IReadOnlyList<ToolTask>> ListTasksAsync(ToolProject project, CancellationToken cancellationToken);

    /// <summary>Adds the work on tasks that a pull has missed, if the tool can look it up by task.</summary>
    Task RefetchAsync(
        ToolProject project,
        IReadOnlyList<ToolTask> tasks,
        ImportSession session,
        CancellationToken cancellationToken
    ) => Task.CompletedTask;

    /// <summary>For a project that has tasks in Pipeline but wasn't listed.</summary>
    /// <param name="projectId">Without the source's prefix. It can be any text.</param>
    /// <returns>True only if the connector selects the project and the tool confirms that it doesn't exist.</returns>
    Task<bool> IsDeletedAsync(string projectId, CancellationToken cancellationToken);
}

/// <param name="Name">The account's user name. It is shown once and never stored.</param>
/// <param name="Version">The tool's version, if it reports one.</param>
/// <param name="OwnWorkOnly">
/// Whether the tool hides other people's work. No task is deleted then, and the history is pulled again when it ends.
/// </param>
sealed record ToolAccount(string Name, string? Version, bool OwnWorkOnly);

/// <param name="Id">The project id of events, without the source's prefix.</param>
/// <param name="Tasks">Null if the tool doesn't count them cheaply.</param>
/// <param name="ToDo">Null if the tool doesn't count them cheaply.</param>
sealed record ToolProject(string Id, string? Name, long? Tasks, long? ToDo);

enum ToolTaskState
{
    ToDo,
    Started,
    Done,
}

/// <param name="Number">The task id of events, without <see cref="IToolClient.TaskIdPrefix"/>.</param>
/// <param name="CreatedAt">By the tool's clock, as is <paramref name="UpdatedAt"/>.</param>
readonly record struct ToolTask(long Number, ToolTaskState State, DateTimeOffset CreatedAt, DateTimeOffset UpdatedAt);
